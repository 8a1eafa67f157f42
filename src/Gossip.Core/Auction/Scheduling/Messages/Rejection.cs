using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Scheduling;

/// <summary>Why a node does not take a pod. Auctioneers decide by this; the text beside it is only for people.</summary>
enum Rejection : byte
{
    None,

    /// <summary>A filter of the node or of its host app says no.</summary>
    DoesNotFit,

    /// <summary>Only a rule between pods says no, and the node may have missed that a neighbour came or went.</summary>
    Neighbours,

    /// <summary>The node is starting, leaving or under pressure.</summary>
    NotReady,

    /// <summary>The node's tables lack the pod, or show it as gated.</summary>
    Behind,

    /// <summary>The node's tables show the pod on a node.</summary>
    PlacedElsewhere,

    /// <summary>The node has seen this run, or a later one.</summary>
    StaleEpoch,

    /// <summary>The node has accepted this run.</summary>
    AlreadyRuns,

    /// <summary>The node's tables show the pod as deleted or finished.</summary>
    NotWanted,

    /// <summary>A node that comes earlier on the ring auctions the pod.</summary>
    OtherAuctioneer,

    /// <summary>Only for a moment: the pod was just evicted from this node, or others come first.</summary>
    HeldBack,

    /// <summary>The award came after the bid had expired.</summary>
    Expired,

    /// <summary>Other awards have filled the node since its bid, so it may not be the best any more.</summary>
    Outdated,

    /// <summary>The node has room, and its host app's rules have not answered yet. <see cref="RatingsDone"/> follows.</summary>
    Rating,

    /// <summary>The node keeps its free capacity for a pod that comes first.</summary>
    Reserved,

    /// <summary>The node lacks room, and its host app would decline the pod even with room.</summary>
    WouldDecline,
}

/// <summary>A node rejects one pod of a lot, whatever it bids for the others.</summary>
/// <param name="Next">The pod's next epoch by the node's tables, if that is later than the requested one.</param>
readonly record struct PodRejection(SlotKey Pod, Rejection Why, Epoch Next = default)
{
    public static void Write(ref MessagePackWriter writer, in PodRejection rejection)
    {
        writer.WriteArrayHeader(3);
        writer.Write(rejection.Pod.Value);
        writer.Write((byte)rejection.Why);
        writer.Write(rejection.Next.Value);
    }

    public static PodRejection Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, 3, "rejection");
        var rejection = new PodRejection(new SlotKey(reader.ReadUInt64()), (Rejection)reader.ReadByte(), new Epoch(reader.ReadUInt32()));
        Codec.SkipRest(ref reader, fields - 3);
        return rejection;
    }
}
