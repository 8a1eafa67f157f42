namespace Gossip.Cli.Chaos;

/// <summary>
/// Checks what the hosts' code did against the library's promises. Each host's events arrive in order, those of two hosts in any.
/// Thread-safe. Times are in milliseconds.
/// </summary>
sealed class ChaosHistory
{
    public const int LateAfter = 2000;

    /// <summary>How far cluster time may be ahead.</summary>
    const int Tolerance = 1000;

    readonly Lock gate = new();
    readonly Dictionary<(ChaosEventKind Kind, string Key), List<ChaosHold>> holds = [];
    readonly ChaosTimeline timeline = new();
    readonly List<ChaosEvent> ticks = [], accepted = [], done = [], keyed = [];

    public ChaosHistory()
    {
        holds[(ChaosEventKind.Lock, ChaosApp.Lock)] = [];
        holds[(ChaosEventKind.Lock, ChaosApp.Singleton)] = [];
        for (var shard = 0; shard < ChaosApp.Shards; shard++)
        {
            holds[(ChaosEventKind.ExclusiveShard, $"{shard}")] = [];
            holds[(ChaosEventKind.Shard, $"{shard}")] = [];
        }
    }

    public void Add(ChaosEvent one)
    {
        lock (gate)
        {
            if (one.Kind == ChaosEventKind.Tick) ticks.Add(one);
            else if (one.Kind == ChaosEventKind.Accepted) accepted.Add(one);
            else if (one.Kind == ChaosEventKind.Done) done.Add(one);
            else if (one.Kind == ChaosEventKind.Keyed) keyed.Add(one);
            else if (one.Kind == ChaosEventKind.Resumed) timeline.AddPause(one.Host, one.Value, one.At);
            else if (one.Kind == ChaosEventKind.Slow) timeline.Add(one.At, one.Host, $"no response for {one.At - one.Value} ms");
            else AddHold(one);
        }
    }

    /// <summary>Keeps a host's log entry, or without a host, the start or end of a fault.</summary>
    public void Log(long at, string? host, string text)
    {
        lock (gate) timeline.Add(at, host, text);
    }

    /// <summary>What has made no progress since a time, or does not run on exactly one host now.</summary>
    public List<string> Stalled(long since, long now)
    {
        lock (gate)
        {
            List<string> stalled = [];
            foreach (var ((kind, key), all) in holds)
            {
                var hosts = all.Where(hold => hold.Until >= Math.Max(since, now - LateAfter)).DistinctBy(hold => hold.Host).Count();
                if (hosts == 0 || (hosts > 1 && kind == ChaosEventKind.Shard)) stalled.Add($"{NameOf(kind)} {key} is on {hosts} hosts");
            }
            if (!ticks.Exists(tick => tick.Value >= since && tick.At >= since)) stalled.Add("no new tick runs");
            var fresh = accepted.Where(item => item.At >= since).Select(item => item.Key);
            if (!fresh.Intersect(done.Where(run => run.At >= since).Select(run => run.Key)).Any()) stalled.Add("no new queue item runs");
            return stalled;
        }
    }

    /// <param name="until">Items that were accepted later need not have run yet.</param>
    public ChaosFeature[] Check(long until)
    {
        lock (gate)
            return
            [
                CheckHolds(ChaosEventKind.Lock), CheckHolds(ChaosEventKind.ExclusiveShard), CheckHolds(ChaosEventKind.Shard),
                CheckTicks(), CheckItems(until),
            ];
    }

    public ChaosWork[] CountJobs()
    {
        lock (gate)
        {
            string[] overlaps = [.. keyed.Where(run => run.Value == 1).Select(run => $"{run.Host} ran a job beside another of {run.Key}")];
            return
            [
                new(ChaosWork.AtLeastOnce, done.Count, done.Count - done.DistinctBy(run => run.Key).Count(), []),
                new(ChaosWork.NeverTwice, keyed.Count, overlaps.Length, overlaps),
            ];
        }
    }

