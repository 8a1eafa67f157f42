using System.Text.Json.Nodes;
using Gossip.Cli.Demo;
using Gossip.Cli.Setup;
using Gossip.Node.Sealing;
using Gossip.Runtimes.Processes;

namespace Gossip.Cli.Tests;

/// <summary>Which nodes require isolation, and what a user sees of one that cannot isolate.</summary>
public sealed class RequiredIsolationTests : IDisposable
{
    const string Pod = """
        {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"},
         "spec": {"runtimeClassName": "process", "containers": [{"name": "main", "command": ["true"]}]}}
        """;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-isolation-");

    NodePaths Paths => new(directory.FullName, At("data"), At("log"));

    public void Dispose() => directory.Delete(recursive: true);

    string At(string name) => Path.Combine(directory.FullName, name);

    [Fact]
    public async Task The_node_and_a_pending_pod_show_the_cause_and_the_opt_out()
    {
        Assert.SkipUnless(OperatingSystem.IsLinux(), "process pods need Linux");
        await using var node = await ServedNode.StartAsync(configure: options =>
        {
            options.DataFolder = At("a,b"); // overlayfs cannot take this path, whoever runs the test
            options.Runtimes.Add(ProcessRuntime.OnThisMachine(ProcessIsolation.Namespaces));
        });
        await File.WriteAllTextAsync(At("pod.json"), Pod);
        await node.RunAsync("apply", "-f", At("pod.json"));
        JsonNode? condition = null;
        await ServedNode.UntilAsync(async () => (condition = (await node.GetAsync("api/v1/nodes/fixture"))["status"]!["conditions"]!
            .AsArray().SingleOrDefault(one => (string?)one!["type"] == "ProcessIsolation")) is not null);

        Assert.Equal(("False", "IsolationFailed"), ((string?)condition!["status"], (string?)condition["reason"]));
        foreach (var shown in (string[])[
            (string)condition["message"]!, (await node.RunAsync("why", "p")).Output, (await node.RunAsync("members", "--json")).Output])
            Assert.Matches("a,b.*--process-isolation none", shown);
    }

    [Theory]
    [InlineData(null, "namespaces")]
    [InlineData("auto", "namespaces")]
    [InlineData("none", "none")]
    public async Task Init_requires_isolation_unless_the_user_opts_out(string? given, string stored)
    {
        var flags = Flags();
        var plan = await SetupPlan.MakeAsync(given is null ? flags : flags.With("--process-isolation", given), Paths, default);

        Assert.Equal(stored, plan.Node.Flags["--process-isolation"]);
    }

    [Fact]
    public async Task Init_leaves_a_node_of_the_earlier_release_as_it_is()
    {
        var installed = new InstalledNode(Flags().With("--name", "a").With("--data", Paths.DefaultData), ServiceKind.None, OwnsData: true);
        installed.Save(Paths);

        Assert.Equal(installed.Words(Paths), (await SetupPlan.MakeAsync(RunFlags.None, Paths, default)).Node.Words(Paths));
    }

    [Fact]
    public async Task Init_on_an_existing_data_directory_keeps_its_name()
    {
        await (await ServedNode.StartAsync(configure: options => options.DataFolder = At("old"))).DisposeAsync();
        OwnerOnly.Write(At("given.key"), Keyring.Generate().Reveal());
        var flags = Flags().With("--data", At("old")).With("--key-file", At("given.key"));

        Assert.Equal("fixture", (await SetupPlan.MakeAsync(flags, Paths, default)).Node.Name);
    }

    static RunFlags Flags()
    {
        var ports = FreePorts.Take(2);
        return RunFlags.None.With("--bind", "127.0.0.1").With("--port", $"{ports[0]}").With("--api", $"127.0.0.1:{ports[1]}");
    }
}
