using System.Diagnostics;
using Gossip.Cli.Client;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>Waits for a node that was just started.</summary>
sealed class NodeReadiness(NodeService service, NodeClient client, string name)
{
    /// <summary>A start takes a second or two; a small, busy machine needs much longer.</summary>
    static readonly TimeSpan StartTimeout = TimeSpan.FromSeconds(60);

    /// <summary>Over the first several attempts to reach a seed.</summary>
    static readonly TimeSpan ReadyTimeout = TimeSpan.FromSeconds(20);

    /// <summary>The node had to join, and did.</summary>
    public bool HasPeer { get; private set; }

    /// <summary>Why it was last not ready, after a colon; empty if it did not say.</summary>
    public string Reason { get; private set; } = "";

    public static string NotJoined(SeedCheck seed, InstalledNode node) => $"seed {seed.Seed} accepts the key, but the node did not join. "
        + $"Open the gossip port of both machines for {node.Flags.Transport.Protocols()}, and check that the seed can reach {node.Bind}";

    /// <summary>Waits until the node's API responds.</summary>
    /// <exception cref="CliFailure">The node ended, or did not respond in time.</exception>
    public async Task UntilUpAsync(CancellationToken cancel)
    {
        if (!await UntilAsync(async () => (await client.MembersAsync(cancel)).Any(one => one.Self), StartTimeout, cancel))
            throw new CliFailure($"the node's API did not respond within {StartTimeout.TotalSeconds:0} s");
    }

    /// <summary>Waits until the node is Ready, which means that it has the cluster's state. False on a timeout.</summary>
    public Task<bool> UntilReadyAsync(bool needsPeer, CancellationToken cancel) => UntilAsync(async () =>
    {
        if (needsPeer && !(await client.MembersAsync(cancel)).Any(one => one is { Self: false, State: "Alive" })) return false;
        HasPeer = needsPeer;
        var ready = (await client.GetAsync($"api/v1/nodes/{name}", cancel)).Part("status").Items("conditions")
            .FirstOrDefault(condition => condition.Text("type") == "Ready");
        Reason = ready.Text("message") is { Length: > 0 } message ? $": {message}" : "";
        return ready.Text("status") == "True";
    }, ReadyTimeout, cancel);

    async Task<bool> UntilAsync(Func<Task<bool>> condition, TimeSpan timeout, CancellationToken cancel)
    {
        for (var clock = Stopwatch.StartNew(); clock.Elapsed < timeout; await Task.Delay(100, cancel))
        {
            if (service.HasFailed) throw new CliFailure("the node did not start");
            try
            {
                if (await condition()) return true;
            }
            catch (CliFailure)
            {
                // It is still starting.
            }
        }
        return false;
    }
}
