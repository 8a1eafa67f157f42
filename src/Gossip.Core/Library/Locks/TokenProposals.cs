using Gossip.Core.Turns;

namespace Gossip.Core.Locks;

/// <summary>Chooses the fencing tokens that this node proposes to the voters.</summary>
sealed class TokenProposals(FencingEpochs epochs)
{
    readonly List<LockLine> awaitingEpoch = [];
    long highest;

    public void Observe(long token) => highest = Math.Max(highest, token);

    /// <summary>Null if the epoch is used up. A node that knows no token proposes 0, which the voters reject with theirs.</summary>
    public long? Next(LockLine line)
    {
        SkipTokens(line);
        if (FencingEpochs.EndsEpoch(highest)) return null;
        return highest == 0 ? 0 : ++highest;
    }

    /// <param name="retry">Called for each lock that waited, once there is a new epoch.</param>
    public void AwaitEpoch(LockLine line, Action<LockLine, Turn> retry, Turn turn)
    {
        if (awaitingEpoch.Contains(line)) return;
        awaitingEpoch.Add(line);
        if (awaitingEpoch.Count > 1) return;
        epochs.Advance(highest, turn, (start, later) =>
        {
            LockLine[] waiting = [.. awaitingEpoch];
            awaitingEpoch.Clear();
            if (start is null) return;
            Observe(start.Value);
            foreach (var one in waiting.Where(one => one.Attempt is null)) retry(one, later);
        });
    }

    /// <summary>Nodes near the voters use up tokens while a far node's request is on its way, so that node has to aim ahead.</summary>
    void SkipTokens(LockLine line)
    {
        var count = line.StaleTokens < 2 || highest == 0 ? 0 : 1 << Math.Min(2 * line.StaleTokens, 10);
        while (count-- > 0 && !FencingEpochs.EndsEpoch(highest)) highest++;
    }
}
