using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;

namespace Gossip.Node.Transport;

/// <summary>For a transport that only probes another node.</summary>
sealed class NoArrivals : IArrivals
{
    public void DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload) { }

    public ValueTask FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel) => default;

    public void StreamFailed(NodeAddress to, StreamFailure why) { }

    public void Rejected(NodeAddress from, Reject why) { }
}
