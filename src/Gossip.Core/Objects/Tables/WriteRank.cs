using Gossip.Core.Membership;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables;

/// <summary>
/// How an edit of an object fares against concurrent ones. Cells compare by generation and then by time, and only the leading side of a
/// partition raises generations. So it wins against the other sides, however often those write, and among them the later write wins.
/// </summary>
/// <param name="Step">What the edit adds to the generations of its cells.</param>
readonly record struct WriteRank(uint Step)
{
    public static readonly WriteRank Usual = new(1), Yielding = new(0);

    /// <summary>It loses to any concurrent edit of the same field on the leading side.</summary>
    public bool Yields => Step == 0;

    /// <summary>By the member list alone, for a controller's edit.</summary>
    public static WriteRank Of(IMemberList members) => members.Authority.Leads ? Leading(members, missedLocks: 0) : Yielding;

    /// <summary>
    /// A node that was just cut off may have raised a generation without anyone hearing of it, and its later edits keep that generation.
    /// So the step grows with each node that goes missing, and exceeds the step of that last write.
    /// </summary>
    /// <param name="missedLocks">Those that this write did not get from nodes that still count as alive.</param>
    public static WriteRank Leading(IMemberList members, int missedLocks)
    {
        var missing = members.Missed + missedLocks;
        foreach (var member in members.All)
            if (member.State is MemberState.Suspect or MemberState.Dead && !member.HasStopped) missing++;
        return new WriteRank(1 + (uint)missing);
    }

    public void Edit(
        CatalogObject held, List<(string Field, ReadOnlyMemory<byte> Value)> cells, IRowWriter writer, Turn turn, WriteDone? then = null)
    {
        // Controllers and rollouts on this side must still see metadata.generation rise.
        var isUncounted = Yields && cells.Exists(cell => Generations.IsDesiredState(held.Name, cell.Field));
        if (isUncounted && !cells.Exists(cell => cell.Field == Fields.Raised)) cells.Add(Generations.RaisingCell);
        writer.Edit(held.Uid, [.. cells], Step, turn, then);
    }
}
