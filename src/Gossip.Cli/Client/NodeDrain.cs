using System.Diagnostics;
using System.Net;
using System.Text.Json.Nodes;
using Gossip.Core.Templates;

namespace Gossip.Cli.Client;

/// <summary>How far one pod of a node that is drained has come.</summary>
/// <param name="State">evicting, waiting (for its replacement or its budget), leaving, gone, stays or failed.</param>
/// <param name="Why">What it waits for, why it failed, or what was lost with it.</param>
sealed record DrainedPod(string Namespace, string Name, string State, string Why)
{
    public override string ToString() => $"pod/{Name} -n {Namespace} {State}{(Why.Length == 0 ? "" : $": {Why}")}";
}

/// <summary>
/// Empties a node by the API that kubectl drain uses: cordons it, and evicts each pod, which waits for its replacement and its budget.
/// It is done when nothing is left there, not even what is terminating.
/// </summary>
sealed class NodeDrain(NodeClient client, string node)
{
    static readonly TimeSpan Look = TimeSpan.FromMilliseconds(250), TryAgain = TimeSpan.FromSeconds(1);

    const string RunsOnce = "it must not run a second time, so it would fail for good. Drain again when it has ended";

    /// <summary>Five seconds. A node that was only slow is called dead as well, and refutes that within moments.</summary>
    const int LooksAtTheDead = 20;

    const string ComesBack = "it was evicted once and has come back, because it names this node or tolerates the cordon";

    /// <summary>By uid.</summary>
    readonly Dictionary<string, (Task<(HttpStatusCode Code, string Message)?> Asked, TimeSpan Again)> evictions =
        new(StringComparer.Ordinal);
    readonly Stopwatch clock = Stopwatch.StartNew();
    readonly Dictionary<string, DrainedPod> pods = new(StringComparer.Ordinal); // by uid

    /// <summary>What is lost if the pod stops now, by uid.</summary>
    readonly Dictionary<string, string> losses = new(StringComparer.Ordinal);

    /// <summary>The uid of each slot's first pod that the drain has met.</summary>
    readonly Dictionary<(string Namespace, string Name), string> firstOfSlot = [];

    /// <summary>Evicts pods without waiting for their replacements, as kubectl drain does.</summary>
    public bool StopsFirst { get; init; }

    /// <summary>The user has agreed that the pods whose volumes are on the node stop.</summary>
    public bool StopsPinned { get; init; }

    /// <summary>False if <c>--move-volumes</c> would be refused, so that no message advises it.</summary>
    public bool CanMoveVolumes { get; set; } = true;

    /// <summary>Without it, the caller has made the <see cref="EmptyDirCheck"/>.</summary>
    public bool DeletesFiles { get; init; }

    /// <summary>Everything that was on the node since the drain began, in order of namespace and name.</summary>
    public IReadOnlyList<DrainedPod> Pods =>
        [.. pods.Values.OrderBy(pod => pod.Namespace, StringComparer.Ordinal).ThenBy(pod => pod.Name, StringComparer.Ordinal)];

    /// <summary>Pods of a node that does not answer. They are replaced, and may still run there.</summary>
    public int Unconfirmed { get; private set; }

    public bool IsCordoned { get; private set; }

    /// <summary>Called once, when the node is cordoned and the waiting starts.</summary>
    public Action? Cordoned { get; init; }

    /// <summary>Cordons the node, and waits for its floating addresses to move: that breaks the connections through them.</summary>
    public async Task BeginAsync(bool warns, CancellationToken cancel)
    {
        await CordonAsync(client, node, on: true, cancel, warns);
        await AddressPool.UntilHandedOverAsync(client, node, cancel);
        if (!IsCordoned) Cordoned?.Invoke();
        IsCordoned = true;
    }

    /// <param name="warns">Whether to show the node's warnings about pods that their volumes tie to it.</param>
    public static Task CordonAsync(NodeClient client, string node, bool on, CancellationToken cancel, bool warns = true) =>
        client.PatchAsync(
            $"api/v1/nodes/{Uri.EscapeDataString(node)}",
            new JsonObject { ["spec"] = new JsonObject { ["unschedulable"] = on ? true : null } }, cancel, warns);

