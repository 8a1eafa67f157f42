using System.Text.Json.Nodes;
using Gossip.Core.Backups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Survey;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Plans;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>Worst first.</summary>
enum ProblemKind : byte { Majority, Voter, Node, Backup, Rollout, CrashLoop, Image, Config, Pending, Failed, Unready, Condition, Colocated }

/// <summary>What is wrong in the part of the cluster that a visitor sees. It keeps only what is not healthy.</summary>
sealed class Problems(Visitor visitor)
{
    const int MaxListed = 50, MaxMessageBytes = 500;

    /// <summary>Milliseconds. Pods pass through these states on their way, and are problems only if they stay.</summary>
    const int PendingFor = 5_000, UnreadyFor = 30_000;

    /// <summary>Milliseconds. A container in a crash loop also runs now and then.</summary>
    const int StableAfter = 10_000;

    /// <summary>Milliseconds. A diagnosis looks at every node and placed pod, which is too much for each frame.</summary>
    const int DiagnosisKept = 2_000;

    /// <summary>Milliseconds. The search for colocated replicas costs as much, and is less urgent.</summary>
    const int ColocatedKept = 10_000;

    sealed record Problem(ProblemKind Kind, bool IsCritical, string Type, string Key, string Message, int Count = 1)
    {
        public PodView? Pod { get; init; }
    }

    /// <param name="Since">When it entered its state.</param>
    sealed record Suspect(PodView Pod, PodRow Row, long Since);

    readonly Dictionary<PodId, Suspect> pods = [];
    readonly Dictionary<string, Problem[]> nodes = new(StringComparer.Ordinal);
    readonly Dictionary<ObjectName, Problem> workloads = [];
    readonly Dictionary<PodId, string> diagnoses = [];
    Problem[] colocated = [];
    long diagnosedAt, colocatedAt;

    /// <param name="pod">Null if it is gone.</param>
    /// <param name="isFirstSight">The stream has just begun, so the pod may have been as it is for long.</param>
    public void OnPod(PodId id, PodView? pod, ClusterIndex cluster, long now, bool isFirstSight = false)
    {
        var row = pod is null ? default : PodRow.Of(pod, cluster);
        if (pod is null || row.State is PodState.Succeeded or PodState.Terminating
            || row.State == PodState.Ready && CrashingIn(pod, now) is null)
        {
            pods.Remove(id);
            return;
        }
        var since = pods.GetValueOrDefault(id) is { } known && known.Row.State == row.State ? known.Since
            : !isFirstSight || pod is { Standing: null, HasFailedScheduling: false, IsForbidden: false } ? now
            : Math.Max(pod.CreatedAt.UnixMilliseconds, pod.Standing?.Status.ReadySince.UnixMilliseconds ?? 0);
        pods[id] = new Suspect(pod, row, since);
    }

    public void OnWorkload(ObjectName name, WorkloadRow? row)
    {
        if (row is not { Failure: { } failure, Workload.Deleting: false }) workloads.Remove(name);
        else if (row.Workload.Job is null) workloads[name] = new(ProblemKind.Rollout, true, "workload", name.ToString(), failure);
        else workloads[name] = new(ProblemKind.Failed, false, "workload", name.ToString(), failure);
    }

    public void OnNode(string name, NodeView? node, ClusterView view)
    {
        Problem[] found = node?.Member.State switch
        {
            null or MemberState.Left => [],
            MemberState.Dead => [new(ProblemKind.Node, true, "node", name, "the node stopped responding")],
            MemberState.Suspect => [new(ProblemKind.Node, false, "node", name, "the node does not respond, and may have failed")],
            MemberState.Away when node.Member.IsShuttingDown => [new(ProblemKind.Node, false, "node", name, "the machine was shut down")],
            MemberState.Away => [new(ProblemKind.Node, false, "node", name, "the node's process is stopped; its pods keep running")],
            _ => [.. NodeConditions.Troubles(node, view)
                .Where(text => !text.StartsWith(ReachabilityHealth.NoMajority, StringComparison.Ordinal)) // OfVoters lists it once.
                .Select(text => text.StartsWith(BackupHealth.Prefix, StringComparison.Ordinal)
                    ? new Problem(ProblemKind.Backup, false, "cluster", "", text)
                    : new Problem(ProblemKind.Condition, false, "node", name, text))],
        };
        if (found.Length > 0) nodes[name] = found;
        else nodes.Remove(name);
    }

    public JsonObject List(ClusterIndex cluster, long now)
    {
        if (Math.Abs(now - diagnosedAt) >= DiagnosisKept)
        {
            diagnoses.Clear();
            diagnosedAt = now;
        }
        var ofNodes = from problem in nodes.Values.SelectMany(found => found)
                      group problem by (problem.Kind == ProblemKind.Node ? problem.Key : "", problem.Message) into alike
                      select alike.MinBy(one => one.Key, StringComparer.Ordinal)! with { Count = alike.Count() };
        var ofPods = from suspect in pods.Values
                     let kind = KindOf(suspect, now)
                     where kind is not null
                     group suspect by (Kind: kind.Value, suspect.Pod.OwnerUid) into alike
                     select OfPods(alike.Key.Kind, alike.MinBy(one => one.Pod.Name, StringComparer.Ordinal)!, alike.Count(), now);
        Problem[] all = [.. OfVoters(cluster), .. ofNodes, .. workloads.Values, .. ofPods, .. Colocated(cluster.View, now)];
        var worst = all.OrderBy(one => (!one.IsCritical, one.Kind, -one.Count)).ThenBy(one => one.Key, StringComparer.Ordinal)
            .ThenBy(one => one.Message, StringComparer.Ordinal).Take(MaxListed);
        return new JsonObject { ["total"] = all.Length, ["items"] = Json.Array(worst.Select(problem => ToJson(problem, cluster))) };
    }

