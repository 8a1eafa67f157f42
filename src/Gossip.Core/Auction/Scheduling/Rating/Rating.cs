using Gossip.Core.Primitives;

namespace Gossip.Core.Scheduling;

/// <summary>What this node's host app last said of a pod, or of the pods of one template, and the call that is under way.</summary>
sealed class Rating(RuleCalls calls)
{
    /// <summary>An answer serves the auctions that begin within this time.</summary>
    public static readonly TimeSpan MaxAge = TimeSpan.FromSeconds(1);

    /// <summary>A decline holds for half as long as the host has been declining, up to this time.</summary>
    static readonly TimeSpan MaxAgeOfDecline = TimeSpan.FromSeconds(10);

    Instant? declinesSince;
    (long Admitted, long Frees) usageAtCall, usageOfAnswer;

    public RuleCalls Calls => calls;

    /// <summary>The pod that was last asked about.</summary>
    public PodId Pod { get; private set; }

    /// <summary>Null unless a call is queued or running.</summary>
    public HostQuestion? Question { get; private set; }

    public HostAnswer? Answer { get; private set; }

    public Instant AnsweredAt { get; private set; }

    /// <summary>The requests that wait for <see cref="Question"/>.</summary>
    public List<OpenBid> Waiters { get; } = [];

    public void Begin(HostQuestion question, OwnRoom room)
    {
        Question = question;
        Pod = question.Id;
        usageAtCall = (room.Books.Admitted, room.Frees);
    }

    public void Abandon() => Question = null;

    public void End(HostAnswer answer, Instant now)
    {
        Question = null;
        Answer = answer;
        AnsweredAt = now;
        usageOfAnswer = usageAtCall;
        declinesSince = answer.Refusal is null ? null : declinesSince ?? now;
    }

    /// <param name="auctionBegan">An answer lasts for a whole auction, or hosts of different speed might never have one together.</param>
    public bool IsFresh(Instant auctionBegan, OwnRoom room)
    {
        if (Answer is null) return false;
        if (Answer.ReadsUsage && HasUsageChanged(auctionBegan, room)) return false;
        var maxAge = (AnsweredAt - declinesSince) / 2 ?? TimeSpan.Zero;
        return auctionBegan - AnsweredAt < TimeSpan.FromTicks(Math.Clamp(maxAge.Ticks, MaxAge.Ticks, MaxAgeOfDecline.Ticks));
    }

    /// <summary>A new pod may turn an offer into a decline, and a pod that ends may do the reverse.</summary>
    bool HasUsageChanged(Instant auctionBegan, OwnRoom room) => Answer!.Refusal is null
        ? usageOfAnswer.Admitted != room.Books.Admitted
        : usageOfAnswer.Frees != room.Frees && AnsweredAt < auctionBegan;
}
