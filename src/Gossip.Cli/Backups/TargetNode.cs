using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Backups;

/// <summary>A node of the cluster that a backup is restored to.</summary>
/// <param name="Problem">Why it cannot restore a volume; null if it can.</param>
sealed record TargetNode(string Name, string? Problem, Labels Labels, Taint[] Taints, string[] Runtimes)
{
    public const string ReplicatesLabel = "gossip.dev/replicated-volumes";

    public bool IsCordoned { get; init; }

    /// <summary>What claims may still request.</summary>
    public long Disk { get; set; }

    /// <summary>What the pods of further volumes may request.</summary>
    public long Memory { get; set; }

    /// <inheritdoc cref="Memory"/>
    public long MilliCpu { get; set; }

    /// <summary>Null if the pod can run here.</summary>
    public string? Objection(PodTemplate pod) =>
        pod.NodeName.Length > 0 && pod.NodeName != Name ? $"is not the pod's node {pod.NodeName}"
        : pod.NodeSelector.Where(wanted => Labels[wanted.Key] != wanted.Value)
            .Select(wanted => $"lacks the label {wanted.Key}={wanted.Value}")
            .FirstOrDefault()
        ?? (!pod.NodeAffinity.Admits(Labels, Name) ? $"does not match the node affinity {string.Join(" or ", pod.NodeAffinity.Required)}"
            : !Runtimes.Contains(pod.RuntimeClass) ? $"lacks the runtime {pod.RuntimeClass}"
            : Taints.Where(taint => taint.Effect != TaintEffect.PreferNoSchedule && !pod.Tolerates(taint))
                .Select(taint => $"has the taint {taint}").FirstOrDefault());

    public static JsonObject ToJson(NodeView node, long claimed, string? problem) => new()
    {
        ["name"] = node.Member.Name,
        ["problem"] = problem,
        ["isCordoned"] = node.Unschedulable,
        ["labels"] = new JsonObject(node.Labels.Select(label => KeyValuePair.Create(label.Key, (JsonNode?)label.Value))),
        ["taints"] = new JsonArray([.. node.Taints.Select(
            taint => new JsonObject { ["key"] = taint.Key, ["value"] = taint.Value, ["effect"] = (int)taint.Effect })]),
        ["runtimes"] = new JsonArray([.. node.Member.Card.Runtimes.Select(runtime => (JsonNode)runtime)]),
        ["disk"] = node.Allocatable.Disk.Value - claimed,
        ["memory"] = node.Allocatable.Memory.Value,
        ["milliCpu"] = node.Allocatable.Cpu.Value,
    };

    public static TargetNode Read(JsonNode? json) => new(
        json.Text("name"), (string?)json!["problem"],
        Labels.Of([.. json.Part("labels").Fields().Select(one => (one.Key, one.Value.AsText()))]),
        [.. json.Items("taints").Select(one => new Taint(one.Text("key"), one.TextOrNone("value"), (TaintEffect)one.Number("effect")))],
        json.Texts("runtimes"))
    {
        IsCordoned = json.Flag("isCordoned"),
        Disk = json["disk"].AsInteger() ?? 0,
        Memory = json["memory"].AsInteger() ?? 0,
        MilliCpu = json["milliCpu"].AsInteger() ?? 0,
    };
}
