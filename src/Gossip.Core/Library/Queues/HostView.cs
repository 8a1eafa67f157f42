using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Queues;

/// <summary>What a host tells an owner for its <see cref="OwnerConfirmation"/>.</summary>
/// <param name="Homes">Its <see cref="QueuePlacement.Hash"/>.</param>
/// <param name="IsDrained">It has nothing left to hand over.</param>
/// <param name="Running">Its handler's runs in the owner's slots.</param>
/// <param name="Exited">The processes that it has seen exit.</param>
sealed record HostView(ulong Homes, bool IsDrained, QueueRun[] Running, QueuePeer[] Exited)
{
    const int Fields = 4;

    /// <param name="queue">Null if this host has no part in it.</param>
    public static HostView Of(LocalQueue? queue, in QueueProbe probe, bool isDrained, QueueHost host)
    {
        var placement = queue?.Placement ?? QueuePlacement.Of(probe.Queue, host);
        return new HostView(placement.Hash, isDrained, [.. queue?.Worker?.RunningIn(probe.Slots) ?? []], ExitsKnownTo(host));
    }

    public static QueuePeer[] ExitsKnownTo(QueueHost host) =>
        [.. host.Members.Exits?.All.Select(exit => new QueuePeer(exit.Key, exit.Value)).Take(QueueLimits.BatchCount) ?? []];

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(Homes);
        writer.Write(IsDrained);
        QueueCodec.WriteList(ref writer, Running);
        QueueCodec.WriteList(ref writer, Exited);
    }

    public static HostView Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(HostView));
        var view = new HostView(
            reader.ReadUInt64(), reader.ReadBoolean(), QueueCodec.ReadList<QueueRun>(ref reader),
            QueueCodec.ReadList<QueuePeer>(ref reader));
        Codec.SkipRest(ref reader, fields - Fields);
        return view;
    }
}

/// <summary>One process of a host. A restarted host is another peer, because it may have lost its disk.</summary>
readonly record struct QueuePeer(NodeId Id, ulong Boot) : IQueueElement<QueuePeer>
{
    const int Fields = 2;

    public void Write(ref MessagePackWriter writer)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(Id.Value);
        writer.Write(Boot);
    }

    public static QueuePeer Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, nameof(QueuePeer));
        var peer = new QueuePeer(new NodeId(reader.ReadUInt64()), reader.ReadUInt64());
        Codec.SkipRest(ref reader, fields - Fields);
        return peer;
    }
}
