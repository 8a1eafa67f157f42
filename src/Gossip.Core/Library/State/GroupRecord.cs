using Gossip.Core.Primitives;

namespace Gossip.Core.State;

/// <summary>One process that keeps a copy.</summary>
readonly record struct CopyHolder(string Name, ulong Start)
{
    public NodeId Id { get; } = NodeId.Of(Name);
}

/// <summary>What the voters store of a group's state.</summary>
/// <param name="Token">The greatest fencing token that has claimed it.</param>
/// <param name="Claimant">Random, and names the owner of the epoch.</param>
/// <param name="Floor">Acknowledged, and at most seconds old. It shows that a disk has gone back.</param>
/// <param name="InSync">Each has every acknowledged write, for as long as that process runs.</param>
sealed record GroupRecord(long Token, long Epoch, ulong Claimant, LogPoint Floor, CopyHolder[] InSync)
{
    public static readonly GroupRecord None = new(0, 0, 0, default, []);

    /// <summary>The claimant holds no lock, and replaces the state from a backup.</summary>
    public bool IsImporting { get; init; }

    /// <summary>Until the state is first opened: the epochs of the copies that a deleted state of this name may have left.</summary>
    public EpochRange Deleted { get; init; }

    /// <summary>Of a partition: the name of the claimant's host. Other groups are found by their locks.</summary>
    public string? Owner
    {
        get;
        init
        {
            field = value;
            OwnerId = value is null ? null : NodeId.Of(value);
        }
    }

    public NodeId? OwnerId { get; private init; }

    public bool Lists(NodeId node)
    {
        foreach (var holder in InSync)
            if (holder.Id == node) return true;
        return false;
    }
}

/// <param name="End">The first epoch after it.</param>
readonly record struct EpochRange(long First, long End)
{
    /// <summary>Microseconds, which is also the scale of fencing tokens.</summary>
    public static long EpochAt(WallTime time) => time.UnixMilliseconds * 1000;

    public bool Contains(long epoch) => epoch >= First && epoch < End;

    /// <summary>A copy from a damaged log has lost its epoch.</summary>
    public bool Contains(LogPoint point) => point == LogPoint.Unknown ? First < End : Contains(point.Epoch);
}