    void AddHold(ChaosEvent one)
    {
        var all = holds[(one.Kind, one.Key)];
        var last = all.FindLast(hold => hold.Host == one.Host);
        if (last?.Token == one.Value && one.At - last.Until <= LateAfter) last.Until = one.At;
        else all.Add(new ChaosHold(one.Host, one.Value, one.At));
    }

    /// <summary>Late is each gap without a holder.</summary>
    ChaosFeature CheckHolds(ChaosEventKind kind)
    {
        List<ChaosOverlap> overlaps = [];
        List<long> gaps = [];
        var doubled = 0;
        foreach (var ((_, key), all) in holds.Where(pair => pair.Key.Kind == kind))
        {
            ChaosHold? last = null;
            foreach (var hold in all.OrderBy(hold => hold.From).ThenBy(hold => hold.Token))
            {
                gaps.Add(hold.From - (last?.Until ?? hold.From));
                if (kind == ChaosEventKind.Shard && hold.From < last?.Until) doubled++;
                if (last is null || hold.Until >= last.Until) last = hold;
            }
            if (kind != ChaosEventKind.Shard) overlaps.AddRange(timeline.Overlaps($"{NameOf(kind)} {key}", all));
        }
        List<string> broken = [.. overlaps.Where(overlap => overlap.IsViolation).Select(overlap => overlap.What)];
        return Summary($"{NameOf(kind)}s", gaps, 0, doubled + overlaps.Count, broken) with { Overlaps = overlaps };
    }

    /// <summary>A tick may run again after a crash, but only as a new attempt.</summary>
    ChaosFeature CheckTicks()
    {
        List<string> broken = [];
        List<long> delays = [];
        var lost = 0;
        long? previous = null;
        foreach (var runs in ticks.GroupBy(tick => tick.Value).OrderBy(runs => runs.Key))
        {
            if ((runs.Key - previous) / ChaosApp.TickMilliseconds - 1 is > 0 and var skipped)
            {
                lost += (int)skipped;
                broken.Add($"{skipped} ticks before {runs.Key} never ran");
            }
            previous = runs.Key;
            delays.Add(runs.Min(run => run.At) - runs.Key);
            if (delays[^1] < -Tolerance) broken.Add($"tick {runs.Key} ran {-delays[^1]} ms early");
            if (runs.CountBy(run => run.Key).Any(attempt => attempt.Value > 1)) broken.Add($"an attempt of tick {runs.Key} ran twice");
        }
        return Summary("ticks", delays, lost, ticks.Count - delays.Count, broken);
    }

    /// <summary>An item runs at least once.</summary>
    ChaosFeature CheckItems(long until)
    {
        List<string> lost = [], early = [];
        List<long> delays = [];
        var runs = done.ToLookup(run => run.Key);
        var items = accepted.FindAll(item => item.At <= until);
        foreach (var item in items)
        {
            if (!runs.Contains(item.Key))
            {
                lost.Add($"item {item.Key} was accepted and never ran");
                continue;
            }
            delays.Add(runs[item.Key].Min(run => run.At) - item.Value);
            if (delays[^1] < -Tolerance) early.Add($"item {item.Key} ran {-delays[^1]} ms early");
        }
        return Summary("queue items", delays, lost.Count, items.Count(item => runs[item.Key].Count() > 1), [.. lost, .. early]);
    }

    static ChaosFeature Summary(string name, List<long> delays, int lost, int doubled, List<string> violations) =>
        new(name, delays.Count, lost, doubled, delays.Count(delay => delay > LateAfter), delays.Append(0).Max() / 1000.0, violations);

    static string NameOf(ChaosEventKind kind) =>
        kind switch { ChaosEventKind.Lock => "lock", ChaosEventKind.Shard => "shard", _ => "exclusive shard" };
}
