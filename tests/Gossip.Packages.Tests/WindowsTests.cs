using System.Diagnostics;
using System.Globalization;
using System.Text.Json.Nodes;

namespace Gossip.Packages.Tests;

/// <summary>The library and the CLI for Windows, under Wine. Wine cannot import elliptic-curve keys, so nothing here uses TLS.</summary>
[Collection(nameof(WorkshopCollection))]
public sealed class WindowsTests(Workshop workshop, Wine wine) : IClassFixture<Wine>
{
    const string LinuxApi = "127.0.0.1:8081", WindowsApi = "127.0.0.1:8082";

    const string Pod = """
        apiVersion: v1
        kind: Pod
        metadata: { name: writer }
        spec:
          runtimeClassName: process
          nodeSelector: { system: linux }
          terminationGracePeriodSeconds: 1
          containers:
            - name: main
              image: none
              command: [sh, -c, "echo hello > NOTE && echo written && exec sleep 3600"]
        """;

    static readonly string[] NodeOptions = ["--insecure-api", "--docker", "none", "--until-input-ends"];

    [Fact]
    public async Task Three_hosts_run_every_feature_and_go_on_when_one_is_killed()
    {
        Assert.SkipWhen(Wine.Obstacle is not null, Wine.Obstacle ?? "");
        await using var a = StartHost("a", 7001);
        await using var b = StartHost("b", 7002);
        await using var c = StartHost("c", 7003);
        HostProcess[] hosts = [a, b, c];

        // Each host gets the lock in turn, and the squares of 1 to 20 from the queue.
        foreach (var host in hosts) await host.PrintsAsync(Wine.Timeout, "app: locked", "app: sum 2870");
        await UntilAsync("the schedule runs", hosts, () => Task.FromResult(hosts.Any(host => host.Lines.Contains("app: tick"))));
        var leader = await SettledAsync(hosts);

        await leader.Host.KillAsync();

        var successor = await SettledAsync([.. hosts.Where(host => host != leader.Host)]);
        Assert.True(successor.Token > leader.Token, $"the fencing token went from {leader.Token} to {successor.Token}");
    }

    [Fact]
    public async Task The_cli_runs_a_node_checks_the_machine_and_copies_a_file_from_a_linux_node()
    {
        Assert.SkipWhen(Wine.Obstacle is not null, Wine.Obstacle ?? "");
        var cli = WindowsApp.AssembleCli(workshop, wine.Published);

        await SucceedsAsync(cli, "keygen", "--to", @"C:\cluster.key");
        var key = (await File.ReadAllTextAsync(Path.Combine(wine.DriveC, "cluster.key"))).Trim();

        var (code, report) = await RunAsync(cli, "doctor", "--json");
        Assert.True(code is 0 or 1 && report.StartsWith('{'), $"doctor: exit code {code}\n{report}"); // 1: it found a problem
        ReleaseTests.AssertSqliteWorks(report);

        await using var linux = wine.Start([$"GOSSIP_KEY={key}"],
        [
            Path.Combine(workshop.Release, $"gossip-{workshop.Version}-linux-x64"), "run", "--name", "linux", "--port", "7101",
            "--api", LinuxApi, "--label", "system=linux", "--network", "none", "--oci", "off", "--process-isolation", "none",
            .. NodeOptions,
        ]);
        await using var windows = wine.Start([],
        [
            "wine", cli, "run", "--name", "windows", "--port", "7102", "--api", WindowsApi, "--key-file", @"C:\cluster.key",
            "--join", "127.0.0.1:7101", .. NodeOptions,
        ]);
        HostProcess[] nodes = [linux, windows];
        await linux.PrintsAsync(Wine.Timeout, LinuxApi);
        await windows.PrintsAsync(Wine.Timeout, WindowsApi);
        await UntilAsync("members lists both nodes", nodes, async () =>
            (await RunAsync(cli, "members", "-s", $"http://{WindowsApi}")).Output.Split("Alive").Length - 1 == nodes.Length);

        var note = Path.Combine(wine.Home, "note");
        var manifest = Pod.Replace("NOTE", note, StringComparison.Ordinal).ReplaceLineEndings("\r\n");
        await File.WriteAllTextAsync(Path.Combine(wine.DriveC, "pod.yaml"), manifest);
        await SucceedsAsync(cli, "apply", "-f", @"C:\pod.yaml", "-s", $"http://{WindowsApi}");
        await UntilAsync("the pod runs", nodes, async () =>
            await RunAsync(cli, "logs", "writer", "-s", $"http://{LinuxApi}") is (0, "written"));

        await SucceedsAsync(cli, "cp", $"writer:{note}", @"C:\copied", "-s", $"http://{LinuxApi}");
        Assert.Equal("hello\n", await File.ReadAllTextAsync(Path.Combine(wine.DriveC, "copied", "note")));

        await windows.EndsWithInputAsync(Wine.Timeout);
        await linux.EndsWithInputAsync(Wine.Timeout);
    }

