using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// The calls of one set of rules. It limits how many run at once, and is a circuit breaker: while the rules keep timing out, the node
/// declines at once, and tries one call at a time that no auction waits for.
/// </summary>
sealed class RuleCalls
{
    public const int MaxRunning = 128;

    /// <summary>One timeout may be the fault of one pod's argument.</summary>
    const int TimeoutsToOpen = 2;

    /// <summary>After so long without a call that timed out, auctions wait for the rules again.</summary>
    static readonly TimeSpan OpenTime = TimeSpan.FromSeconds(30);

    readonly Queue<Rating> queued = [];

    /// <summary>By the question's number, each with the count of <see cref="responses"/> at its start.</summary>
    readonly Dictionary<ulong, (Rating Rating, long Responses)> running = [];

    long responses;
    int timeouts;
    Instant timedOutAt;
    HostAnswer? lastTimeout;

    public bool IsIdle => running.Count == 0;

    /// <inheritdoc cref="HostAnswer.ReadsUsage"/>
    public bool ReadUsage { get; private set; }

    /// <summary>Those with a call that is queued or running.</summary>
    public IEnumerable<Rating> UnderWay => running.Values.Select(call => call.Rating).Concat(queued);

    /// <summary>The answer for every pod while the breaker is open; null while it is closed.</summary>
    public HostAnswer? Failure(Instant now) => timeouts >= TimeoutsToOpen && now - timedOutAt < OpenTime ? lastTimeout : null;

    public void Add(Rating rating, Turn turn)
    {
        queued.Enqueue(rating);
        StartQueued(turn);
    }

    /// <returns>The rating that the answer is for; null if that is not one of these.</returns>
    public Rating? Take(HostAnswer answer, Instant now)
    {
        if (!running.Remove(answer.Number, out var call)) return null;
        if (answer.IsTimeout)
        {
            var isRepeated = call.Rating.Answer is { IsTimeout: true };
            if (!isRepeated && call.Responses == responses) timeouts++;
            timedOutAt = now;
            lastTimeout = answer;
        }
        else
        {
            responses++;
            timeouts = 0;
            ReadUsage = answer.ReadsUsage;
        }
        call.Rating.End(answer, now);
        return call.Rating;
    }

    public void StartQueued(Turn turn)
    {
        while (running.Count < MaxRunning && queued.TryDequeue(out var rating))
        {
            running.Add(rating.Question!.Number, (rating, responses));
            turn.AskHost(rating.Question);
        }
    }

    public void DropQueued()
    {
        while (queued.TryDequeue(out var rating)) rating.Abandon();
    }
}
