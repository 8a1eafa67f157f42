using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>The questions to the host app's own filters and scores that have no answer yet.</summary>
sealed class HostRules
{
    /// <summary>What an edge can answer within an auction's window, with a millisecond each.</summary>
    const int WaitingMost = 64;

    readonly Dictionary<ulong, (OpenBid Bid, int Lot)> waiting = [];
    ulong questions;

    /// <summary>Has the host app asked, unless too many questions wait already.</summary>
    public void TryAsk(OpenBid bid, int lot, PodTemplate template, in NodeFacts facts, Turn turn)
    {
        if (waiting.Count >= WaitingMost) return;
        waiting.Add(++questions, (bid, lot));
        bid.Questions++;
        var copy = facts with { Taken = facts.Taken is null ? null : [.. facts.Taken], Around = default, Typical = null };
        turn.AskHost(new HostQuestion(questions, template, copy));
    }

    /// <summary>Stores an answer with the bid that waits for it, and returns that bid.</summary>
    public OpenBid? Take(HostAnswer answer)
    {
        if (!waiting.Remove(answer.Number, out var asked)) return null;
        asked.Bid.HostAnswers[asked.Lot] = answer;
        asked.Bid.Questions--;
        return asked.Bid;
    }
}
