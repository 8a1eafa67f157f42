using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>
/// Asks the host app's rules about pods, and caches their answers. A request starts the calls that it lacks, and a later one finds the
/// answers, so a pod costs one call however many rounds its auction takes.
/// </summary>
sealed class Ratings(SchedulingRules rules, OwnRoom room, OpenPods open)
{
    readonly Dictionary<PodId, Rating> ratings = [];

    /// <summary>By the name of the bid rules. Pods that only filters and scores judge are under the empty name.</summary>
    readonly Dictionary<string, RuleCalls> calls = new(StringComparer.Ordinal);

    ulong lastNumber;

    public bool Apply(Slot slot) => rules.JudgesEveryPod || rules.BidRulesOf(slot) is not null;

    /// <summary>Otherwise one answer serves all pods of the template.</summary>
    public bool IsByKey(Slot slot) => slot.Instance is not null && rules.BidRulesOf(slot) is not null;

    /// <summary>The host app's answer for a pod. Null if it is still to come, and then the request waits for it.</summary>
    /// <param name="auctionBegan">When the auctioneer first waited for ratings of the pod, or else when the request came.</param>
    public HostAnswer? Find(Slot slot, in NodeFacts facts, OpenBid bid, Instant auctionBegan, Turn turn)
    {
        var name = rules.BidRulesOf(slot);
        var ofRules = CallsOf(name);
        var key = IsByKey(slot) ? slot.Id : slot.Id with { Key = default };
        var rating = CollectionsMarshal.GetValueRefOrAddDefault(ratings, key, out _) ??= new Rating(ofRules);
        if (rating.IsFresh(auctionBegan, room)) return rating.Answer;

        // No auction waits for a call that will probably time out.
        var failure = rating.Answer is { IsTimeout: true } ? rating.Answer : ofRules.Failure(turn.Monotonic);
        if (rating.Question is null)
        {
            // The next placement here would outdate the answers for all other pods.
            if (failure is null && ofRules.ReadUsage && bid.Questions > 0) return null;
            if (ofRules.IsIdle || ofRules.Failure(turn.Monotonic) is null) Ask(rating, slot, facts, name, turn);
        }
        if (failure is not null) return failure;
        if (rating.Waiters.Contains(bid)) return null;
        rating.Waiters.Add(bid);
        bid.Questions++;
        return null;
    }

    /// <summary>Asks what the host app would say with other free capacity. No bid may rest on that, so the caller keeps it.</summary>
    /// <param name="earlier">Its answer holds until the next one has come.</param>
    public Rating Preview(Slot slot, in NodeFacts facts, Rating? earlier, Turn turn)
    {
        var name = rules.BidRulesOf(slot);
        var rating = earlier ?? new Rating(CallsOf(name));
        if (rating.Question is not null) return rating;
        if (rating.Calls.Failure(turn.Monotonic) is { } failure) rating.End(failure, turn.Monotonic);
        else Ask(rating, slot, facts, name, turn);
        return rating;
    }

    /// <summary>Stores an answer, and returns the requests that now wait for no other.</summary>
    public List<OpenBid> Take(HostAnswer answer, Turn turn)
    {
        List<OpenBid> done = [];
        foreach (var ofRules in calls.Values)
        {
            if (ofRules.Take(answer, turn.Monotonic) is not { } rating) continue;
            Release(rating, done);
            if (ofRules.Failure(turn.Monotonic) is not null)
            {
                foreach (var other in ofRules.UnderWay) Release(other, done);
                ofRules.DropQueued();
            }
            ofRules.StartQueued(turn);
        }
        return done;
    }

    /// <summary>Forgets the answers for pods that wait no more.</summary>
    public void Sweep(Instant now)
    {
        foreach (var (key, rating) in ratings)
        {
            var isUnused = rating.Question is null && open.Find(rating.Pod) is null;
            if (isUnused && now - rating.AnsweredAt >= Rating.MaxAge) ratings.Remove(key);
        }
    }

    RuleCalls CallsOf(string? name) => CollectionsMarshal.GetValueRefOrAddDefault(calls, name ?? "", out _) ??= new RuleCalls();

    void Ask(Rating rating, Slot slot, in NodeFacts facts, string? name, Turn turn)
    {
        var copy = facts with { Taken = facts.Taken is null ? null : [.. facts.Taken], Around = default, Typical = null };
        lastNumber++;
        rating.Begin(new HostQuestion(lastNumber, slot.Id, slot.Template, copy) { BidRules = name, Instance = slot.Instance }, room);
        rating.Calls.Add(rating, turn);
    }

    static void Release(Rating rating, List<OpenBid> done)
    {
        foreach (var bid in rating.Waiters)
        {
            bid.Questions--;
            if (bid.Questions == 0) done.Add(bid);
        }
        rating.Waiters.Clear();
    }
}
