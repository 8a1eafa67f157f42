using System.Collections.Concurrent;
using Gossip.Cli.Demo;
using Gossip.Core.Membership;
using Gossip.Node;
using Gossip.Node.Schedules;
using Gossip.Node.Sealing;
using Microsoft.Extensions.Options;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>A host app of this build in a cluster with a node of release 0.1.0.</summary>
[SystemTest]
public sealed class HostAppTests
{
    [Fact]
    public async Task Shards_and_named_workloads_run_at_once_and_the_others_when_the_old_node_is_gone()
    {
        var directory = Directory.CreateTempSubdirectory("gossip-mixed-");
        var (keyring, keyFile, port) = (Keyring.Generate(), Path.Combine(directory.FullName, "key"), FreePorts.Take());
        await File.WriteAllTextAsync(keyFile, keyring.Reveal());
        if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(keyFile, UnixFileMode.UserRead);
        var running = new ConcurrentDictionary<string, bool>();
        var options = new GossipOptions { Name = "new", Keyring = keyring, BindAddress = "127.0.0.1", Port = 0 };
        (options.Cluster, options.Timings) = ("end-to-end", NodeTimings.Local);
        options.Seeds.Add($"127.0.0.1:{port}");
        options.AddShards("tenants", 4, (shard, stop) => RunAsync($"shard-{shard.Index}", stop));
        options.AddOnEveryHost("agent", (context, stop) => RunAsync(context.Workload, stop));
        options.AddSchedule("report", TimeSpan.FromDays(1), (_, _) => Task.CompletedTask);
        for (var i = 0; i < 20; i++) options.AddWorkload($"send-mails-{i}", 1, (context, stop) => RunAsync(context.Workload, stop));

        await using (var old = NodeProcess.Launch(new NodeSetup("old", Path.Combine(directory.FullName, "old"), keyFile, port, port, [])
        {
            Release = await Releases.DirectoryAsync(Releases.First),
        }))
        {
            await old.UntilReadyAsync();
            await using var node = new GossipNode(Options.Create(options));
            await node.StartAsync(default);
            var card = (await node.LookAsync()).Nodes.Single(seen => seen.Member.Name == "new").Member.Card;
            string[] named = [.. options.Workloads.Keys.Where(name => HostedWorkloads.HasByName(card.Runtimes, name))];
            Assert.InRange(named.Length, 5, 20);

            await LocalCluster.UntilAsync("the named ones run", () => Task.FromResult(running.Count >= named.Length + 4));
            Assert.Equal(named, running.Keys.Where(options.Workloads.ContainsKey).Order(StringComparer.Ordinal));
            Assert.Equal(named.Length, (await node.LookAsync()).Pods.Length);
            var pause = await Assert.ThrowsAsync<GossipRefusedException>(() => new GossipSchedules(node).PauseAsync("report"));
            Assert.Contains("old runs a release that would ignore the pause", pause.Message);

            await old.StopAsync();
            await LocalCluster.UntilAsync("all run", () => Task.FromResult(running.Count == 21 + 4));
        }
        directory.Delete(recursive: true);

        Task RunAsync(string name, CancellationToken stop)
        {
            running[name] = true;
            return Task.Delay(Timeout.Infinite, stop);
        }
    }
}
