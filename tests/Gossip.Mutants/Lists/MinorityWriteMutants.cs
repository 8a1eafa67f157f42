namespace Gossip.Mutants.Lists;

/// <summary>Writes to objects in a partition.</summary>
internal static class MinorityWriteMutants
{
    const string Property = "RandomCutWriteTests", Examples = "MinorityWriteTests";

    public static readonly Mutant[] List =
    [
        new("a minority's writes raise generations", "Requests/WriteGuard.Ranked", "WriteRank.Yielding", "WriteRank.Usual", Property),
        new("a write trusts the member list", "Requests/WriteQuorum.SideOf",
            "count(member => poll.Present.Contains(member.Id))", "count(_ => true)", Property),
        new("a conditional write needs no confirmation", "Requests/WriteGuard.Respond", "!needsConfirmation", "needsConfirmation || true",
            Property),
        new("the majority does not leap over unheard writes", "Tables/WriteRank.StepOf", "Missing == 0", "Missing >= 0", Property),
        new("a minority deletes", "Requests/WriteGuard.Check", "isSurviving && authority.MayDecide", "true", Property),
        new("a minority's object takes the name", "Requests/RequestHandler.Create",
            "guard?.CreatesProvisionally(busy[create.Name].Locks) == true", "false", Property),
        new("silent homes have no substitutes", "Requests/WriteOrder.LockSubstitutes", "next is null", "next is null || calls.Count > 0",
            Property),
        new("a minority cannot overwrite a stamp from the future", "Replication/LocalWrites.Mint", "step == 0", "step == 99", Examples),
    ];
}
