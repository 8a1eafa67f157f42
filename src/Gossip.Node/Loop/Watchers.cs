using System.Threading.Channels;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Node.Loop;

/// <summary>One who waits for a view later than the one known.</summary>
sealed class Watcher(ulong after, CancellationToken cancel)
{
    public ulong After => after;
    public ViewScope Scope { get; init; }
    public bool GaveUp => cancel.IsCancellationRequested;
    public TaskCompletionSource<ClusterView> Seen { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
}

/// <summary>
/// Shows newer views to those who wait for them. A view costs as much as the cluster is large, so it is built only
/// while somebody waits. A change is shown at once, unless changes keep coming: then one view is built every <see cref="Pause"/>.
/// </summary>
sealed class Watchers
{
    /// <summary>Twenty pictures a second are enough for eyes and for controllers.</summary>
    public static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(50);

    /// <summary>After a quiet time, this many views follow the first without a pause.</summary>
    public const int Burst = 4;

    readonly List<Watcher> waiting = [];
    Instant notBefore;
    Instant paidUntil; // each new view adds a pause; looks wait only for what exceeds the burst
    ulong shown;
    bool isStale = true;

    /// <summary>When to look next, or null when nobody waits or nothing happened.</summary>
    public Instant? Due => waiting.Count > 0 && isStale ? notBefore : null;

    public void Add(Watcher watcher)
    {
        waiting.Add(watcher);
        isStale = true; // for the newcomer the last picture may be new
    }

    /// <summary>Something happened.</summary>
    public void Touch() => isStale = true;

    /// <param name="look">Costs next to nothing if nothing has changed.</param>
    public void Show(Func<Now, ClusterView> look, Now now)
    {
        if (Due is not { } due || now.Monotonic < due) return;
        isStale = false;
        var view = look(now);
        if (view.Version != shown)
        {
            shown = view.Version;
            paidUntil = (paidUntil < now.Monotonic ? now.Monotonic : paidUntil) + Pause;
            if (paidUntil - now.Monotonic - Burst * Pause is { Ticks: > 0 } excess) notBefore = now.Monotonic + excess;
        }
        for (var i = waiting.Count - 1; i >= 0; i--)
            if (waiting[i].GaveUp || (view.Version > waiting[i].After && waiting[i].Seen.TrySetResult(view)))
                waiting.RemoveAt(i);
    }

    public void End()
    {
        foreach (var watcher in waiting) watcher.Seen.TrySetException(new ChannelClosedException());
        waiting.Clear();
    }

    public static Instant? Sooner(Instant? a, Instant? b) => a is { } first && b is { } second ? (first < second ? first : second) : a ?? b;
}
