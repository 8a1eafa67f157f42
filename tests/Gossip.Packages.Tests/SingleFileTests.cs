using System.Text.Json;
using System.Text.RegularExpressions;

namespace Gossip.Packages.Tests;

/// <summary>`gossip` published as one file that brings its runtime: copied to a machine, it runs.</summary>
[Collection(nameof(WorkshopCollection))]
public sealed partial class SingleFileTests(Workshop workshop)
{
    static readonly TimeSpan FirstRun = TimeSpan.FromSeconds(60);
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(30);

    [Fact]
    public async Task One_file_runs_a_node_whose_api_answers_and_ends_on_SIGTERM()
    {
        var alone = Directory.CreateDirectory(Path.Combine(workshop.Root, "alone")).FullName; // nothing else is beside it
        var gossip = Path.Combine(alone, "renamed");
        File.Copy(Path.Combine(workshop.Release, $"gossip-{workshop.Version}-{ReleaseTests.Runtime}"), gossip);
        var key = Path.Combine(alone, "cluster.key");
        await Command.RunAsync(alone, [], gossip, "keygen", "--to", key);

        await using var node = new HostProcess(alone, [], gossip,
            "run", "--name", "single", "--key-file", key, "--port", "0", "--api", "127.0.0.1:0", "--insecure-api",
            "--network", "none", "--docker", "none");
        var api = Api().Match(await node.LineAsync(FirstRun, "ready single")).Groups[1].Value;
        using var http = new HttpClient { BaseAddress = new Uri(api) };
        using var nodes = JsonDocument.Parse(await http.GetStringAsync("/api/v1/nodes", TestContext.Current.CancellationToken));
        var only = Assert.Single(nodes.RootElement.GetProperty("items").EnumerateArray());
        Assert.Equal("single", only.GetProperty("metadata").GetProperty("name").GetString());

        // A pod finds the node's own program as `gossip`, whatever its file is called.
        await File.WriteAllTextAsync(Path.Combine(alone, "pod.yaml"), """
            apiVersion: v1
            kind: Pod
            metadata: {name: version}
            spec:
              runtimeClassName: process
              restartPolicy: Never
              hostNetwork: true
              containers: [{name: main, command: [gossip, --version]}]
            """);
        await Command.RunAsync(alone, [], gossip, "apply", "-f", "pod.yaml", "--server", api);
        using var timeout = new CancellationTokenSource(FirstRun);
        while (!(await http.GetStringAsync("/api/v1/namespaces/default/pods/version", timeout.Token)).Contains("\"Succeeded\""))
            await Task.Delay(100, timeout.Token);
        await node.EndsAsync(Grace);
    }

    [GeneratedRegex("api=(http://[0-9.:]+)")]
    private static partial Regex Api();
}
