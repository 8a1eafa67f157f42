using System.Threading.Channels;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;

namespace Gossip.Node;

/// <summary>
/// Finds out, before a node starts, whether it would reject its own cluster as too old. Such a node would run beside that cluster, as
/// in a partition, so its start fails instead. It requests the member lists without naming itself, and the cluster learns nothing.
/// </summary>
/// <param name="loop">Gets all that arrives once the check is over.</param>
sealed class PeerListCheck(IArrivals loop, ITransport transport, TimeProvider time) : IArrivals
{
    /// <summary>A stream that is called back through a firewall takes about 2 s. The running node checks a later list itself.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    readonly Channel<MemberSync> lists = Channel.CreateUnbounded<MemberSync>();
    volatile bool isOver;

    /// <summary>
    /// The cause and the remedy; null if the node may start. One peer that passes is enough, or a single old node that comes back would
    /// keep every node of an upgraded cluster from restarting.
    /// </summary>
    /// <param name="peers">The nodes that have responded, with their releases.</param>
    /// <param name="cluster">This node's cluster id; 0 for none.</param>
    public async Task<string?> WhyRejectedAsync(IReadOnlyDictionary<NodeAddress, string> peers, ulong cluster, CancellationToken cancel)
    {
        string? reason = null;
        using var timeout = new LinkedTimeout(Timeout, time, cancel);
        try
        {
            if (peers.Values.Any(JoinCheck.IsAppliedBy)) return null;
            foreach (var peer in peers.Keys) Request(peer, cluster);
            for (var responses = 0; responses < peers.Count; responses++)
            {
                var list = await lists.Reader.ReadAsync(timeout.Token).ConfigureAwait(false);
                if (list.Members.IsEmpty) continue; // The peer belongs to another cluster.
                reason = RejectedPeers.WhyRejected(list.Members.Span);
                if (reason is null) break;
            }
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            // The lists that have arrived decide.
        }
        finally
        {
            isOver = true;
        }
        return reason;
    }

    void Request(NodeAddress peer, ulong cluster)
    {
        var origin = new SyncOrigin(cluster, cluster == 0 ? SyncReason.Join : SyncReason.Repair);
        var frame = new WireBuffer(128);
        Envelope.WriteHeader(frame, NodeId.None, boot: 0);
        Envelope.Append(frame, new MemberSync(transport.Address, Asks: true, default, default) { Origin = origin });
        transport.SendFrame(peer, frame.Written);
    }

    public ValueTask FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel)
    {
        if (isOver) return loop.FrameArrivedAsync(from, payload, cancel);
        var rest = payload[Math.Min(payload.Length, Limits.EnvelopeHeader)..];
        try
        {
            while (Envelope.TryNext(ref rest, out var kind, out var body, out _))
                if (kind == MessageKind.MemberSync && Codec.Read<MemberSync>(body) is { Asks: false } list) lists.Writer.TryWrite(list);
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            loop.Rejected(from, Reject.Malformed);
        }
        return ValueTask.CompletedTask;
    }

    public void DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload)
    {
        if (isOver) loop.DatagramArrived(from, payload);
    }

    public void StreamFailed(NodeAddress to, StreamFailure why)
    {
        if (isOver) loop.StreamFailed(to, why);
        else lists.Writer.TryWrite(default);
    }

    public void Rejected(NodeAddress from, Reject why) => loop.Rejected(from, why);
}
