using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>An idle timeout is a duration, on a workload that a connection can wake.</summary>
sealed class IdleTimeoutRule : ManifestRule
{
    const string Field = $"metadata.annotations[{IdleTimeout.Annotation}]";
    const string Misplaced = "has no effect here: put it in metadata.annotations of a Deployment or StatefulSet";

    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (findings.Faults.Count > 0) return;
        if (kind.PodOf(manifest.Root) is { Prefix.Length: > 0 } inner && ValueIn(inner.Template) is { } ofTemplate)
            findings.Warn(inner.Prefix + Field, ofTemplate, FaultReason.Unsupported, Misplaced);
        if (manifest.Metadata.Below("labels", IdleTimeout.Annotation) is { } label)
            findings.Warn($"metadata.labels[{IdleTimeout.Annotation}]", label, FaultReason.Unsupported, Misplaced);

        if (ValueIn(manifest.Root) is not { } value) return;
        if (!IdleTimeout.AppliesTo(kind.TableKind)) findings.Warn(Field, value, FaultReason.Unsupported, Misplaced);
        else if (IdleTimeout.Parse(value.AsText()) is null)
            findings.Fault(Field, value, FaultReason.Invalid, $"is {value.ToJsonString()}: {IdleTimeout.Requirement}");
        else if (manifest.Template?.Template is { HostNetwork: true } or { HostPorts.IsDefaultOrEmpty: false })
            findings.Warn(
                Field, value, FaultReason.Unsupported,
                "has no effect with a hostPort or hostNetwork, whose connections could not wake it: publish the ports with a Service");
    }

    public static bool IsBadValue(ManifestFault fault) => fault is { Field: Field, Rule: "IdleTimeout" };

    /// <summary>Earlier releases stored any value. An update that keeps it is not rejected for that.</summary>
    public static ManifestFault[] Ratchet(IEnumerable<ManifestFault> faults, JsonObject root, JsonObject? old) =>
        [.. faults.Where(fault => !IsBadValue(fault) || !JsonNode.DeepEquals(ValueIn(root), ValueIn(old)))];

    static JsonNode? ValueIn(JsonNode? root) => root.Below("metadata", "annotations", IdleTimeout.Annotation);
}