    HostProcess StartHost(string name, int port) => wine.Start([$"GOSSIP_KEY={workshop.Key}"],
        "wine", Path.Combine(wine.Published, $"{WindowsApp.Name}.exe"), $"--Gossip:Name={name}", $"--Gossip:Port={port}",
        $@"--Gossip:DataFolder=C:\data\{name}", "--Gossip:BindAddress=127.0.0.1", "--Gossip:ExpectedHosts=3",
        "--Gossip:Seeds:0=127.0.0.1:7001", "--Gossip:Seeds:1=127.0.0.1:7002", "--Gossip:Seeds:2=127.0.0.1:7003");

    async Task<(int Code, string Output)> RunAsync(string cli, params string[] arguments)
    {
        await using var process = wine.Start([], ["wine", cli, .. arguments]);
        return (await process.ExitCodeAsync(Wine.Timeout), process.Printed());
    }

    async Task SucceedsAsync(string cli, params string[] arguments)
    {
        var (code, output) = await RunAsync(cli, arguments);
        Assert.True(code == 0, $"{arguments[0]}: exit code {code}\n{output}");
    }

    /// <summary>Waits until the hosts see just each other, and run each replica and the singleton once.</summary>
    /// <returns>The singleton's host.</returns>
    static async Task<HostState> SettledAsync(HostProcess[] hosts)
    {
        HostState[] states = [];
        await UntilAsync($"{hosts.Length} hosts run the replicas and the singleton", hosts, () =>
        {
            states = [.. hosts.Select(HostState.Of)];
            return Task.FromResult(states.All(state => state.Alive == hosts.Length)
                && string.Concat(states.SelectMany(state => state.Replicas).Order()) == "012"
                && states.Count(state => state.HasSingleton) == 1);
        });
        return states.Single(state => state.HasSingleton);
    }

    static async Task UntilAsync(string what, HostProcess[] hosts, Func<Task<bool>> condition)
    {
        var waited = Stopwatch.StartNew();
        while (!await condition())
        {
            if (waited.Elapsed > Wine.Timeout || hosts.Any(host => host.HasExited))
            {
                Assert.Fail($"expected that {what}, but:\n{string.Join("\n\n", hosts.Select(host => host.Printed()))}");
            }
            await Task.Delay(200, TestContext.Current.CancellationToken);
        }
    }

    /// <summary>A host's last report, such as <c>app: state alive=3 token=-1 replicas=02</c>.</summary>
    sealed record HostState(HostProcess Host, int Alive, long Token, string Replicas)
    {
        public bool HasSingleton => Token >= 0;

        public static HostState Of(HostProcess host) =>
            host.Lines.LastOrDefault(line => line.StartsWith("app: state", StringComparison.Ordinal))?.Split(' ', '=')
                is [.., "alive", var alive, "token", var token, "replicas", var replicas]
                ? new(host, int.Parse(alive, CultureInfo.InvariantCulture), long.Parse(token, CultureInfo.InvariantCulture), replicas)
                : new(host, 0, -1, "");
    }
}
