using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Watching;

/// <summary>
/// The history of each kind, and what keeps those up to date that somebody watches: one task for all watchers. The node only hands out its
/// view; rendering and comparing are done here. Thread-safe.
/// </summary>
sealed class Histories(ClusterAccess node)
{
    /// <summary>In a burst, each watch keeps a thread of the pool busy, and each step of a write would wait for one.</summary>
    const int MinThreadsWithWatches = 16;

    static readonly TimeSpan AgainAfter = TimeSpan.FromSeconds(1);

    static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(15);

    readonly Dictionary<string, KindHistory> all = new(StringComparer.Ordinal); // by where the kind is served
    readonly Dictionary<string, HistoryEnd> dropped = new(StringComparer.Ordinal);

    readonly Lock gate = new();
    int watchers;
    bool isRunning, isSweeping;

    /// <summary>A client that has taken nothing for so long is gone, or never reads: it is cut off.</summary>
    public TimeSpan ReadWithin { get; set; } = TimeSpan.FromSeconds(30);

    /// <summary>A kind that is defined anew begins a new history: what is shown of it may be another.</summary>
    public KindHistory Of(ServedKind kind)
    {
        var place = $"{kind.Root}/{kind.Plural}";
        lock (gate)
        {
            if (!all.TryGetValue(place, out var history) || history.Kind != kind)
            {
                history?.Retire();
                all[place] = history = new KindHistory(kind, node.Self, dropped.Remove(place, out var end) ? end : null);
            }
            history.MarkRead();
            if (!isSweeping) _ = Task.Run(KeepSweepingAsync);
            isSweeping = true;
            return history;
        }
    }

    /// <summary>The history is kept up to date until <see cref="Leave"/>.</summary>
    public void Join(KindHistory history)
    {
        lock (gate)
        {
            history.Watchers++;
            watchers++;
            if (isRunning) return;
            isRunning = true;
            ThreadPool.GetMinThreads(out var workers, out var completionPorts);
            if (workers < MinThreadsWithWatches) ThreadPool.SetMinThreads(MinThreadsWithWatches, completionPorts);
            _ = Task.Run(FollowAsync);
        }
    }

    public void Leave(KindHistory history)
    {
        lock (gate)
        {
            history.MarkRead();
            history.WasWatched = true;
            history.Watchers--;
            watchers--;
        }
    }

    async Task FollowAsync()
    {
        ClusterIndex? seen = null;
        while (true)
        {
            lock (gate)
            {
                if (watchers == 0)
                {
                    isRunning = false;
                    return;
                }
            }
            try
            {
                var cluster = seen = await node.ChangedAsync(seen);
                foreach (var history in Watched())
                {
                    history.Advance(cluster);
                    if (history.Kind.Schema is not null && !node.KindsOf(cluster).All.Contains(history.Kind)) history.Retire();
                }
            }
            catch (Exception fault) when (fault is not OutOfMemoryException)
            {
                // The node starts or stops. Watchers learn it from their connections; until then there may be a node again.
                seen = null;
                await Task.Delay(AgainAfter);
            }
        }
    }

    /// <summary>Drops the histories that nobody needs. Returns whether any is left.</summary>
    internal async Task<bool> SweepAsync()
    {
        List<(KindHistory History, bool IsIdle)> outdated = [];
        lock (gate)
        {
            foreach (var (place, history) in all)
            {
                var isIdle = history.Sweep();
                if (isIdle && !history.IsIrreplaceable)
                {
                    all.Remove(place);
                    dropped[place] = history.Ending;
                }
                else if (isIdle || history is { WasWatched: true, Watchers: 0 }) outdated.Add((history, isIdle));
            }
            isSweeping = all.Count > 0;
            if (!isSweeping)
            {
                node.ReleaseView();
                return false;
            }
        }
        // An idle history gets another minute to see its terminating objects go. The others keep up for a watch that resumes.
        foreach (var (history, isIdle) in outdated) history.Advance(await node.LookAsync(CancellationToken.None), keepsAlive: isIdle);
        return true;
    }

    /// <summary>Until no history is left or the node does not respond. The next request starts it again.</summary>
    async Task KeepSweepingAsync()
    {
        try
        {
            do await Task.Delay(SweepEvery);
            while (await SweepAsync());
        }
        catch (Exception error) when (error is not OutOfMemoryException)
        {
            lock (gate) isSweeping = false;
        }
    }

    KindHistory[] Watched()
    {
        lock (gate) return [.. all.Values.Where(history => history.Watchers > 0)];
    }
}
