using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <summary>A node's conditions: whether it answers, and how its runtimes, its host's rules, its disk and its isolation are.</summary>
static class NodeConditions
{
    /// <summary>The node's own, then those that clients wrote.</summary>
    public static JsonArray Of(NodeView node, ClusterIndex cluster)
    {
        var own = ListOf(node, cluster);
        var all = new JsonArray([.. own.Select(condition => WithTimes(condition, node, cluster))]);
        if (cluster.Find(WrittenNodeStatus.NameOf(node.Member.Name))?[WrittenNodeStatus.ConditionsField] is { } json)
            foreach (var written in (JsonNode.Parse(json.Span) as JsonArray ?? []).OfType<JsonObject>())
                if (!own.Exists(condition => condition.Type == written["type"].AsText())) all.Add(written.DeepClone());
        return all;
    }

    /// <summary>
    /// Nodes send no heartbeats to be stored, so that time is the last change of the node's readiness. It is also when the conditions
    /// changed that decide on readiness. Reported ones have their own time, and the others date from the node's start.
    /// </summary>
    static JsonObject WithTimes(NodeCondition condition, NodeView node, ClusterIndex cluster)
    {
        var json = ToJson(condition);
        if (NodeKind.CreatedAt(node, cluster) is not { } boot) return json;
        var changed = Math.Max(boot, node.ChangedAt?.UnixMilliseconds ?? 0);
        var decides = condition is { Type: "Ready" } or { Type: "DiskPressure" or "PIDPressure", Status: "True" };
        json["lastHeartbeatTime"] = ShownTime.Of(changed);
        json["lastTransitionTime"] =
            ShownTime.Of(ReportedConditions.SinceOf(node.Member.Name, condition, cluster.View) ?? (decides ? changed : boot));
        return json;
    }

    public static List<NodeCondition> ListOf(NodeView node, ClusterIndex cluster)
    {
        List<NodeCondition> conditions = [ReadyCondition(node)];
        if (node.Member is { Card.Runtimes.Length: > 0, IsWitness: false })
            conditions.Add(LostOf(node) is { Length: > 0 } lost
                ? Condition("RuntimeReady", "False", "RuntimeLost",
                    $"the engine of {string.Join(", ", lost)} does not respond; its pods move, other pods keep running")
                : Condition("RuntimeReady", "True", "RuntimesAnswer", $"available: {string.Join(", ", node.Member.Card.Runtimes)}"));
        if (node.Member.Capacity.HostFault is { Length: > 0 } fault)
            conditions.Add(Condition("HostRulesAnswer", "False", "HostRuleFailed", fault));
        if (node.Labels[NodeBook.OsLabel] == "linux" && ReportedConditions.MachineOf(node.Member.Name, cluster.View) is not null)
            conditions.Add(Condition("MemoryPressure", "False", "MemoryAmple", "the machine has memory available"));
        conditions.Add(DiskCondition(node.Member.Capacity));
        conditions.Add(node.Member.Capacity.Pressures.HasFlag(Pressures.Processes)
            ? Condition("PIDPressure", "True", "ProcessesFew", node.Member.Capacity.Unready)
            : Condition("PIDPressure", "False", "ProcessesAmple", "the machine can start more processes"));
        if (node.Member.Capacity.StoreDamage is { Length: > 0 } damage)
            conditions.Add(Condition("StoreIntact", "False", "StoreDamaged",
                $"{damage}; the readable data was kept, and the rest is recovered from peers"));
        if (ClockOf(node) is { } clock) conditions.Add(Condition("ClockInSync", "False", "ClockOff", clock));
        if (NewerDataOf(node) is { } newer) conditions.Add(Condition("NewerData", "True", "UpgradeNeeded", newer));
        if (node.Labels[IsolationLabel] is { } isolation)
            conditions.Add(isolation == "none"
                ? Condition("ProcessIsolation", "False", "PlainProcesses",
                    "process pods share this machine's network, files and process ids")
                : Condition("ProcessIsolation", "True", "Isolated", $"process pods are isolated by {isolation}"));
        if (node.Labels[NetworkTerms.PoliciesLabel] is { } isolates && !node.Member.IsWitness)
            conditions.Add(isolates == "true"
                ? Condition("NetworkPolicies", "True", "Enforced", "NetworkPolicies are enforced")
                : Condition("NetworkPolicies", "False", "NoMachineNetwork",
                    "NetworkPolicies are not enforced on this node: that needs root and --network kernel"));
        if (cluster.Find(RangeBook.NameOf(node.Member.Name))?[Core.Kinds.PodRangeKind.TroubleField] is { } trouble)
            conditions.Add(Condition("NetworkUnavailable", "True", "NetworkIncomplete", JsonNode.Parse(trouble.Span).AsText()));
        foreach (var reported in ReportedConditions.Of(node.Member.Name, cluster.View))
        {
            if (reported.Type == NodeCondition.Overloaded && !node.Member.IsLive) continue;
            conditions.RemoveAll(other => other.Type == reported.Type);
            conditions.Add(reported);
        }
        return conditions;
    }

