using System.Net;
using k8s;
using k8s.LeaderElection;
using k8s.LeaderElection.ResourceLock;

namespace Gossip.EndToEnd;

/// <summary>Clients that elect a leader as they do with Kubernetes, each at another node; nobody has set the cluster up for it.</summary>
public sealed class LeaderElectionTests
{
    const string Lease = "apis/coordination.k8s.io/v1/namespaces/default/leases/leader";

    [Fact]
    [SystemTest]
    public async Task Two_electors_at_two_nodes_never_lead_at_once_and_one_follows_when_the_leaders_node_is_killed()
    {
        await using var cluster = await LocalCluster.StartWithQuickFailoverAsync(3);
        await LocalCluster.UntilAsync("three nodes are voters without anybody's word", async () =>
            (await cluster[2].GetAsync("gossip/v1/voters"))["voters"]!.AsArray().Count == 3);
        using var end = new CancellationTokenSource();
        var leading = new Leading();
        using var first = new Elector("first", cluster[1], leading, end.Token);
        using var second = new Elector("second", cluster[2], leading, end.Token);
        await LocalCluster.UntilAsync("somebody leads", () => Task.FromResult(leading.Now.Length == 1));

        var leader = leading.Now.Single();
        var (node, other) = leader == "first" ? (cluster[1], cluster[2]) : (cluster[2], cluster[1]);
        Assert.Equal(leader, await HolderAsync(cluster[0]));
        await node.KillAsync();
        var follower = leader == "first" ? "second" : "first";
        await LocalCluster.UntilAsync("the other one leads", () => Task.FromResult(leading.Now is [var now] && now == follower));
        Assert.Equal(follower, await HolderAsync(other));
        Assert.False(leading.WereTwo);
        await end.CancelAsync();
        await Task.WhenAll(first.Runs, second.Runs)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);

        await cluster[0].KillAsync(); // and with it the majority
        using var answer = await other.Api.GetAsync(Lease);
        Assert.Equal(HttpStatusCode.ServiceUnavailable, answer.StatusCode);
        Assert.NotNull(answer.Headers.RetryAfter);
        var says = await answer.Content.ReadAsStringAsync();
        foreach (var silent in (string[])["node-1", node.Name])
            Assert.True(says.Contains($"{silent} does not respond", StringComparison.Ordinal), says);
    }

    static async Task<string> HolderAsync(NodeProcess node) =>
        (string)(await node.GetAsync(Lease))["spec"]!["holderIdentity"]!;

    /// <summary>Who leads now, by their own word.</summary>
    sealed class Leading
    {
        readonly Lock gate = new();
        readonly HashSet<string> now = [];

        public bool WereTwo { get; private set; }

        public string[] Now
        {
            get
            {
                lock (gate) return [.. now];
            }
        }

        public void Set(string name, bool leads)
        {
            lock (gate)
            {
                if (leads) now.Add(name);
                else now.Remove(name);
                WereTwo |= now.Count > 1;
            }
        }
    }

    sealed class Elector : IDisposable
    {
        readonly k8s.Kubernetes client;

        public Elector(string name, NodeProcess node, Leading leading, CancellationToken end)
        {
            client = new k8s.Kubernetes(new KubernetesClientConfiguration { Host = node.Api.BaseAddress!.ToString() });
            var elector = new LeaderElector(new LeaderElectionConfig(new LeaseLock(client, "default", "leader", name))
            {
                LeaseDuration = TimeSpan.FromSeconds(6),
                RenewDeadline = TimeSpan.FromSeconds(4),
                RetryPeriod = TimeSpan.FromSeconds(0.5),
            });
            elector.OnStartedLeading += () => leading.Set(name, true);
            elector.OnStoppedLeading += () => leading.Set(name, false);
            Runs = elector.RunUntilLeadershipLostAsync(end);
        }

        public Task Runs { get; }

        public void Dispose() => client.Dispose();
    }
}
