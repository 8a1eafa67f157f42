namespace Gossip.Node.Transport.Nat;

/// <summary>
/// Tells a firewall from an outage. When an outage ends, a call back can outrun the plain connection once. Behind a firewall it does so
/// again later. Times are monotonic milliseconds. Not thread-safe.
/// </summary>
sealed class FirewallEvidence
{
    /// <summary>Longer than a dial takes, so that dials of one outage count as one.</summary>
    const long MinSpanMs = 3_000;

    const long ForgetAfterMs = 600_000;

    long? firstAt;

    public bool IsConclusive { get; private set; }

    /// <summary>A call back was needed although the address was right.</summary>
    public void Add(long now)
    {
        if (firstAt is null || now - firstAt >= ForgetAfterMs) firstAt = now;
        IsConclusive |= now - firstAt >= MinSpanMs;
    }
}
