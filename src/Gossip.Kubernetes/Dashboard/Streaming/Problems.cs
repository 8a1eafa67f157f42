using System.Text.Json.Nodes;
using Gossip.Core.Backups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Survey;
using Gossip.Core.View;
using Gossip.Kubernetes.Dashboard.Rows;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Plans;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>What is wrong in the part of the cluster that a visitor sees. It keeps only what is not healthy.</summary>
sealed class Problems(Visitor visitor)
{
    /// <summary>Milliseconds. A diagnosis looks at every node and placed pod, which is too much for each frame.</summary>
    const int DiagnosisKept = 2_000;

    /// <summary>Milliseconds. The search for colocated replicas costs as much, and is less urgent.</summary>
    const int ColocatedKept = 10_000;

    readonly Dictionary<string, Problem[]> nodes = new(StringComparer.Ordinal);
    readonly Dictionary<ObjectName, Problem> workloads = [];
    readonly Dictionary<PodId, string> diagnoses = [];
    Problem[] colocated = [];
    long diagnosedAt, colocatedAt;

    public PodProblems Pods { get; } = new();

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
        var ofPods = Pods.At(now);
        Problem[] others = [.. OfVoters(cluster), .. ofNodes, .. workloads.Values, .. Colocated(cluster.View, now)];
        var worst = others.Concat(ofPods.Take(Problem.MaxListed)).Order(Problem.WorstFirst).Take(Problem.MaxListed);
        return new JsonObject
        {
            ["total"] = others.Length + ofPods.Count,
            ["items"] = Json.Array(worst.Select(problem => ToJson(problem, cluster))),
        };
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
        return (problem with { Message = message }).ToJson();
    }
}
