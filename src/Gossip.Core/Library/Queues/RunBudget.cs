using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;

namespace Gossip.Core.Queues;

/// <summary>What runs take of their host. CPU is in thousandths of a core, and memory in bytes.</summary>
readonly record struct RunCost(long Runs, long Cpu, long Memory)
{
    public static readonly RunCost OneRun = new(1, 0, 0);

    public Resources ToResources() => new(new(Cpu), new(Memory), default, 0, []);

    public RunCost Minus(in RunCost cost, int times = 1) =>
        new(Runs - (times * cost.Runs), Cpu - (times * cost.Cpu), Memory - (times * cost.Memory));

    /// <summary>What is not requested fits even if the host has less than none of it.</summary>
    public bool Covers(in RunCost cost) => Runs >= cost.Runs && Math.Max(0, Cpu) >= cost.Cpu && Math.Max(0, Memory) >= cost.Memory;
}

/// <summary>
/// Divides a host's limit of runs, and the CPU and memory that its pods leave, among its queues. Only a queue with waiting items gets a
/// share, so an idle one holds nothing back. The queue with the fewest runs comes first.
/// </summary>
sealed class RunBudget(JobLoad load)
{
    /// <summary>
    /// A key or a limit lets a queue's next item start only a moment after the last. So long it keeps one place, which a long run of
    /// another queue would otherwise take each time.
    /// </summary>
    static readonly TimeSpan KeepPlaceFor = TimeSpan.FromSeconds(1.5);

    readonly List<QueueWorker> workers = [];

    /// <summary>Of all queues together; null for no limit.</summary>
    public int? MaxRuns { get; set; }

    RunCost Total
    {
        get
        {
            var free = load.FreeOfPods;
            return new RunCost(MaxRuns ?? int.MaxValue, free.Cpu.Value, free.Memory.Value);
        }
    }

    RunCost Unused => workers.Aggregate(Total, (left, worker) => left.Minus(worker.Cost, worker.Running));

    public void Add(QueueWorker worker) => workers.Add(worker);

    public bool Limits(QueueWorker worker) => MaxRuns is not null || worker.Cost != RunCost.OneRun;

    public bool HasRoomFor(QueueWorker worker) => !Limits(worker) || Unused.Covers(worker.Cost);

    /// <summary>Its items would not fit even if no other ran.</summary>
    public bool IsTooSmallFor(QueueWorker worker) => !Total.Covers(worker.Cost with { Runs = 0 });

    public void Divide(Instant now)
    {
        List<QueueWorker>? wanting = null;
        foreach (var worker in workers)
        {
            worker.Share = int.MaxValue;
            if (!Limits(worker)) continue;
            // An owner of an earlier release does not report waiting items. It is offered one run, which may then be declined.
            worker.Share = worker.HasOldOwner && HasRoomFor(worker) ? 1 : 0;
            if (Demand(worker, now) > 0 && !IsTooSmallFor(worker)) (wanting ??= []).Add(worker);
        }
        if (wanting is null) return;

        var left = Unused;
        while (NextOf(wanting, now) is { } next)
        {
            if (left.Covers(next.Cost))
            {
                next.Share++;
                left = left.Minus(next.Cost);
                continue;
            }
            wanting.Remove(next);
            // What becomes free is saved up for it, or small items would starve large ones.
            if (next.Running + next.Share == 0) left = left.Minus(next.Cost with { Runs = 0 });
        }
    }

    static QueueWorker? NextOf(List<QueueWorker> wanting, Instant now) => wanting.Where(worker => worker.Share < Demand(worker, now))
        .MinBy(worker => (worker.Running + worker.Share, !worker.HasWaitingItems, worker.StartedAt.Ticks));

    static int Demand(QueueWorker worker, Instant now) => worker.HasWaitingItems ? worker.Free
        : worker.Running == 0 && now - worker.EndedAt < KeepPlaceFor ? Math.Min(1, worker.Free)
        : 0;
}
