using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>One problem for each workload and kind of trouble. A pod is judged when it changes, and when time may change that.</summary>
sealed class PodProblems
{
    /// <summary>Milliseconds. Pods pass through these states on their way, and are problems only if they stay.</summary>
    const int PendingFor = 5_000, UnreadyFor = 30_000;

    /// <summary>Milliseconds. A container in a crash loop also runs now and then.</summary>
    const int StableAfter = 10_000;

    static readonly Comparer<Suspect> ByName = Comparer<Suspect>.Create((one, other) => PodIndex.ByName(one.Pod, other.Pod));

    readonly Dictionary<PodId, Suspect> pods = [];
    readonly Dictionary<Cause, SortedSet<Suspect>> groups = [];
    readonly SortedSet<Problem> ranked = new(Problem.WorstFirst);

    readonly SortedSet<Suspect> timed = new(Comparer<Suspect>.Create((one, other) =>
        one.DueAt != other.DueAt ? one.DueAt.CompareTo(other.DueAt) : one.Pod.Id.CompareTo(other.Pod.Id)));

    long judgedAt;

    sealed record Cause(ProblemKind Kind, Uid Owner);

    /// <param name="Since">When it entered its state.</param>
    /// <param name="Problem">As if it were alone; null while it is none.</param>
    /// <param name="DueAt">When to judge it again.</param>
    sealed record Suspect(PodView Pod, PodRow Row, long Since, Problem? Problem = null, long DueAt = long.MaxValue);

    /// <param name="pod">Null if it is gone.</param>
    /// <param name="isFirstSight">The stream has just begun, so the pod may have been as it is for long.</param>
    public void OnPod(PodId id, PodView? pod, ClusterIndex cluster, long now, bool isFirstSight = false)
    {
        if (pods.Remove(id, out var known)) Remove(known);
        var row = pod is null ? default : PodRow.Of(pod, cluster);
        if (pod is null || row.State is PodRowState.Succeeded or PodRowState.Terminating
            || row.State == PodRowState.Ready && CrashingIn(pod, now) is null) return;
        var since = known is not null && known.Row.State == row.State ? known.Since
            : !isFirstSight || pod is { Standing: null, HasFailedScheduling: false, IsForbidden: false } ? now
            : Math.Max(pod.CreatedAt.UnixMilliseconds, pod.Standing?.Status.ReadySince.UnixMilliseconds ?? 0);
        Add(new Suspect(pod, row, since), now);
    }

    /// <summary>Worst first.</summary>
    public IReadOnlyCollection<Problem> At(long now)
    {
        // The clock may have been set back.
        Suspect[] due = [.. now < judgedAt ? pods.Values : timed.TakeWhile(one => one.DueAt <= now)];
        judgedAt = now;
        foreach (var suspect in due)
        {
            Remove(suspect);
            Add(suspect, now);
        }
        return ranked;
    }

    void Add(Suspect suspect, long now)
    {
        var problem = KindOf(suspect, now) is { } kind ? ProblemOf(kind, suspect, now) : null;
        suspect = pods[suspect.Pod.Id] = suspect with { Problem = problem, DueAt = NextChangeOf(suspect, now) };
        timed.Add(suspect);
        Regroup(suspect, isAdded: true);
    }

    void Remove(Suspect suspect)
    {
        timed.Remove(suspect);
        Regroup(suspect, isAdded: false);
    }

    void Regroup(Suspect suspect, bool isAdded)
    {
        if (suspect.Problem is null) return;
        var cause = new Cause(suspect.Problem.Kind, suspect.Pod.OwnerUid);
        if (groups.TryGetValue(cause, out var group)) ranked.Remove(ProblemOf(group));
        else groups[cause] = group = new(ByName);
        if (isAdded) group.Add(suspect);
        else group.Remove(suspect);
        if (group.Count > 0) ranked.Add(ProblemOf(group));
        else groups.Remove(cause);
    }

    static long NextChangeOf(Suspect suspect, long now)
    {
        var stableAt = CrashingIn(suspect.Pod, now)?.Since.UnixMilliseconds + StableAfter ?? now;
        var next = long.MaxValue;
        foreach (var time in (ReadOnlySpan<long>)[suspect.Since + PendingFor, suspect.Since + UnreadyFor, stableAt])
            if (time > now) next = Math.Min(next, time);
        return next;
    }

    static Problem ProblemOf(SortedSet<Suspect> group) => group.Min!.Problem! with { Count = group.Count };

    static ProblemKind? KindOf(Suspect suspect, long now) => suspect.Row switch
    {
        { HasImageError: true } => ProblemKind.Image,
        { State: PodRowState.Failing, Reason: var reason } when reason.StartsWith("Create", StringComparison.Ordinal) => ProblemKind.Config,
        { State: PodRowState.Failing } => ProblemKind.CrashLoop,
        // A Job may try again, and is a problem itself once it gives up.
        { State: PodRowState.Failed } => suspect.Pod.Owner.Kind == Core.Kinds.JobKind.Kind ? null : ProblemKind.Failed,
        { Reason: PodRow.NodeLost } => ProblemKind.Unready,
        _ when CrashingIn(suspect.Pod, now) is not null => ProblemKind.CrashLoop,
        { State: PodRowState.Pending } or { State: PodRowState.Starting, Message.Length: > 0 } when now - suspect.Since >= PendingFor =>
            ProblemKind.Pending,
        { State: PodRowState.Unready } when now - suspect.Since >= UnreadyFor => ProblemKind.Unready,
        _ => null,
    };

    static ContainerState? CrashingIn(PodView pod, long now)
    {
        foreach (var container in pod.Standing?.Status.Containers ?? [])
        {
            if (container is not { Restarts: > 0, Last: { ExitCode: not 0, Reason: not PodReasons.StatusUnknown } }) continue;
            if (container.Stage == ContainerStage.Waiting) return container;
            if (container is { Stage: ContainerStage.Running, Restarts: > 1 } && now - container.Since.UnixMilliseconds < StableAfter)
                return container;
        }
        return null;
    }

    static Problem ProblemOf(ProblemKind kind, Suspect one, long now)
    {
        var message = one.Row.Message.Length > 0 ? one.Row.Message
            : CrashingIn(one.Pod, now) is { } container ? PodRow.Describe(container)
            : "it runs, but is not ready";
        var isCritical = kind is ProblemKind.CrashLoop or ProblemKind.Image or ProblemKind.Config;
        // A pod that a quota forbids has no page.
        var (type, key) = one.Pod.IsForbidden ? ("workload", one.Pod.Owner.ToString()) : ("pod", PodRow.KeyOf(one.Pod));
        return new Problem(kind, isCritical, type, key, message) { Pod = one.Pod };
    }
}
