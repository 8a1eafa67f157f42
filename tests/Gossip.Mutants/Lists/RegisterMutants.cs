namespace Gossip.Mutants.Lists;

/// <summary>Registers of the voters: promises, majorities, and what a new list takes over.</summary>
internal static class RegisterMutants
{
    public static readonly Mutant[] List =
    [
        new("a voter forgets its promise", "Registers/Acceptor.OnMessage",
            "var promised = before with { Promised = Ballot.Max(ask.Ballot, ask.Ballot with { Round = ask.Next }) };",
            "var promised = before;"),
        new("a voter takes whatever comes", "Registers/Acceptor.OnMessage", "!(ask.Ballot < before.Promised)", "true"),
        new("a voter answers before it is durable", "Registers/Acceptor.OnMessage",
            "book.WhenDurable(turn, later => outbox.Send(from, reply, later));", "outbox.Send(from, reply, turn);"),
        new("a majority is one less", "Registers/Proposer.Needed", "asked.List!.Majority", "Math.Max(1, asked.List!.Majority - 1)"),
        new("a read believes whoever has the latest", "Registers/Proposer.GoOn",
            "asked.Answers.Values.All(answer => answer.Accepted == first)", "true"),
        new("a writer takes any state for the latest", "Registers/Proposer.Latest", "latest.Accepted < answer.Accepted", "false"),
        new("a writer that cannot know says that it lost", "Registers/Proposer.Propose",
            "asked.Proposed != 0 && (latest.Version > asked.Proposed || latest.Version == asked.Proposed && latest.Change == 0)", "false"),
        new("an old version may write", "Registers/StrongWrites.Decide", "replace.IfVersion != now.Version", "false"),
        new("a register is forgotten by most", "Registers/Proposer.Needed", "asked.What is CollectRegister", "false"),
        new("a new voter takes nothing over", "Registers/Takeover.Suffices",
            "whole == list.Names.Length", "whole > 0", "TakeoverTests"),
        new("a voter without its disk believes itself", "Registers/RegisterBook.Enter",
            "terms.Row != list.Row && !isNew", "false", "TakeoverTests"),
        new("copies are not mended", "Registers/RegisterKeeper.Differs",
            "return state.IsEmpty ? copies.Length > 0 : copies is not [var only] || only.Count != state.Version;", "return false;",
            "TakeoverTests"),
    ];
}