    /// <summary>What is not as it should be with a live node, a phrase each: for people who ask who is there.</summary>
    public static IEnumerable<string> Troubles(NodeView node, ClusterView view)
    {
        var capacity = node.Member.Capacity;
        if (!node.Member.IsLive) yield break;
        var trouble = capacity.Pressures == Pressures.None ? "NotReady" : "UnderPressure";
        if (capacity.Unready is { Length: > 0 } unready)
            yield return capacity.IsNetworkImpaired ? $"{trouble}: {unready}. {ImpairedRemedy}" : $"{trouble}: {unready}";
        if (capacity.Alone is { Length: > 0 } alone) yield return $"Alone: {alone}";
        if (capacity.StoreDamage is { Length: > 0 } damage) yield return $"StoreDamaged: {damage}";
        if (ClockOf(node) is { } clock) yield return $"ClockOff: {clock}";
        if (NewerDataOf(node) is { } newer) yield return $"NewerData: {newer}";
        if (LostOf(node) is { Length: > 0 } lost) yield return $"RuntimeLost: {string.Join(", ", lost)}";
        if (capacity.HostFault is { Length: > 0 } fault) yield return $"HostRuleFailed: {fault}";
        foreach (var reported in ReportedConditions.Of(node.Member.Name, view))
            if (reported.Reason != "ClockOff") yield return $"{reported.Reason}: {reported.Message}"; // shown above
    }

    static string? ClockOf(NodeView node) => node.Member.Capacity.ClockAhead is var ahead && ahead == TimeSpan.Zero ? null
        : $"the machine's clock is {Capacity.Tell(ahead)} most other nodes: correct it, for example with NTP";

    static readonly (NewerData Flag, string Text)[] NewerDataTexts =
    [
        (NewerData.Messages, "unknown messages"), (NewerData.Fields, "unknown message fields"), (NewerData.Rows, "unknown records"),
        (NewerData.Kinds, "objects of unknown kinds"), (NewerData.Workloads, "workloads that it cannot run"),
    ];

    static string? NewerDataOf(NodeView node)
    {
        var found = node.Member.Capacity.NewerData;
        if (found == NewerData.None) return null;
        var texts = NewerDataTexts.Where(one => found.HasFlag(one.Flag)).Select(one => one.Text).DefaultIfEmpty("unknown data");
        return $"version {node.Member.Release} ignores data from another version ({string.Join(", ", texts)}). "
            + "See the node's log for details, and upgrade the node.";
    }

    static string[] LostOf(NodeView node) => node.Member.Capacity.LostRuntimes.Split(',', StringSplitOptions.RemoveEmptyEntries);

    const string ImpairedRemedy =
        "Lower the MTU of its device to the one that 'gossip net' shows, or clamp the MSS at its router, and allow TCP on its port";

    /// <summary>What a process runtime says of itself.</summary>
    const string IsolationLabel = "gossip.dev/process-isolation";

    static NodeCondition DiskCondition(in Capacity capacity) =>
        capacity.Disk != DiskState.Healthy ? Condition("DiskPressure", "True", $"Disk{capacity.Disk}", capacity.Unready)
        : capacity.Pressures.HasFlag(Pressures.Disk) ? Condition("DiskPressure", "True", "DiskLow", capacity.Unready)
        : Condition("DiskPressure", "False", "DiskHealthy", "the node's disk is healthy and has free space");

    public static NodeCondition ReadyCondition(NodeView node) => node.Member switch
    {
        { State: MemberState.Dead } => Ready("Unknown", "NodeStatusUnknown", "the node stopped responding"),
        { State: MemberState.Away, IsShuttingDown: true } =>
            Ready("False", "NodeShutdown", "the machine was shut down; its pods were stopped, and it is expected back"),
        { State: MemberState.Away } =>
            Ready("Unknown", "NodeAway", "the node's process was stopped; its pods keep running, and it is expected back"),
        { State: MemberState.Left } => Ready("False", "NodeLeft", "the node left the cluster"),
        { Capacity: { Disk: not DiskState.Healthy, Unready: var why } capacity } => Ready("False", $"Disk{capacity.Disk}", why),
        { Capacity: { Pressures: not Pressures.None, Unready: var why } } =>
            Ready("True", "NodeReady", $"the node responds, but accepts no new pods: {why}"),
        { Capacity.IsNetworkImpaired: true } => Ready("False", "NodeNotReady", $"{Capacity.NetworkImpaired}. {ImpairedRemedy}"),
        { Capacity: { Unready: { Length: > 0 } why, Alone: { Length: > 0 } alone } } => Ready("False", "NodeNotReady", $"{why}; {alone}"),
        { Capacity.Unready: { Length: > 0 } why } => Ready("False", "NodeNotReady", why),
        { Capacity.Alone: { Length: > 0 } alone } => Ready("True", "NodeAlone", $"the node responds, but reaches no other node: {alone}"),
        { Card.Runtimes: { Length: > 0 } all } when all.All(LostOf(node).Contains) =>
            Ready("False", "RuntimeLost", "none of the node's container engines is available"),
        { State: MemberState.Suspect } => Ready("True", "NodeSuspected", "the node does not respond and is suspected to have failed"),
        _ => Ready("True", "NodeReady", "the node responds"),
    };

    public static NodeCondition Ready(string status, string reason, string message) => Condition("Ready", status, reason, message);

    public static JsonObject ToJson(NodeCondition condition) => new()
    {
        ["type"] = condition.Type,
        ["status"] = condition.Status,
        ["reason"] = condition.Reason,
        ["message"] = condition.Message,
    };

    static NodeCondition Condition(string type, string status, string reason, string message) => new(type, status, reason, message);
}
