using Gossip.Core.Primitives;
using MessagePack;

namespace Gossip.Core.Registers;

/// <summary>Orders tries to have something decided by voters; no two tries have the same. Default: none.</summary>
/// <param name="Boot">Tells the starts of a node apart. It need not grow.</param>
readonly record struct Ballot(ulong Round, NodeId Node, ulong Boot) : IComparable<Ballot>
{
    /// <summary>
    /// A register's round has the version of the voters' list above it, so that whatever was begun under an earlier list is before all
    /// that a later one does: 2^40 rounds a list, 2^24 lists.
    /// </summary>
    const int ListShift = 40;

    const ulong RoundMask = (1UL << ListShift) - 1;

    /// <summary>Its number among the rounds of its list.</summary>
    public ulong Number => Round & RoundMask;

    public static Ballot Of(uint list, ulong number, NodeId node, ulong boot) =>
        new((ulong)list << ListShift | number & RoundMask, node, boot);

    public int CompareTo(Ballot other) =>
        Round != other.Round ? Round.CompareTo(other.Round) : Node != other.Node ? Node.CompareTo(other.Node) : Boot.CompareTo(other.Boot);

    public static bool operator <(Ballot one, Ballot other) => one.CompareTo(other) < 0;
    public static bool operator >(Ballot one, Ballot other) => one.CompareTo(other) > 0;

    public static Ballot Max(Ballot one, Ballot other) => one < other ? other : one;

    internal void Write(ref MessagePackWriter writer)
    {
        writer.Write(Round);
        writer.Write(Node.Value);
        writer.Write(Boot);
    }

    internal static Ballot Read(ref MessagePackReader reader) =>
        new(reader.ReadUInt64(), new NodeId(reader.ReadUInt64()), reader.ReadUInt64());
}
