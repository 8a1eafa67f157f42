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
/// share, so an idle one holds nothing back. The queue with the highest priority comes first, and among equals that with the fewest runs.
/// </summary>
sealed class RunBudget(JobLoad load)
{
    readonly List<RunClaim> claims = [];
    int minPriority;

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

    RunCost Unused => claims.Aggregate(Total, (left, claim) => left.Minus(claim.Worker.Cost, claim.Worker.Running));

    public void Add(QueueWorker worker)
    {
        claims.Add(new RunClaim(worker));
        minPriority = claims.Min(claim => claim.Worker.Priority);
        foreach (var claim in claims) claim.IsUrgent = claim.Worker.Priority > minPriority;
    }

    public bool Limits(QueueWorker worker) => MaxRuns is not null || worker.Cost != RunCost.OneRun;

    public bool HasRoomFor(QueueWorker worker)
    {
        if (!Limits(worker)) return true;
        var left = Unused;
        // A grant that was under way must not take a slot that is meant for a more urgent queue.
        foreach (var claim in claims)
            if (claim.HasPrecedence && claim.Worker.Priority > worker.Priority)
                left = left.Minus(claim.Worker.Cost, Math.Max(0, claim.Allotted - claim.Worker.Running));
        return left.Covers(worker.Cost);
    }

    /// <summary>Its items would not fit even if no other ran.</summary>
    public bool IsTooSmallFor(QueueWorker worker) => !Total.Covers(worker.Cost with { Runs = 0 });

    public void Divide(Instant now)
    {
        List<RunClaim>? wanting = null;
        foreach (var claim in claims)
        {
            var worker = claim.Worker;
            worker.Share = int.MaxValue;
            if (!Limits(worker)) continue;
            claim.Update(now);
            // A stalled owner shows by a grant that it is back. So it is offered one run, which may then be declined.
            worker.Share = claim.IsStalled ? 1 : 0;
            if (claim.Demand > 0 && !IsTooSmallFor(worker)) (wanting ??= []).Add(claim);
        }
        if (wanting is not null) Allot(wanting);
        foreach (var claim in claims)
            if (claim.IsUrgent) claim.OnDivided(HoldsUpOthers(claim), now);
    }

    void Allot(List<RunClaim> wanting)
    {
        var left = Unused;
        while (NextOf(wanting) is { Worker: var next } claim)
        {
            if (left.Covers(next.Cost))
            {
                next.Share++;
                claim.Allotted++;
                left = left.Minus(next.Cost);
                continue;
            }
            wanting.Remove(claim);
            // What becomes free is saved up for it, or small items would starve large ones.
            if (claim.HasPrecedence || next.Running + next.Share == 0) left = left.Minus(next.Cost with { Runs = 0 });
        }
    }

    RunClaim? NextOf(List<RunClaim> wanting) => wanting.Where(claim => claim.Worker.Share < claim.Demand).MinBy(claim => (
        -(long)(claim.HasPrecedence ? claim.Worker.Priority : minPriority),
        claim.Worker.Running + claim.Worker.Share,
        !claim.Worker.HasWaitingItems,
        claim.Worker.StartedAt.Ticks));

    bool HoldsUpOthers(RunClaim urgent) => urgent is { HasPrecedence: true, Worker.Share: > 0 } && claims.Exists(other =>
        other.Worker.Priority < urgent.Worker.Priority && other.Worker.HasWaitingItems && other.Worker.Share < other.Demand);
}
