using Gossip.Core.Primitives;

namespace Gossip.Runtimes.Docker;

/// <summary>One attempt of one container.</summary>
/// <param name="id">The engine's.</param>
sealed class DockerContainer(string name, int attempt, string id)
{
    readonly TaskCompletionSource announced = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource ended = new(TaskCreationOptions.RunContinuationsAsynchronously);
    ContainerEnd? end;
    int looks;

    public string Name => name;
    public int Attempt => attempt;
    public string Id => id;
    public WallTime StartedAt { get; set; }

    /// <summary>What it wants to be asked with; most want SIGTERM.</summary>
    public string StopSignal { get; set; } = "SIGTERM";

    /// <summary>The id of its image.</summary>
    public string Image { get; set; } = "";

    /// <summary>Where this attempt begins in the engine's log. Null unless the engine's container had an attempt before it.</summary>
    public WallTime? LogStart { get; init; }

    /// <summary>It ended when its pod was suspended, or before. No start is answered with that end.</summary>
    public bool IsOfEarlierSandbox { get; set; }

    /// <summary>Null until it is needed.</summary>
    public LocalCgroup? Cgroup { get; set; }

    /// <summary>Null while it runs. Set before <see cref="Ended"/> completes.</summary>
    public ContainerEnd? End => Volatile.Read(ref end);

    /// <summary>Completes when its start was reported: an end is never reported before.</summary>
    public Task Announced => announced.Task;

    /// <summary>Completes when its end was reported.</summary>
    public Task Ended => ended.Task;

    public void MarkAnnounced() => announced.TrySetResult();

    /// <returns>False if its end was known already.</returns>
    public bool Conclude(ContainerEnd how) => Interlocked.CompareExchange(ref end, how, null) is null;

    public void MarkEnded()
    {
        announced.TrySetResult();
        ended.TrySetResult();
    }

    /// <summary>True for the one who is to find out how it ended: events and comparisons may tell of one end at once.</summary>
    public bool BeginLooking() => Interlocked.Increment(ref looks) == 1;

    /// <summary>True when somebody else asked meanwhile, and what was seen may be older than that.</summary>
    public bool LookAgain()
    {
        var seen = Volatile.Read(ref looks);
        if (seen == 1 && Interlocked.CompareExchange(ref looks, 0, 1) == 1) return false;
        Volatile.Write(ref looks, 1);
        return true;
    }
}
