using System.Collections.Immutable;
using System.Net;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Node.Cluster;
using Gossip.Node.Shards;
using Gossip.Node.Transport;

namespace Gossip.Node.Calls;

/// <summary>The owner of a key's shard. No other host will do, so a call waits for it to recover or to change.</summary>
sealed class ShardTarget(ClusterNames names, ShardFeature shards, Uri url, string key) : CallTarget
{
    /// <summary>Long enough for a dead host's shards to move, with the default timings.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(15);

    Task changed = Task.CompletedTask;
    bool hadOwner;

    public override WaitLimits Limits => new(Timeout, Timeout);

    public override async ValueTask<ImmutableArray<Destination>> ListAsync(CancellationToken cancel)
    {
        changed = shards.OwnersChanged;
        if (new GossipShards(names.Node).FindOwner(url.Host, key) is not { } owner) return [];
        hadOwner = true;
        var host = NodeId.Of(owner.Name);
        if (await names.StateOfAsync(host).ConfigureAwait(false) == MemberState.Dead) return [];
        var port = await names.PortOnAsync(host, url.Port, cancel).ConfigureAwait(false);
        return [new Destination(new IPEndPoint(owner.Address.ToIPAddress(), port), host)];
    }

    public override async Task<string?> WaitAsync(TimeSpan timeout, CancellationToken cancel)
    {
        await changed.WaitAsync(timeout, names.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        return null;
    }

    public override string Explain(string failure) => hadOwner
        ? $"the owner of the key's shard of {url.Host} does not respond on port {url.Port}: {failure}"
        : $"no host owns the key's shard of {url.Host}: does a live host call AddShards with this name?";
}
