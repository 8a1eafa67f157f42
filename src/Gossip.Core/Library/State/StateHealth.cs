using Gossip.Core.Groups;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.State;

/// <summary>Finds the state that is lost, does not respond, or has only one copy.</summary>
static class StateHealth
{
    public const string Lost = "StateLost", Unavailable = "StateUnavailable", SingleCopy = "StateSingleCopy", NearLimit = "StateNearLimit";

    /// <summary>Longer than the replacement of a copy.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(10);

    public static void Check(StateOwner[] owners, GroupAuction auction, Instant now, List<HealthProblem> problems)
    {
        Report(Lost, owner => owner.IsLost || IsMissingPartition(owner), owner => $"is {(owner.IsLost ? "lost" : "missing")}: {owner.Why}");
        Report(Unavailable, IsWaiting, owner => $"does not respond: {owner.Why}");
        Report(SingleCopy, owner => owner.IsSingleCopy && auction.MissesHosts, _ => "has only one copy. Start a second host");

        bool IsWaiting(StateOwner owner) => !owner.IsLost && !IsMissingPartition(owner) && now - owner.WaitsSince >= MaxWait;

        static bool IsMissingPartition(StateOwner owner) => owner.IsMissing && !owner.IsLost && Partitions.IsPartition(owner.Group);

        void Report(string type, Predicate<StateOwner> isAffected, Func<StateOwner, string> what)
        {
            if (Array.FindAll(owners, owner => owner.Stage != OwnerStage.Closed && isAffected(owner)) is [var first, .. var others])
                problems.Add(new HealthProblem(type, $"{Describe(first.Group, others.Length + 1)} {what(first)}"));
        }
    }

    public static string Describe(string first, int count) =>
        $"the state of {(Partitions.IsPartition(first) ? Partitions.Describe(first) : first)}{(count > 1 ? $" and {count - 1} more" : "")}";
}
