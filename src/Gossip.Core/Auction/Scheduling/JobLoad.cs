using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>
/// What the running jobs of queues take of this node. A pod first looks for a node where it fits beside them. If there is none, it is
/// placed as if they had ended, which keeps new jobs from starting, and starts when enough of them have.
/// </summary>
sealed class JobLoad(Books books)
{
    readonly Dictionary<PodRun, Resources> waiting = []; // looked up only
    Resources reserved = Resources.Zero;

    /// <summary>The requests of the running jobs.</summary>
    public Resources InUse { get; private set; } = Resources.Zero;

    /// <summary>What this node's pods leave for jobs. Its announcement lags behind their placements.</summary>
    public Resources FreeOfPods => books.Free;

    public void OnJobStarted(in Resources requests) => InUse += requests;

    public void OnJobEnded(in Resources requests) => InUse -= requests;

    /// <summary>Whether a round has found no node for the pod's next run.</summary>
    public static bool GivesWayTo(Slot slot) =>
        slot.LastRound is { } round && round.Winner == NodeId.None && round.Run.Epoch == slot.NextEpoch;

    public Resources FreeFor(Slot slot) => InUse != Resources.Zero && !GivesWayTo(slot) ? books.Free - InUse : books.Free;

    /// <summary>False while jobs still use what a placed pod has requested.</summary>
    public bool TryStart(PodRun run, in Resources requests)
    {
        Forget(run);
        var used = InUse;
        // Other pods that wait here use nothing yet.
        var free = books.Free + reserved;
        if (!Lacks(requests.Cpu.Value, used.Cpu.Value, free.Cpu.Value)
            && !Lacks(requests.Memory.Value, used.Memory.Value, free.Memory.Value))
            return true;
        waiting.Add(run, requests);
        reserved += requests;
        return false;

        static bool Lacks(long requested, long ofJobs, long left) => requested > 0 && ofJobs > Math.Max(0, left);
    }

    public void Forget(PodRun run)
    {
        if (waiting.Remove(run, out var requests)) reserved -= requests;
    }
}