    /// <param name="changed">Called whenever a pod has come further.</param>
    /// <exception cref="CliFailure">The node is unknown, or a pod cannot be evicted at all.</exception>
    public async Task RunAsync(Action<DrainedPod> changed, CancellationToken cancel)
    {
        await BeginAsync(warns: true, cancel);
        for (var silent = 0; ; await Task.Delay(Look, cancel))
        {
            var there = await client.GetAsync($"gossip/v1/nodes/{Uri.EscapeDataString(node)}/pods", cancel);
            var isDown = there.Text("state") is "Dead" or "Left";
            var dependents = DependentsAmong(isDown ? [] : there.Items("pods"));
            var stranded = StrandedSleepers(isDown ? null : there["strandedSleepers"]);
            // A replacement may have to wake one of them first.
            if (there.FlagOrFalse("hasSleepers") && dependents.Count == 0 && stranded.Length == 0)
                await client.PostAsync($"gossip/v1/nodes/{Uri.EscapeDataString(node)}/evict-sleepers", new JsonObject(), cancel);
            if (isDown)
            {
                Unconfirmed = there.Items("pods").Count(pod => !pod.Flag("stays"));
                if (Unconfirmed > 0 && ++silent < LooksAtTheDead) continue;
                return; // its pods move without anybody's help
            }
            (silent, Unconfirmed) = (0, 0);
            var left = there.Items("pods").Where(pod => !pod.Flag("stays")).DistinctBy(pod => pod.Text("uid"))
                .ToDictionary(pod => pod.Text("uid"), pod => pod!, StringComparer.Ordinal);
            foreach (var (uid, pod) in pods.ToArray())
                if (!left.ContainsKey(uid) && pod.State != "gone")
                    Note(uid, pod with { State = "gone", Why = losses.GetValueOrDefault(uid, "") }, changed);
            foreach (var (uid, pod) in left.Where(one => HasComeBack(one.Key, one.Value)).ToArray())
            {
                left.Remove(uid);
                Note(uid, new DrainedPod(pod.Text("namespace"), pod.Text("name"), "stays", ComesBack), changed);
            }
            foreach (var (uid, pod) in left)
            {
                var dependent = evictions.ContainsKey(uid) ? null : dependents[pod.TextOrNone("owner")].FirstOrDefault();
                Pursue(uid, pod, dependent, changed, cancel);
            }
            if (left.Count == 0 && stranded.Length == 0) return;
            if (left.Keys.All(uid => pods[uid].State == "failed"))
                throw Failure([.. left.Keys.Select(uid => pods[uid]), .. stranded]);
        }
    }

    DrainedPod[] StrandedSleepers(JsonNode? listed) =>
    [
        .. from sleeper in listed as JsonArray ?? []
           where !StopsAtOnce(sleeper)
           let cause = sleeper.Flag("isPinned") ? "its volumes are on this node" : "no other node can take it"
           select new DrainedPod(sleeper.Text("namespace"), sleeper.Text("name"), "failed", $"it is asleep, and {cause}"),
    ];

    bool StopsAtOnce(JsonNode? pod) => StopsFirst || (StopsPinned && pod.FlagOrFalse("isPinned"));

    CliFailure Failure(List<DrainedPod> failed)
    {
        var details = failed.Skip(1).Select(pod => pod.ToString()).ToList();

        // Several budgets forbid any eviction.
        if (!StopsFirst && failed.Exists(pod => !pod.Why.Contains("PodDisruptionBudget", StringComparison.Ordinal)))
            details.Add($"They keep running. To stop them without a replacement, add --stop-first.");
        if (CanMoveVolumes && failed.Exists(pod => pod.Why.EndsWith("its volumes are on this node", StringComparison.Ordinal)))
            details.Add("To move volumes with their pods, add --move-volumes.");
        details.Add($"{node} is cordoned: 'gossip uncordon {node}' undoes that.");
        var count = failed.Count == 1 ? "1 pod" : $"{failed.Count} pods";
        return new CliFailure($"{count} on {node} cannot be evicted: {failed[0].Name}: {failed[0].Why}", 1, details);
    }

