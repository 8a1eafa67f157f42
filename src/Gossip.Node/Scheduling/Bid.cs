namespace Gossip;

/// <summary>What a rule says of running a pod on its host: a number, of which the highest wins, or a reason to decline.</summary>
public readonly struct Bid
{
    Bid(int score, string? declineReason)
    {
        Score = score;
        DeclineReason = declineReason;
    }

    /// <summary>Higher is better. A host without rules bids 0.</summary>
    public int Score { get; }

    /// <summary>Why the host does not take the pod; null if it does.</summary>
    public string? DeclineReason { get; }

    /// <summary>The host does not take the pod now. It is asked again while the pod waits.</summary>
    /// <param name="reason">Shown as why the pod waits.</param>
    public static Bid Decline(string reason)
    {
        ArgumentException.ThrowIfNullOrEmpty(reason);
        return new Bid(0, reason);
    }

    /// <summary>The host takes the pod, with this score.</summary>
    public static implicit operator Bid(int score) => new(score, null);
}
