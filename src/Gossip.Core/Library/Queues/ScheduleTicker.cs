using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Schedules;
using Gossip.Core.Turns;
using Gossip.Core.Wire;

namespace Gossip.Core.Queues;

/// <summary>
/// Runs at the owner of the <see cref="ScheduleQueue"/>. It enqueues each tick, and only then moves the schedule on. So after a crash the
/// next owner repeats the enqueue, and the job's id keeps it from being stored twice.
/// </summary>
sealed class ScheduleTicker(QueueHost host, QueueStore store, OwnerCalls calls)
{
    public const string Failing = "ScheduleTickFailing";

    const int MaxOpenEnqueues = 2048;

    /// <summary>Beyond it, a tick's outcome is known only while its queue keeps the job.</summary>
    const int MaxWatches = 100_000;

    const long RetryDelay = 10_000;

    readonly HashSet<Dot> enqueuing = [];
    readonly Dictionary<JobRef, CallQueue> watches = [];
    readonly Dictionary<Dot, string> errors = [];
    readonly TickBacklog backlog = new(calls);

    /// <summary>Names that two items have, because a host has set the schedule before it had joined.</summary>
    readonly Queue<string> twins = [];

    Instant checkAt;

    /// <summary>Why ticks are not enqueued, or null.</summary>
    public string? Problem => errors.Count == 0 ? null : errors.Values.First() + (errors.Count > 1 ? $" ({errors.Count} schedules)" : "");

    public void Tick(Turn turn)
    {
        if (turn.Now.IsWallUncertain || !host.MayRunShared) return;
        if (host.Rejoin.HoldsTicks(turn.Monotonic)) return;
        while (twins.TryDequeue(out var name)) ScheduleQueue.Latest(name, store, turn.Wall);
        if (turn.Monotonic >= checkAt)
        {
            checkAt = turn.Monotonic + QueueHost.Heartbeat;
            foreach (var inherited in store.Index.Running.Where(entry => !enqueuing.Contains(entry.Item.Key)).ToArray())
                Fire(inherited, turn);
        }
        for (var left = MaxOpenEnqueues; HasRoom && store.NextDue(turn) is { } due; left--)
        {
            if (left == 0)
            {
                host.FlushAt(turn.Monotonic + TimeSpan.FromMilliseconds(1), turn);
                return;
            }
            Fire(due, turn);
        }
    }

    public void OnChanged(QueueItem item)
    {
        if (item.Error.Length == 0) errors.Remove(item.Key);
        if (!item.IsFinal && store.Index.Find(item.Id)?.Twin is not null) twins.Enqueue(item.Id);
        if (!item.IsFinal) return;
        foreach (var tick in item.Details.Recurrence?.Ticks ?? []) StopWatching(tick.Job);
    }

    /// <summary>Adds a job that a user has triggered to the schedule's history.</summary>
    public void OnTriggered(QueueItem item, JobRef job, WallTime now) => Update(item, WithTick(item, now.UnixMilliseconds, job), now);

    bool HasRoom => enqueuing.Count == 0 || (enqueuing.Count < MaxOpenEnqueues && !host.IsShortOfMemory);

    void Fire(QueueEntry entry, Turn turn)
    {
        var now = turn.Wall.UnixMilliseconds;
        if (ScheduleQueue.Latest(entry.Item.Id, store, turn.Wall) != entry || entry.Item is not { IsFinal: false } item) return;
        if (item.Stage == ItemStage.Blocked) return; // It has just got the pause of its twin.
        if (Parse(item, turn) is not { } spec) return;
        var recurrence = item.Details.Recurrence!;

        // A tick that a clock far ahead has chosen is chosen again, from when the wait began.
        var isFromFuture = item.Since.UnixMilliseconds > now + ScheduleSpec.MissedAfter;
        var tick = spec.NextTick(isFromFuture ? now - item.Wait : recurrence.Next - 1, now) ?? 0;
        recurrence = recurrence with { Next = tick };
        if (tick == 0 || tick > now)
        {
            store.Merge(ScheduleQueue.Arm(item, recurrence, turn.Wall), turn.Wall);
            return;
        }
        store.Merge(item.To(ItemState.Running, turn.Wall) with { Details = item.Details with { Recurrence = recurrence } }, turn.Wall);
        if (!enqueuing.Add(item.Key)) return;
        backlog.Check(recurrence, turn, (isMissed, later) => OnChecked(item, recurrence, spec.NextAfter(tick) ?? 0, isMissed, later));
    }

