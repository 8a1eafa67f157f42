using System.Collections.Concurrent;
using System.Net;

namespace Gossip.Node.Draining;

/// <summary>How far one pod of a node that is drained has come.</summary>
/// <param name="State">evicting, waiting (for its replacement or its budget), leaving, gone, stays or failed.</param>
/// <param name="Why">What it waits for, why it failed, or what was lost with it.</param>
/// <param name="MovedTo">The node on which its replacement was seen; empty for none, and until the pod is gone.</param>
sealed record DrainedPod(string Namespace, string Name, string State, string Why, string MovedTo = "")
{
    public override string ToString() => $"pod/{Name} -n {Namespace} {State}{(Why.Length == 0 ? "" : $": {Why}")}";
}

/// <summary>
/// Evicts each pod of a cordoned node, which waits for its replacement and its budget. It is done when nothing is left there, not even
/// what is terminating.
/// </summary>
sealed class PodDrain(IEvictions evictions, string node, DrainOptions options, DrainLog log, TimeProvider time)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250), RetryInterval = TimeSpan.FromSeconds(1);

    /// <summary>Five seconds. A node that was only slow is called dead as well, and refutes that within moments.</summary>
    const int PollsOfDeadNode = 20;

    const string RunsOnce = "it must not run a second time, so it would fail for good. Drain again when it has ended";
    const string ComesBack = "it was evicted once and has come back, because it names this node or tolerates the cordon";

    /// <param name="Rejection">Gives null if it was accepted.</param>
    sealed record Eviction(Task<ActionFailure?> Rejection, long SentAt);

    // These three are by uid.
    readonly ConcurrentDictionary<string, DrainedPod> pods = new(StringComparer.Ordinal);
    readonly Dictionary<string, Eviction> sent = new(StringComparer.Ordinal);
    readonly Dictionary<string, string> nextNodes = new(StringComparer.Ordinal);

    /// <summary>What is lost if the pod stops now, by uid.</summary>
    readonly Dictionary<string, string> losses = new(StringComparer.Ordinal);

    /// <summary>The uid of each slot's first pod that the drain has met.</summary>
    readonly Dictionary<(string Namespace, string Name), string> firstOfSlot = [];

    /// <summary>Pods of a node that does not answer. They are replaced, and may still run there.</summary>
    int unconfirmed;

    /// <summary>False if <c>--move-volumes</c> would be refused, so that no message advises it.</summary>
    public bool CanMoveVolumes { get; set; } = true;

    /// <summary>Everything that was on the node since the drain began, in order of namespace and name.</summary>
    public IReadOnlyList<DrainedPod> Pods =>
        [.. pods.Values.OrderBy(pod => $"{pod.Namespace} {pod.Name} {pod.State}", StringComparer.Ordinal)];

    /// <exception cref="ActionFailure">The node is unknown, or a pod cannot be evicted at all.</exception>
    public async Task RunAsync(CancellationToken cancel)
    {
        for (var silent = 0; ; await Task.Delay(PollInterval, time, cancel).ConfigureAwait(false))
        {
            var there = await evictions.ListAsync(cancel).ConfigureAwait(false);
            var dependents = DependentsAmong(there.IsDown ? [] : there.Pods);
            var stranded = StrandedSleepers(there.IsDown ? null : there.StrandedSleepers);

            // A replacement may have to wake one of them first.
            if (there.HasSleepers && dependents.Count == 0 && stranded.Length == 0)
                await evictions.EvictSleepersAsync(cancel).ConfigureAwait(false);

            // The pods of a dead node move without anybody's help.
            unconfirmed = there.IsDown ? there.Pods.Count(pod => !pod.Stays) : 0;
            silent = there.IsDown ? silent + 1 : 0;
            if (unconfirmed > 0 && silent < PollsOfDeadNode) continue;
            if (there.IsDown) return;

            var left = Observe(there.Pods);
            foreach (var pod in left) Pursue(pod, sent.ContainsKey(pod.Uid) ? null : dependents[pod.Owner].FirstOrDefault(), cancel);
            if (left.Count == 0 && stranded.Length == 0) return;
            if (left.TrueForAll(pod => pods[pod.Uid].State == "failed")) throw Failure([.. left.Select(pod => pods[pod.Uid]), .. stranded]);
        }
    }

    /// <exception cref="ActionFailure">The node is down, so nobody has seen its pods end.</exception>
    public void CheckConfirmed()
    {
        if (unconfirmed == 0) return;
        throw new ActionFailure($"{node} is cordoned but unreachable: its {unconfirmed} pods may still be running. "
            + "Switch the machine off, or start its node and drain it again");
    }

    /// <returns>The pods that have yet to go.</returns>
    List<PlacedPod> Observe(PlacedPod[] there)
    {
        var left = there.Where(pod => !pod.Stays).DistinctBy(pod => pod.Uid).ToList();
        foreach (var pod in left) nextNodes[pod.Uid] = pod.NextNode;
        foreach (var uid in pods.Keys.Except(left.Select(pod => pod.Uid)))
            Update(uid, pods[uid] with { State = "gone", Why = losses.GetValueOrDefault(uid, ""), MovedTo = nextNodes[uid] });
        var returned = left.FindAll(HasComeBack);
        foreach (var pod in returned) Update(pod, "stays", ComesBack);
        left.RemoveAll(returned.Contains);
        return left;
    }

    DrainedPod[] StrandedSleepers(StrandedSleeper[]? listed) =>
    [
        .. from sleeper in listed ?? []
           where !StopsAtOnce(sleeper.IsPinned)
           select new DrainedPod(sleeper.Namespace, sleeper.Name, "failed", $"it is asleep, and {sleeper.Why}"),
    ];

    /// <summary>Before <c>gossip leave</c> requests the pods' part, its user has agreed that those with volumes on the node stop.</summary>
    bool StopsAtOnce(bool isPinned) => options.StopsFirst || (isPinned && options.Part == DrainPart.Pods);

    ActionFailure Failure(List<DrainedPod> failed)
    {
        var details = failed.Skip(1).Select(pod => pod.ToString()).ToList();

        // Several budgets forbid any eviction.
        if (!options.StopsFirst && failed.Exists(pod => !pod.Why.Contains("PodDisruptionBudget", StringComparison.Ordinal)))
            details.Add("They keep running. To stop them without a replacement, add --stop-first.");
        if (CanMoveVolumes && failed.Exists(pod => pod.Why.EndsWith("its volumes are on this node", StringComparison.Ordinal)))
            details.Add("To move volumes with their pods, add --move-volumes.");
        details.Add($"{node} is cordoned: 'gossip uncordon {node}' undoes that.");
        var count = failed.Count == 1 ? "1 pod" : $"{failed.Count} pods";
        return new ActionFailure($"{count} on {node} cannot be evicted: {failed[0].Name}: {failed[0].Why}", details);
    }

    /// <summary>It replaces a pod that this drain has evicted. Evicting it too would never end.</summary>
    bool HasComeBack(PlacedPod pod)
    {
        if (!pod.IgnoresCordon) return false;
        var slot = (pod.Namespace, pod.SlotName);
        return !firstOfSlot.TryAdd(slot, pod.Uid) && firstOfSlot[slot] != pod.Uid && !pod.Leaves;
    }

    /// <summary>By workload, the pods that must move before it stops, because their replacements cannot start without it.</summary>
    ILookup<string, string> DependentsAmong(PlacedPod[] there) => (
        from pod in there
        where !options.StopsFirst && !pod.Stays && !pod.Leaves
        where pods.GetValueOrDefault(pod.Uid)?.State is not ("failed" or "stays")
        from owner in pod.Needs ?? []
        select (Owner: owner, pod.Name)).ToLookup(need => need.Owner, need => need.Name, StringComparer.Ordinal);

    /// <param name="dependent">A pod that must move first; null for none.</param>
    void Pursue(PlacedPod pod, string? dependent, CancellationToken cancel)
    {
        if (pod.Leaves) Update(pod, "leaving", "");
        else if (dependent is not null) Update(pod, "waiting", $"{dependent} depends on it, and moves first");
        else if (pod.IsWarm && !options.StopsFirst) Update(pod, "waiting", "its pool replaces it once another host has started a pod");
        else if (pod.MustNotRepeat && !StopsAtOnce(pod.IsPinned)) Update(pod, "failed", RunsOnce);
        else Evict(pod, cancel);
    }

    void Evict(PlacedPod pod, CancellationToken cancel)
    {
        losses[pod.Uid] = string.Join(", and ", LossesOf(pod));
        if (sent.TryGetValue(pod.Uid, out var eviction))
        {
            if (!eviction.Rejection.IsCompleted) return;
            if (eviction.Rejection.GetAwaiter().GetResult() is { } rejection) // what it threw is thrown here
            {
                var isFinal = rejection.Status is not
                    (HttpStatusCode.TooManyRequests or HttpStatusCode.NotFound
                     or HttpStatusCode.Conflict or HttpStatusCode.ServiceUnavailable);
                Update(pod, isFinal ? "failed" : "waiting", rejection.Message);
                if (isFinal) return;
            }
            if (time.GetElapsedTime(eviction.SentAt) < RetryInterval) return;
        }
        else Update(pod, "evicting", "");
        sent[pod.Uid] = new Eviction(evictions.EvictAsync(pod, StopsAtOnce(pod.IsPinned), cancel), time.GetTimestamp());
    }

    IEnumerable<string> LossesOf(PlacedPod pod)
    {
        var leftGap = !pod.HasReplacement && pod.Ready && !options.StopsFirst;
        if (pod.MustNotRepeat) yield return "it starts nowhere else, because it must not run a second time";
        else if (leftGap) yield return "it stopped before a replacement started";
        if (options.DeletesFiles && pod.HasEmptyDir) yield return "the files of its emptyDir were deleted";
    }

    void Update(PlacedPod pod, string state, string why) => Update(pod.Uid, new DrainedPod(pod.Namespace, pod.Name, state, why));

    void Update(string uid, DrainedPod pod)
    {
        if (pods.GetValueOrDefault(uid) == pod) return;
        pods[uid] = pod;
        log.Add(DrainLineKind.Pod, pod.ToString());
    }
}
