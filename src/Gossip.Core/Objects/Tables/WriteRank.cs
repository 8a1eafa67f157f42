using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables;

/// <summary>
/// How an edit of an object fares against concurrent ones. Cells compare by generation and then by time, and only the leading side of a
/// partition raises generations. So it wins against the other sides, however often those write, and among them the later write wins.
/// </summary>
/// <param name="Yields">It loses to any concurrent edit of the same field on the leading side.</param>
/// <param name="Missing">The nodes that the leading side does not reach.</param>
/// <param name="LostAt">When the last of them went missing.</param>
readonly record struct WriteRank(bool Yields, int Missing = 0, WallTime LostAt = default)
{
    /// <summary>
    /// How many writes of one field a node may have made just before a cut, which nobody has heard of. A busy push waits 20 ms, and a
    /// write takes 2 ms or more.
    /// </summary>
    const uint MaxUnheardWrites = 16;

    public static readonly WriteRank Usual = new(Yields: false), Yielding = new(Yields: true);

    /// <summary>By the member list alone, for a controller's edit.</summary>
    public static WriteRank Of(IMemberList members, Now now) => members.Authority.Leads ? Leading(members, missedLocks: 0, now) : Yielding;

    /// <param name="missedLocks">Those that this write did not get from nodes that still count as alive.</param>
    public static WriteRank Leading(IMemberList members, int missedLocks, Now now)
    {
        var missing = missedLocks;
        var lostAt = missedLocks > 0 ? now.Monotonic : default;
        void Count(Member member)
        {
            if (member.State is MemberState.Alive or MemberState.Left || member.HasStopped) return;
            missing++;
            if (member.Since > lostAt) lostAt = member.Since;
        }

        foreach (var member in members.All) Count(member);
        foreach (var member in members.Former?.All ?? []) Count(member);
        if (missing == 0) return Usual;
        var ago = (long)(now.Monotonic - lostAt).TotalMilliseconds;
        return new WriteRank(Yields: false, missing, new WallTime(now.Wall.UnixMilliseconds - ago));
    }

    public void Edit(
        CatalogObject held, List<(string Field, ReadOnlyMemory<byte> Value)> cells, IRowWriter writer, Turn turn, WriteDone? then = null)
    {
        // Controllers and rollouts on this side must still see metadata.generation rise.
        var isUncounted = Yields && cells.Exists(cell => Generations.IsDesiredState(held.Name, cell.Field));
        if (isUncounted && !cells.Exists(cell => cell.Field == Fields.Raised)) cells.Add(Generations.RaisingCell);
        writer.Edit(held.Uid, [.. cells], StepOf(held.Row, cells), turn, then);
    }

    /// <summary>
    /// A node that is cut off keeps the generations of its last writes before the cut, which this side may not have. So the first edit of
    /// a field after a loss leaps over them. The leap grows with the missing nodes, because one of those writes may have been a leap too.
    /// </summary>
    uint StepOf(Row row, List<(string Field, ReadOnlyMemory<byte> Value)> cells)
    {
        if (Yields) return 0;
        if (Missing == 0) return 1;
        var lostAt = LostAt.UnixMilliseconds;
        var isFirstSinceLoss = cells.Exists(cell => !Fields.IsInternal(cell.Field) && !(row[cell.Field]?.Stamp.UnixMilliseconds > lostAt));
        return isFirstSinceLoss ? 1 + (MaxUnheardWrites * (uint)Missing) : 1;
    }
}
