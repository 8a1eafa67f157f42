using Gossip.Core.Primitives;

namespace Gossip.Core.Workloads;

/// <summary>
/// What the keeper of a rollout remembers of it by its own clock: since when each pod is ready, and when anything last got on. The next
/// keeper begins anew, so a rollout may take a little longer and never goes too fast.
/// </summary>
sealed class RolloutWatch(Instant now)
{
    readonly Dictionary<PodId, (Epoch Epoch, Instant At)> ready = []; // looked up only
    readonly Dictionary<PodRun, Instant> unwanted = []; // when each was last seen so; looked up only
    (int Fresh, int FreshAvailable, int Old) last;
    bool wasPaused;

    /// <summary>When the numbers of pods last moved.</summary>
    public Instant GotOnAt { get; private set; } = now;

    /// <summary>A step is on its way to the log.</summary>
    public bool IsWriting { get; set; }

    /// <summary>When it was seen that the rollout failed.</summary>
    public Instant? FailedAt { get; set; }

    /// <summary>A run that is ready now: since when it has been, without a break.</summary>
    public Instant ReadySince(PodRun run, Instant now)
    {
        if (ready.TryGetValue(run.Pod, out var since) && since.Epoch == run.Epoch) return since.At;
        ready[run.Pod] = (run.Epoch, now);
        return now;
    }

    /// <summary>The rollout has taken the run away, and its node may be ending it.</summary>
    public void Unwanted(PodRun run, Instant now) => unwanted[run] = now;

    /// <summary>When a run was last seen unwanted; null for never. An undo wants it again while its row may still say "ready".</summary>
    public Instant? UnwantedAt(PodRun run) => unwanted.TryGetValue(run, out var at) ? at : null;

    /// <summary>It is not ready: when it is again, it begins anew.</summary>
    public void Unready(PodId pod) => ready.Remove(pod);

    /// <summary>The time for which a rollout was paused does not count towards its deadline.</summary>
    public void Note(bool isPaused, Instant now)
    {
        if (isPaused || wasPaused) GotOnAt = now;
        wasPaused = isPaused;
    }

    /// <summary>Takes the present numbers: other ones than the last time mean that the rollout gets on.</summary>
    public void Note(int fresh, int freshAvailable, int old, Instant now)
    {
        if ((fresh, freshAvailable, old) == last) return;
        last = (fresh, freshAvailable, old);
        GotOnAt = now;
    }
}
