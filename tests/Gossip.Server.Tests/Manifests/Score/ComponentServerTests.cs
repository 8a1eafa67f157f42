using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Tests.Score;

/// <summary>The built-in components' commands, variables, probes and outputs, against the real servers.</summary>
[SystemTest]
public sealed class ComponentServerTests : IDisposable
{
    static readonly string Servers = Environment.GetEnvironmentVariable("GOSSIP_COMPONENT_TOOLS") ?? "/opt/gossip-tools/components";
    static readonly string Weed = Environment.GetEnvironmentVariable("GOSSIP_BACKUP_TOOLS") ?? "/opt/gossip-tools/backup";

    readonly DirectoryInfo work = Directory.CreateTempSubdirectory("gossip-component-");

    public void Dispose() => work.Delete(recursive: true);

    [Theory]
    [InlineData("mysql", "host port database username password")]
    [InlineData("mongodb", "host database password connection url")]
    [InlineData("amqp", "host password url")]
    [InlineData("s3", "host endpoint region bucket access_key_id secret_key")]
    public async Task A_write_with_the_outputs_survives_a_restart_and_needs_the_password(string type, string outputs)
    {
        var obstacle = FullRun.Obstacle("the servers of the components")
            ?? (File.Exists($"{Servers}/bin/mysqld") ? null : $"needs {Servers}: see scripts/install-test-tools");
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        var variables = string.Join(", ", outputs.Split(' ').Select(name => $"{name}: \"${{resources.it.{name}}}\""));
        var converted = ScoreFiles.Convert(ScoreFiles.Workload("web", $"it: {{ type: {type} }}", $"variables: {{ {variables} }}"));
        var server = Assert.Single(converted.OfKind("StatefulSet"));
        var container = server.Container();
        var probe = container["startupProbe"];
        Write("env", Exports(server));
        Write("client", Exports(converted["Deployment", "web"]));
        Write("run", $"exec {Words(container["command"])} {Words(container["args"])} \"$@\"");
        Write("probe",
            probe.Below("tcpSocket", "port") is { } port ? $"exec 3<> /dev/tcp/192.0.2.2/{port}" : Words(probe.Below("exec", "command")));

        var script = Path.Combine(Manual.Repository, "tests/Gossip.Server.Tests/Manifests/Score/component-servers.sh");
        var start = new ProcessStartInfo(
            "unshare", ["--net", "--mount", "--pid", "--kill-child", "--mount-proc", "bash", script, type, work.FullName])
        {
            RedirectStandardOutput = true,
            RedirectStandardError = true,
            Environment = { ["PATH"] = $"{Servers}/bin:{Weed}/bin:{Environment.GetEnvironmentVariable("PATH")}" },
        };
        var result = await Process.RunAndCaptureTextAsync(start, TestContext.Current.CancellationToken);

        Assert.True(result.StandardOutput.Trim() == "kept", result.StandardOutput + result.StandardError);
    }

    void Write(string name, string text) => File.WriteAllText(Path.Combine(work.FullName, name), $"{text}\n");

    /// <summary>Each secret gets its own key's name as its value.</summary>
    static string Exports(JsonObject workload) => string.Join('\n', workload.Variables()
        .Select(variable => $"export {variable.Key}={Quoted(Regex.Replace(variable.Value, "<[^>]*/([^>]*)>", "generated$1"))}"));

    static string Words(JsonNode? list) => string.Join(' ', (list as JsonArray ?? []).Select(word => Quoted(word.AsText())));

    static string Quoted(string word) => $"'{word.Replace("'", "'\\''")}'";
}