    void OnChecked(QueueItem fired, Recurrence recurrence, long next, bool isMissed, Turn turn)
    {
        // Any change by a user ends the state Running, and the schedule then fires again if it still should.
        var item = store.Find(fired.Key, turn.Wall)?.Item;
        if (item is not { State: ItemState.Running } || item.EditedAt != fired.EditedAt)
        {
            enqueuing.Remove(fired.Key);
            return;
        }
        if (isMissed)
        {
            enqueuing.Remove(fired.Key);
            store.Merge(ScheduleQueue.Arm(item, item.Details.Recurrence! with { Next = next }, turn.Wall), turn.Wall);
            return;
        }
        calls.Start(
            recurrence.Enqueue(ScheduleQueue.JobIdOf(item.Id, recurrence.Next), item.Body),
            (reply, later) => OnEnqueued(item.Key, recurrence, next, reply, later));
    }

    ScheduleSpec? Parse(QueueItem item, Turn turn)
    {
        try
        {
            var recurrence = item.Details.Recurrence ?? throw new FormatException("it has no cron expression. Remove it");
            return recurrence.Timing.Parse() with { Missed = recurrence.Missed };
        }
        catch (FormatException error)
        {
            Fail(item, error.Message, turn);
            return null;
        }
    }

    void OnEnqueued(Dot key, Recurrence fired, long next, Reply reply, Turn turn)
    {
        enqueuing.Remove(key);
        if (store.Find(key, turn.Wall)?.Item is not { IsFinal: false } item) return;
        if (reply is not QueueReply { Result.Status: QueueStatus.Done or QueueStatus.Duplicate } stored)
        {
            if (item.State != ItemState.Running) return;
            Fail(item, (reply as QueueReply)?.Result.Explain(fired.Queue) ?? $"queue {fired.Queue}: {((Refused)reply).Message}", turn);
            return;
        }
        var recurrence = WithTick(item, fired.Next, JobRef.Of(fired.Queue, stored));
        // A user may have changed the schedule meanwhile.
        if (recurrence.Timing == fired.Timing && recurrence.Next == fired.Next) recurrence = recurrence with { Next = next };
        store.Merge(ScheduleQueue.Arm(item, recurrence, turn.Wall), turn.Wall);
    }

    void Fail(QueueItem item, string why, Turn turn)
    {
        var problem = $"schedule '{item.Id}' cannot enqueue its tick, and keeps trying: {why}";
        if (errors.Count == 0) turn.Note(new NodeNote(NoteLevel.Warning, Failing, item.Id, problem));
        errors[item.Key] = problem;
        store.Merge(item.To(ItemState.Waiting, turn.Wall, RetryDelay) with { Error = Codec.Cut(why, QueueLimits.ErrorBytes) }, turn.Wall);
    }

    /// <summary>Also watches the jobs whose outcome an earlier owner did not learn.</summary>
    Recurrence WithTick(QueueItem item, long at, JobRef job)
    {
        var (key, recurrence) = (item.Key, item.Details.Recurrence!);
        TickRecord[] all = [new(at, job, null, ""), .. recurrence.Ticks.Where(tick => tick.Job != job)];
        foreach (var dropped in all.Skip(QueueLimits.KeptRuns)) StopWatching(dropped.Job);
        TickRecord[] kept = [.. all.Take(QueueLimits.KeptRuns)];
        foreach (var open in kept.Where(tick => tick.Outcome is null).Select(tick => tick.Job))
            if (watches.Count < MaxWatches && !watches.ContainsKey(open))
                watches[open] = calls.Start(open.Call(QueueOperation.Watch), (reply, turn) => OnJobEnded(key, open, reply, turn.Wall));
        return recurrence with { Ticks = kept };
    }

    void OnJobEnded(Dot key, JobRef job, Reply reply, WallTime now)
    {
        watches.Remove(job);
        if (reply is not QueueReply { Result.Items: [var ended] }) return;
        if (store.Find(key, now)?.Item is not { IsFinal: false, Details.Recurrence: { } recurrence } item) return;
        var error = Codec.Cut(ended.Error, QueueLimits.KeptErrorBytes);
        var ticks = Array.ConvertAll(recurrence.Ticks, tick => tick.Job == job ? tick with { Outcome = ended.Stage, Error = error } : tick);
        Update(item, recurrence with { Ticks = ticks }, now);
    }

    void StopWatching(JobRef job)
    {
        if (watches.Remove(job, out var watch)) calls.Abandon(watch);
    }

    void Update(QueueItem item, Recurrence recurrence, WallTime now) =>
        store.Merge(item.Revise(item.Details with { Recurrence = recurrence }), now);
}
