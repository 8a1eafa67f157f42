namespace Gossip.Mutants.Lists;

/// <summary>The roster: two sides have a majority, or the survivors never get one.</summary>
internal static class RosterMutants
{
    const string Tests = "RosterTests";

    public static readonly Mutant[] List =
    [
        new("roster: a minority changes it", "Nodes/RosterController.HasQuorum", "count.HasMajority", "true", Tests),
        new("roster: the voters break no tie", "Nodes/RosterController.HasQuorum", "!count.IsOutnumbered", "false", Tests),
        new("roster: an unstored version is sent", "Nodes/RosterController.OnSettled", "!store.IsDurable", "false", Tests),
        new("roster: an older version is committed", "Membership/Roster.Merge", "committed.IsAfter(Committed)", "true", Tests),
        new("roster: a lost node is never dropped", "Nodes/RosterPlan.Next",
            "members.Find(node) is { IsLive: true }", "members.Find(node) is not null", Tests),
    ];
}
