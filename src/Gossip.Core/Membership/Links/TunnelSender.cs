using Gossip.Core.Wire;

namespace Gossip.Core.Links;

/// <summary>Carries frames to one peer in small datagrams, in order: a sliding window with selective repeat.</summary>
sealed class TunnelSender(TunnelId id)
{
    /// <summary>26 kB for each round trip, in few enough datagrams to fit a socket's default buffer.</summary>
    public const int Window = 64;

    /// <summary>Eight of the largest frames. More are dropped, as by a stream that does not keep up.</summary>
    const int MaxQueued = 8 * Limits.FramePayload / Fragment.MaxBytes;

    readonly Queue<Fragment> unsent = [];
    readonly List<Fragment> inFlight = [];
    ulong count;

    /// <summary>The first fragment that was not sent yet when the timer was set.</summary>
    ulong timedBefore;

    public TunnelId Id => id;
    public bool IsTimerSet { get; private set; }

    /// <summary>Timeouts since the last acknowledgement.</summary>
    public int Timeouts { get; private set; }

    public void Add(byte[] frame)
    {
        if (unsent.Count > MaxQueued) return;
        for (var start = 0; start < frame.Length; start += Fragment.MaxBytes)
        {
            var end = Math.Min(frame.Length, start + Fragment.MaxBytes);
            unsent.Enqueue(new Fragment(id, count++, 0, start == 0, end == frame.Length, frame.AsMemory(start..end)));
        }
    }

    /// <summary>The next fragment to send, if the window has room.</summary>
    public Fragment? Next()
    {
        if (!unsent.TryPeek(out var next) || (inFlight.Count > 0 && next.Number >= inFlight[0].Number + Window)) return null;
        inFlight.Add(unsent.Dequeue());
        return next with { Oldest = inFlight[0].Number };
    }

    public void OnAck(FragmentAck ack)
    {
        if (ack.Tunnel == id && inFlight.RemoveAll(sent => sent.Number == ack.Number || sent.Number < ack.Next) > 0) Timeouts = 0;
    }

    /// <summary>True if the caller must set the timer now.</summary>
    public bool TrySetTimer()
    {
        if (IsTimerSet || inFlight.Count == 0) return false;
        timedBefore = inFlight[^1].Number + 1;
        return IsTimerSet = true;
    }

    /// <summary>The fragments to repeat: only a few, because the link may be congested.</summary>
    public Fragment[] OnTimeout()
    {
        IsTimerSet = false;
        Timeouts++;
        var overdue = inFlight.Where(sent => sent.Number < timedBefore).Take(Window / 4);
        return [.. overdue.Select(sent => sent with { Oldest = inFlight[0].Number })];
    }
}