    Problem[] Colocated(ClusterView view, long now)
    {
        if (Math.Abs(now - colocatedAt) < ColocatedKept) return colocated;
        colocatedAt = now;
        return colocated =
        [
            .. from one in ColocatedReplicas.In(view)
               where visitor.MayList(Kinds.PodKind.Instance, one.Workload.Namespace)
               let message = $"{one.Message}. {ColocatedReplicas.Remedy}"
               select new Problem(ProblemKind.Colocated, false, "workload", one.Workload.ToString(), message),
        ];
    }

    static ProblemKind? KindOf(Suspect suspect, long now) => suspect.Row switch
    {
        { HasImageError: true } => ProblemKind.Image,
        { State: PodState.Failing, Reason: var reason } when reason.StartsWith("Create", StringComparison.Ordinal) => ProblemKind.Config,
        { State: PodState.Failing } => ProblemKind.CrashLoop,
        // A Job may try again, and is a problem itself once it gives up.
        { State: PodState.Failed } => suspect.Pod.Owner.Kind == Core.Kinds.JobKind.Kind ? null : ProblemKind.Failed,
        { Reason: PodRow.NodeLost } => ProblemKind.Unready,
        _ when CrashingIn(suspect.Pod, now) is not null => ProblemKind.CrashLoop,
        { State: PodState.Pending } or { State: PodState.Starting, Message.Length: > 0 } when now - suspect.Since >= PendingFor =>
            ProblemKind.Pending,
        { State: PodState.Unready } when now - suspect.Since >= UnreadyFor => ProblemKind.Unready,
        _ => null,
    };

    static ContainerState? CrashingIn(PodView pod, long now)
    {
        foreach (var container in pod.Standing?.Status.Containers ?? [])
        {
            if (container is not { Restarts: > 0, Last.ExitCode: not 0 }) continue;
            if (container.Stage == ContainerStage.Waiting) return container;
            if (container is { Stage: ContainerStage.Running, Restarts: > 1 } && now - container.Since.UnixMilliseconds < StableAfter)
                return container;
        }
        return null;
    }

    static Problem OfPods(ProblemKind kind, Suspect one, int count, long now)
    {
        var message = one.Row.Message.Length > 0 ? one.Row.Message
            : CrashingIn(one.Pod, now) is { } container ? PodRow.Describe(container)
            : "it runs, but is not ready";
        var isCritical = kind is ProblemKind.CrashLoop or ProblemKind.Image or ProblemKind.Config;
        // A pod that a quota forbids has no page.
        var (type, key) = one.Pod.IsForbidden ? ("workload", one.Pod.Owner.ToString()) : ("pod", PodRow.KeyOf(one.Pod));
        return new Problem(kind, isCritical, type, key, message, count) { Pod = one.Pod };
    }

    IEnumerable<Problem> OfVoters(ClusterIndex cluster)
    {
        if (cluster.View.Voters is not { } voters || !NodeRow.SeesVoters(visitor) || !visitor.MayList(Kinds.NodeKind.Instance)) yield break;
        bool IsAlive(NodeId id) => cluster.Node(id) is { Member.IsLive: true };
        string[] lost = [.. voters.Names.Where(name => !IsAlive(NodeId.Of(name)))];
        if (voters.WhyNoMajority(IsAlive) is { } why) yield return new(ProblemKind.Majority, true, "cluster", "", why, lost.Length);
        else if (lost.Length > 0)
        {
            var message = $"{lost.Length} of {voters.Names.Length} voters {(lost.Length == 1 ? "is" : "are")} lost "
                + $"({string.Join(", ", lost)}); singletons, locks and Leases need {voters.Majority}";
            yield return new(ProblemKind.Voter, false, "cluster", "", message, lost.Length);
        }
    }

    JsonObject ToJson(Problem problem, ClusterIndex cluster)
    {
        var message = problem.Message;
        if (problem is { Kind: ProblemKind.Pending, Pod: { Standing: null } pod } && !diagnoses.TryGetValue(pod.Id, out message))
            diagnoses[pod.Id] = message = pod.IsForbidden ? $"pod {pod.Name} {pod.PendingBecause}" : cluster.WhyPending(pod);
        return new JsonObject
        {
            ["kind"] = problem.Kind.ToString().ToLowerInvariant(),
            ["severity"] = problem.IsCritical ? "critical" : "warning",
            ["subject"] = new JsonObject { ["type"] = problem.Type, ["key"] = problem.Key },
            ["count"] = problem.Count,
            ["message"] = Codec.Cut(message, MaxMessageBytes),
        }.With("workload", problem.Pod?.Owner.ToString());
    }
}
