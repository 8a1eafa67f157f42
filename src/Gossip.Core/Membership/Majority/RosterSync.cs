using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using MessagePack;

namespace Gossip.Core.Membership;

/// <summary>The <see cref="Roster"/> that the sender has on its disk. A proposal travels as its difference, to fit a datagram.</summary>
/// <param name="Proposed">Oldest first.</param>
readonly record struct RosterSync(RosterVersion Committed, ImmutableArray<RosterVersion> Proposed, bool NeedsVoters, bool WantsResponse)
    : IWireMessage<RosterSync>
{
    const int Fields = 5, MaxCount = 4096;
    const ulong MaxNumber = 1UL << 62;

    public static MessageKind Kind => MessageKind.RosterSync;

    /// <summary>Of the versions only.</summary>
    public ulong Hash => Proposed.Aggregate(Committed.Rank.Hash, (hash, version) => StableHash.Mix(hash, version.Rank.Hash));

    public static void Write(ref MessagePackWriter writer, in RosterSync message)
    {
        writer.WriteArrayHeader(Fields);
        writer.Write(message.Committed.Number);
        WriteNodes(ref writer, message.Committed.Nodes);
        writer.WriteArrayHeader(message.Proposed.Length);
        foreach (var version in message.Proposed)
        {
            writer.WriteArrayHeader(2);
            writer.Write(version.Number);
            WriteNodes(ref writer, Difference(message.Committed, version.Nodes));
        }
        writer.Write(message.NeedsVoters);
        writer.Write(message.WantsResponse);
    }

    public static RosterSync Read(ref MessagePackReader reader)
    {
        var fields = Codec.ReadArray(ref reader, Fields, "roster");
        var committed = new RosterVersion(Codec.ReadUpTo(ref reader, MaxNumber, "roster.number"), ReadNodes(ref reader));
        List<RosterVersion> proposed = [];
        for (var left = Codec.ReadCount(ref reader, MaxCount, "roster.proposed"); left > 0; left--)
        {
            var parts = Codec.ReadArray(ref reader, 2, "roster.proposal");
            var number = Codec.ReadUpTo(ref reader, MaxNumber, "roster.number");
            proposed.Add(new RosterVersion(number, Difference(committed, ReadNodes(ref reader))));
            Codec.SkipRest(ref reader, parts - 2);
        }
        var message = new RosterSync(committed, [.. proposed], reader.ReadBoolean(), reader.ReadBoolean());
        Codec.SkipRest(ref reader, fields - Fields);
        return message;
    }

    public static void WriteNodes(ref MessagePackWriter writer, IReadOnlyCollection<NodeId> nodes)
    {
        writer.WriteArrayHeader(nodes.Count);
        foreach (var node in nodes) writer.Write(node.Value);
    }

    public static List<NodeId> ReadNodes(ref MessagePackReader reader)
    {
        List<NodeId> nodes = [];
        for (var left = Codec.ReadCount(ref reader, MaxCount, "roster.nodes"); left > 0; left--) nodes.Add(new NodeId(reader.ReadUInt64()));
        return nodes;
    }

    static SortedSet<NodeId> Difference(RosterVersion committed, IEnumerable<NodeId> nodes)
    {
        var difference = new SortedSet<NodeId>(committed.Nodes);
        difference.SymmetricExceptWith(nodes);
        return difference;
    }
}
