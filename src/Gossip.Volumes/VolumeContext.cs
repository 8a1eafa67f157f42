using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Node.Streams;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes;

/// <summary>What the volume features of one node share.</summary>
sealed record VolumeContext(RuntimeFacts Facts, ClusterLink Cluster, VolumeStore Store, VolumePeers Peers)
{
    static readonly TimeSpan PodsPoll = TimeSpan.FromMilliseconds(20);

    /// <exception cref="VolumeException">There is none, or another node has it.</exception>
    public async Task<LocalVolume> OwnVolumeAsync(Uid claim, CancellationToken cancel) =>
        (await Cluster.LookAsync(cancel)).ObjectIndex.Find(claim)?.LocalVolume is not { } volume
            ? throw new VolumeException($"node {Cluster.Node} does not know this volume: check that its claim exists, and try again")
            : volume.Node == Cluster.Node
            ? volume
            : throw new VolumeException($"the volume of {volume.Claim.Name} is on node {volume.Node} now: try again");

    /// <summary>Returns when the node has written a change of claims to its disk.</summary>
    /// <exception cref="VolumeException">It rejected the change.</exception>
    public async Task WriteAsync(Request change, CancellationToken cancel)
    {
        if (await Cluster.Ask(change, cancel) is Refused refused) throw new VolumeException(refused.Message);
    }

    /// <summary>Stops the claim's pods on this node, and keeps them stopped until the result is disposed.</summary>
    /// <param name="reason">See <see cref="HoldClaim"/>.</param>
    public async Task<IAsyncDisposable> HoldAsync(Uid claim, string reason, CancellationToken cancel)
    {
        var hold = new Hold(Cluster, claim, reason);
        try
        {
            while (await Cluster.Ask(new HoldClaim(claim, reason), cancel) is not ClaimHeld { IsInUse: false } and var reply)
                await (reply is Refused refused ? throw new VolumeException(refused.Message) : Task.Delay(PodsPoll, cancel));
            return hold;
        }
        catch
        {
            await hold.DisposeAsync();
            throw;
        }
    }

    sealed class Hold(ClusterLink cluster, Uid claim, string reason) : IAsyncDisposable
    {
        public async ValueTask DisposeAsync() => await cluster.Ask(new ReleaseClaim(claim, reason), CancellationToken.None);
    }
}
