namespace Gossip.Core.Membership;

/// <summary>What a second run of some work would cost. It follows from what the user wrote.</summary>
enum WorkClass : byte
{
    /// <summary>One more does no harm, as with the replicas of a service.</summary>
    Replicated,

    /// <summary>A run that is lost with its node is repeated, as with a plain job.</summary>
    AtLeastOnce,

    /// <summary>Two runs must not overlap, or the work must not repeat at all.</summary>
    NeverTwice,
}

/// <summary>
/// The one rule for what may start on each side of a partition. A node cannot tell a dead peer from one that is cut off, so the class of
/// the work decides whether it runs again or waits. docs/reference/guarantees.md has the same table.
/// </summary>
/// <remarks>
/// A node notices a cut only after some seconds. So work that must never run twice also has each start confirmed by the leading side.
/// </remarks>
static class WorkRule
{
    /// <param name="isUnshared">This side accepted the work after the cut, and nothing on the other side can conflict with it.</param>
    public static bool MayStart(this IMemberList members, WorkClass work, bool isUnshared = false)
    {
        if (isUnshared) return true;
        if (members.IsGuestApart()) return false;
        return work switch
        {
            WorkClass.Replicated => true,
            WorkClass.AtLeastOnce => !members.IsOutnumbered(),
            _ => members.Leads(),
        };
    }

    /// <summary>The other side may be the larger, and the grace is not over. Nodes that have shut down are on neither side.</summary>
    public static bool IsOutnumbered(this IMemberList members) =>
        members.Authority is { IsOutnumbered: true, MayProceed: false } && Authority.AmongRunning(members).IsOutnumbered;

    /// <summary>At most one side leads.</summary>
    static bool Leads(this IMemberList members) => !members.Authority.IsNewAndAlone && (members.Authority.Leads || members.IsOnlySide());

    /// <summary>All other nodes have shut down. Without voters nothing breaks a tie, so a process that has exited counts as such.</summary>
    static bool IsOnlySide(this IMemberList members)
    {
        var hasVoters = members.Roster is { Exists: true };
        return !members.ReachesNobody && members.Missing().All(member => member.IsGuest || (!hasVoters && members.HasExited(member)));
    }
}