    /// <summary>It replaces a pod that this drain has evicted. Evicting it too would never end.</summary>
    bool HasComeBack(string uid, JsonNode pod)
    {
        if (!pod.Flag("ignoresCordon")) return false;
        var slot = (pod.Text("namespace"), pod.Text("slotName"));
        return !firstOfSlot.TryAdd(slot, uid) && firstOfSlot[slot] != uid && !pod.Flag("leaves");
    }

    /// <summary>By workload, the pods that must move before it stops, because their replacements cannot start without it.</summary>
    ILookup<string, string> DependentsAmong(IEnumerable<JsonNode?> there) => (
        from pod in there
        where !StopsFirst && pod?["needs"] is not null && !pod.Flag("stays") && !pod.Flag("leaves")
        where pods.GetValueOrDefault(pod.Text("uid"))?.State is not ("failed" or "stays")
        from owner in pod.Texts("needs")
        select (Owner: owner, Name: pod.Text("name"))).ToLookup(need => need.Owner, need => need.Name, StringComparer.Ordinal);

    /// <param name="dependent">A pod that must move first; null for none.</param>
    void Pursue(string uid, JsonNode pod, string? dependent, Action<DrainedPod> changed, CancellationToken cancel)
    {
        var (ns, name) = (pod.Text("namespace"), pod.Text("name"));
        if (pod.Flag("leaves"))
        {
            Note(uid, new DrainedPod(ns, name, "leaving", ""), changed);
            return;
        }
        if (dependent is not null)
        {
            Note(uid, new DrainedPod(ns, name, "waiting", $"{dependent} depends on it, and moves first"), changed);
            return;
        }
        if (pod.FlagOrFalse("mustNotRepeat") && !StopsAtOnce(pod))
        {
            Note(uid, new DrainedPod(ns, name, "failed", RunsOnce), changed);
            return;
        }
        losses[uid] = string.Join(", and ", LossesOf(pod));
        if (evictions.TryGetValue(uid, out var eviction))
        {
            if (!eviction.Asked.IsCompleted) return;
            if (eviction.Asked.GetAwaiter().GetResult() is { } refused) // what it threw is thrown here
            {
                var isFinal = refused.Code is not
                    (HttpStatusCode.TooManyRequests or HttpStatusCode.NotFound
                     or HttpStatusCode.Conflict or HttpStatusCode.ServiceUnavailable);
                Note(uid, new DrainedPod(ns, name, isFinal ? "failed" : "waiting", refused.Message), changed);
                if (isFinal) return;
            }
            if (clock.Elapsed < eviction.Again) return;
        }
        else Note(uid, new DrainedPod(ns, name, "evicting", ""), changed);
        evictions[uid] = (EvictAsync(pod, cancel), clock.Elapsed + TryAgain);
    }

    IEnumerable<string> LossesOf(JsonNode pod)
    {
        var leftGap = !pod.Flag("hasReplacement") && pod.Flag("ready") && !StopsFirst;
        if (pod.FlagOrFalse("mustNotRepeat")) yield return "it starts nowhere else, because it must not run a second time";
        else if (leftGap) yield return "it stopped before a replacement started";
        if (DeletesFiles && pod.Flag("hasEmptyDir")) yield return "the files of its emptyDir were deleted";
    }

    Task<(HttpStatusCode Code, string Message)?> EvictAsync(JsonNode pod, CancellationToken cancel) =>
    client.TryPostAsync(
        $"api/v1/namespaces/{Uri.EscapeDataString(pod.Text("namespace"))}/pods/{Uri.EscapeDataString(pod.Text("name"))}/eviction",
        new JsonObject
        {
            ["apiVersion"] = "policy/v1",
            ["kind"] = "Eviction",
            ["metadata"] = new JsonObject
            {
                ["name"] = pod.Text("name"),
                ["namespace"] = pod.Text("namespace"),
                ["annotations"] = new JsonObject { [AnnotationReader.Handover] = StopsAtOnce(pod) ? "stop-first" : "start-first" },
            },
            ["deleteOptions"] = new JsonObject { ["preconditions"] = new JsonObject { ["uid"] = pod.Text("uid") } },
        }, cancel, isIdempotent: true);

    void Note(string uid, DrainedPod pod, Action<DrainedPod> changed)
    {
        if (pods.GetValueOrDefault(uid) == pod) return;
        pods[uid] = pod;
        changed(pod);
    }
}
