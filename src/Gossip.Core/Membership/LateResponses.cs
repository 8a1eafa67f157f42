using Gossip.Core.Primitives;

namespace Gossip.Core.Membership;

/// <summary>
/// Finds out that this node's network is too slow to work with. Others keep declaring such a node dead, and it keeps refuting that, so
/// work that followed its state would stand still half of the time. One late peer may be at fault itself, so it takes two.
/// </summary>
sealed class LateResponses(LocalHealth health)
{
    /// <summary>Twice the longest round trip that timeouts adapt to.</summary>
    static readonly TimeSpan LateAfter = TimeSpan.FromSeconds(4);

    /// <summary>Without any response for so long, the node is cut off or alone, and not slow.</summary>
    static readonly TimeSpan Memory = TimeSpan.FromMinutes(2);

    readonly List<(ulong Seq, Instant At)> probes = [];
    Instant timelyAt, slowUntil;
    NodeId latePeer;

    public bool IsSlow(Instant now) => now < slowUntil;

    public void OnProbe(ulong seq, Instant now)
    {
        while (probes.Count > 0 && now - probes[0].At > Memory) probes.RemoveAt(0);
        probes.Add((seq, now));
    }

    /// <summary>An ack or a nack of that peer.</summary>
    public void OnResponse(ulong seq, NodeId peer, Instant now)
    {
        if (probes.Count == 0 || seq < probes[0].Seq || seq > probes[^1].Seq) return;
        var sent = probes[(int)(seq - probes[0].Seq)].At; // Probes are numbered without gaps.
        if (now - sent < LateAfter)
        {
            timelyAt = now;
            slowUntil = default;
            latePeer = NodeId.None;
            return;
        }
        var isExplained = health.HasStalledSince(sent) || now - sent < LateAfter + (2 * health.LagWith(peer));
        if (isExplained || timelyAt > sent) return;
        if (latePeer == NodeId.None) latePeer = peer;
        if (peer != latePeer || IsSlow(now)) slowUntil = now + Memory;
    }
}
