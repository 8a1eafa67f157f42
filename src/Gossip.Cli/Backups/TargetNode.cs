using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Backups;

/// <summary>A node of the cluster that a backup is restored to.</summary>
/// <param name="Problem">Why it cannot restore a volume; null if it can.</param>
sealed record TargetNode(string Name, string? Problem, Labels Labels, Taint[] Taints, string[] Runtimes)
{
    public const string ReplicatesLabel = "gossip.dev/replicated-volumes";

    public bool IsCordoned { get; init; }

    public bool IsGuest => Labels[Core.Membership.GuestRole.Label] == "true";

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
