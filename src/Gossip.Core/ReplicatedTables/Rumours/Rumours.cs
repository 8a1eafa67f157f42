using Gossip.Core.Membership;
using Gossip.Core.Turns;

namespace Gossip.Core.Replication;

/// <summary>Shares the room of a datagram between news of members and news of rows, so that neither starves the other.</summary>
sealed class Rumours(Swim members, Replicator rows) : IPiggyback
{
    bool rowsFirst;

    public int Fill(Span<byte> room)
    {
        rowsFirst = !rowsFirst;
        IPiggyback first = rowsFirst ? rows : members, second = rowsFirst ? members : rows;
        var written = first.Fill(room);
        return written + second.Fill(room[written..]);
    }
}
