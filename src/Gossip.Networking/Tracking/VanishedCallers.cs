namespace Gossip.Networking.Tracking;

/// <summary>
/// Finds the connections whose callers have gone without closing them, which the kernel tracks for five days. Silence proves nothing,
/// since a pool's connections are silent too, so each is probed. Nothing is cut: a caller that responds again counts again. Thread-safe.
/// </summary>
/// <param name="probe">See <see cref="KeepAliveProbe.FindSilentAsync"/>.</param>
sealed class VanishedCallers(Func<TrackedConnection[], Task<TrackedConnection[]>> probe, TimeProvider time)
{
    /// <summary>A caller is given up after a minute of misses: about 60 s + 4 x 15 s after it has gone.</summary>
    const int MaxMisses = 5;

    static readonly TimeSpan Interval = TimeSpan.FromMinutes(1), RetryInterval = TimeSpan.FromSeconds(15);

    readonly Lock gate = new();
    Dictionary<(uint, Flow), Watched> watched = [];
    Task probing = Task.CompletedTask;

    sealed class Watched
    {
        public long ProbedAt { get; set; }
        public int Misses { get; set; }
    }

    public bool Contains(TrackedConnection connection)
    {
        lock (gate) return watched.GetValueOrDefault(KeyOf(connection)) is { Misses: >= MaxMisses };
    }

    /// <summary>Forgets all other connections, and begins to probe those that are due.</summary>
    public void Watch(IReadOnlyList<TrackedConnection> open)
    {
        lock (gate)
        {
            watched = open.Select(KeyOf).Distinct()
                .ToDictionary(key => key, key => watched.GetValueOrDefault(key) ?? new Watched { ProbedAt = time.GetTimestamp() });
            if (probing.IsCompleted && open.Where(IsDue).DistinctBy(KeyOf).ToArray() is [_, ..] due) probing = ProbeAsync(due);
        }
    }

    static (uint, Flow) KeyOf(TrackedConnection connection) => (connection.Id, connection.Original);

    bool IsDue(TrackedConnection connection)
    {
        var state = watched[KeyOf(connection)];
        return time.GetElapsedTime(state.ProbedAt) >= (state.Misses is > 0 and < MaxMisses ? RetryInterval : Interval);
    }

    async Task ProbeAsync(TrackedConnection[] due)
    {
        var startedAt = time.GetTimestamp();
        var silent = (await probe(due).ConfigureAwait(false)).ToHashSet();
        lock (gate)
            foreach (var connection in due)
            {
                if (!watched.TryGetValue(KeyOf(connection), out var state)) continue;
                state.ProbedAt = startedAt;
                state.Misses = silent.Contains(connection) ? state.Misses + 1 : 0;
            }
    }
}
