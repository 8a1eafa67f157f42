using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>
/// Finds out that this node's network is too slow to work with. Others keep declaring such a node dead, and it keeps refuting that, so
/// work that followed its state would stand still half of the time. One late peer may be at fault itself, so it takes two.
/// </summary>
sealed class LateResponses(LocalHealth health)
{
    const int MaxProbes = 128;

    /// <summary>Twice the longest round trip that timeouts adapt to.</summary>
    static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(4);

    /// <summary>Without any response for so long, the node is cut off or alone, and not slow.</summary>
    static readonly TimeSpan Memory = TimeSpan.FromMinutes(2);

    readonly Instant[] sentAt = new Instant[MaxProbes];
    ulong lastSeq;
    Instant slowUntil;

    /// <summary>The first late ack since the last timely response.</summary>
    (NodeId Peer, Instant At)? firstLate;

    public bool IsSlow(Instant now) => now < slowUntil;

    public void OnProbe(ulong seq, Instant now)
    {
        lastSeq = seq;
        sentAt[seq % MaxProbes] = now;
    }

    /// <summary>A late nack shows nothing, because a relay waits long for an overloaded target.</summary>
    public void OnNack(ulong seq, Instant now)
    {
        if (SentAt(seq) is { } sent && now - sent < LateAfter) Clear();
    }

    public void OnAck(ulong seq, NodeId peer, Instant now)
    {
        if (SentAt(seq) is not { } sent) return;
        if (now - sent < LateAfter) Clear();
        if (health.HasStalledSince(sent) || now - sent < LateAfter + (2 * health.LagWith(peer))) return;
        var first = firstLate ??= (peer, now);

        // After a pause of the peers, or an outage, old acks arrive in one burst.
        var isLasting = sent > first.At && peer != first.Peer;
        if (isLasting || IsSlow(now)) slowUntil = now + Memory;
    }

    Instant? SentAt(ulong seq) => seq > 0 && seq <= lastSeq && lastSeq - seq < MaxProbes ? sentAt[seq % MaxProbes] : null;

    void Clear()
    {
        slowUntil = default;
        firstLate = null;
    }
}
