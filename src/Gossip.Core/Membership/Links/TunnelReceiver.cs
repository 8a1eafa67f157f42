using Gossip.Core.Wire;

namespace Gossip.Core.Links;

/// <summary>Puts the fragments of one <see cref="TunnelSender"/> together again.</summary>
sealed class TunnelReceiver(TunnelId id)
{
    readonly Fragment?[] window = new Fragment?[TunnelSender.Window];
    WireBuffer? frame;
    ulong next;

    public TunnelId Id => id;

    /// <summary>The sender uses its stream again, so late fragments would be out of order.</summary>
    public bool IsClosed { get; set; }

    /// <param name="deliver">Gets each frame that is complete now.</param>
    public FragmentAck Add(in Fragment fragment, Action<ReadOnlyMemory<byte>> deliver)
    {
        // An earlier process of this node has acknowledged what is missing, so that frame is lost.
        if (fragment.Oldest > next)
        {
            next = fragment.Oldest;
            frame = null;
        }
        if (fragment.Number >= next) window[fragment.Number % TunnelSender.Window] = fragment;
        while (window[next % TunnelSender.Window] is { } piece && piece.Number == next)
        {
            window[next++ % TunnelSender.Window] = null;
            if (piece.IsFirst) frame = new WireBuffer(Fragment.MaxBytes);
            if (frame?.Length + piece.Bytes.Length > Limits.FramePayload) frame = null;
            frame?.Write(piece.Bytes.Span);
            if (!piece.IsLast || frame is null) continue;
            deliver(frame.WrittenMemory);
            frame = null;
        }
        return new FragmentAck(id, fragment.Number, next);
    }
}
