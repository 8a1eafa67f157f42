using Gossip.Core.Turns;

namespace Gossip.Core.Crashes;

enum WorkStep : byte { Waiting, Recording, Running }

/// <summary>The runs of one key on this host. There are several if ticks overlap, or a replica is being replaced.</summary>
sealed class GuardedWork(BeginWork first, long requestedAt)
{
    readonly List<(BeginWork Run, RequestId Request)> waiting = [];
    readonly List<BeginWork> running = [];

    public string Key => Lead.Key;

    /// <summary>The run that a crash is blamed on.</summary>
    public BeginWork Lead { get; private set; } = first;

    public WorkStep Step { get; private set; }

    /// <summary>When it began to wait, or stopped waiting.</summary>
    public long Since { get; set; } = requestedAt;

    public CrashHistory History { get; set; }

    /// <summary>What this host last wrote of it, in which batch, and when.</summary>
    public (WorkStatus Status, long Batch, long At) Written { get; set; }

    /// <summary>The type of the last log entry about it.</summary>
    public string? Reported { get; set; }

    public bool IsEmpty => waiting.Count == 0 && running.Count == 0;

    /// <summary>While it waits: when it has waited as long as the evidence against it allows.</summary>
    public long WaitsUntil => History.IsWeak ? Since + CrashHistory.MaxWeakWait : long.MaxValue;

    /// <summary>Counts from the request at the latest, so a wrong clock of the victim cannot hold the work for longer.</summary>
    public long After(long crashedAt, long delay) => Math.Min(crashedAt, Since) + delay;

    public void Add(BeginWork run, RequestId request) => waiting.Add((run, request));

    public void Remove(BeginWork run, Turn turn)
    {
        foreach (var (_, request) in waiting.Where(one => one.Run == run)) turn.Reply(request, new WorkAccepted());
        waiting.RemoveAll(one => one.Run == run);
        running.Remove(run);
        if (running.Count > 0) Lead = running.MinBy(one => one.Tick)!;
        else if (Step != WorkStep.Waiting) Wait(turn.Wall.UnixMilliseconds);
    }

    public void Wait(long now)
    {
        Step = WorkStep.Waiting;
        Since = now;
        Written = default;
    }

    public void Record(long now)
    {
        Step = WorkStep.Recording;
        Since = now;
        Lead = waiting.MinBy(one => one.Run.Tick).Run;
    }

    /// <summary>Starts the waiting runs, but only one of a suspect.</summary>
    public void Run(Turn turn)
    {
        Step = WorkStep.Running;
        if (waiting.Count == 0) return;
        foreach (var one in waiting.FindAll(one => !History.IsSuspect || one.Run == Lead))
        {
            waiting.Remove(one);
            running.Add(one.Run);
            turn.Reply(one.Request, new WorkAccepted());
        }
    }
}
