using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Queues;

/// <summary>
/// Takes items back from the hosts that no longer report them. A run that must not overlap keeps its key, and its place in the limit, until
/// it is known to have ended.
/// </summary>
sealed class LostRuns(string queue, QueueHost host, QueueStore store, ReadyItems ready, StartGate gate, FailingHosts failing)
{
    /// <summary>The silent hosts that have such runs, with the hashes of their keys.</summary>
    readonly SortedDictionary<NodeId, HashSet<ulong>> awaited = [];

    public IReadOnlyCollection<NodeId> AwaitedHosts => awaited.Keys;

    /// <summary>Whether the item is such a run, or waits for the key of one.</summary>
    public bool HoldsUp(QueueItem item) => item.Stage switch
    {
        ItemStage.Running => awaited.ContainsKey(item.Runner),
        ItemStage.Blocked => item.Details.IsHeld && awaited.Values.Any(keys => keys.Contains(item.Details.KeyHash)),
        _ => false,
    };

    /// <summary>Before all workers are checked.</summary>
    public void BeginCheck()
    {
        // A live host is checked again only after a timeout.
        foreach (var worker in awaited.Keys.Where(worker => !host.IsLive(worker)).ToArray()) awaited.Remove(worker);
    }

    /// <param name="held">What the worker still has. A run that it does not list has ended, or never began.</param>
    public void OnHeartbeat(WorkerSession session, HashSet<Dot> held, Turn turn)
    {
        awaited.Remove(session.Worker);
        ready.OnStopped(session.Worker, run => !held.Contains(run.Key));
        TakeBack(item => !held.Contains(item.Key), session.Boot, session, turn);
    }

    /// <summary>Stores that a cancelled handler has returned. Otherwise the next owner would wait for its host if that is lost.</summary>
    public void OnEnded(QueueItem item, WorkerSession session, WallTime now)
    {
        var wasStopping = item.State == ItemState.Cancelled && item.Details.RunnerBoot == session.Boot;
        if (wasStopping && gate.ClassOf(item) == WorkClass.NeverTwice) store.Merge(item.Revise(item.Details with { RunnerBoot = 0 }), now);
    }

    public void OnSilent(WorkerSession session, Turn turn)
    {
        var worker = session.Worker;
        awaited.Remove(worker);
        ready.OnStopped(worker, run => gate.ClassOf(run.KeyHash != 0) != WorkClass.NeverTwice || IsOver(run.KeyHash, run.Boot));
        TakeBack(IsLost, liveBoot: 0, session, turn);

        bool IsLost(QueueItem item) => item.Details.Isolation == IsolationStep.Requested || gate.MayRepeat(item)
            || IsOver(item.Details.KeyHash, item.Details.RunnerBoot);

        bool IsOver(ulong keyHash, ulong boot)
        {
            if (HasEnded(worker, boot, turn.Monotonic)) return true;
            // Without a worker's pull, it is not known yet whether the queue has a limit.
            var mustNotOverlap = gate.Terms is null ? keyHash != 0 : gate.ClassOf(keyHash != 0) == WorkClass.NeverTwice;
            if (!mustNotOverlap) return false;
            if (awaited.TryGetValue(worker, out var keys)) keys.Add(keyHash);
            else awaited[worker] = [keyHash];
            return false;
        }
    }

    /// <summary>Whether the process with that boot number is known to be gone.</summary>
    bool HasEnded(NodeId node, ulong boot, Instant now)
    {
        var members = host.Members;
        if (members.IsDeleted(node)) return true;
        if (members.FindListed(node) is not { } member || member.Incarnation.Boot < boot) return false;
        if (member.Incarnation.Boot > boot || member.State is MemberState.Left or MemberState.Away) return true;
        // A host that is cut off during its shutdown still gives its handlers time to end.
        var hasStoppedLongAgo = member.HasStopped && now - member.Since >= host.Timings.PartitionGrace;
        return hasStoppedLongAgo || members.HasExited(member) || members.Former?.HasStopped(node) == true;
    }

    /// <param name="liveBoot">Of the worker's process, if it is there. What that process lacks, it never got.</param>
    void TakeBack(Func<QueueItem, bool> isLost, ulong liveBoot, WorkerSession session, Turn turn)
    {
        var lost = store.Index.Running.Select(entry => entry.Item).Where(item => item.Runner == session.Worker && isLost(item)).ToArray();
        var suspects = lost.Count(ItemCrashRules.IsSuspect);
        var firstStarted = Array.Find(lost, item => HasStarted(item) && !item.Details.IsRunnerStopping);
        foreach (var item in lost)
        {
            var taken = HasStarted(item) ? ItemCrashRules.AfterLoss(item, suspects, turn.Wall) : RunOutcomes.Unstarted(item, turn.Wall);
            store.Merge(taken, turn.Wall);
            if (taken.State != ItemState.Dead) continue;
            turn.Note(new NodeNote(NoteLevel.Warning, QueueDispatcher.SetAside, queue, $"item {item.Id} is a dead letter: {taken.Error}"));
        }
        // One crash is one failure, however many runs it has ended.
        if (firstStarted is not null) failing.OnFailed(session, firstStarted, "it is lost while they run", turn);

        bool HasStarted(QueueItem item) =>
            item.Details.Isolation != IsolationStep.Requested && (liveBoot == 0 || liveBoot != item.Details.RunnerBoot);
    }
}
