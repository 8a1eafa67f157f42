using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>A volume can be had as it is described, and its size and access modes are known, by which claims get it.</summary>
sealed class PersistentVolumeRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec is not { } spec) return;
        var faults = new TemplateFaults();
        var volume = VolumeSpec.Read(Uid.None, manifest.Name, path =>
            manifest.Root.Below(path.Split('.')) is { } value ? JsonBytes.Of(value) : default, faults);
        foreach (var (field, message) in faults.Found) findings.Fault(field, spec, FaultReason.Invalid, message);
        if (volume.Capacity <= 0)
            findings.Fault("spec.capacity.storage", spec, FaultReason.Missing, "is missing or not a quantity: claims are matched by it");
        if (volume.AccessModes.IsEmpty)
            findings.Fault("spec.accessModes", spec, FaultReason.Missing, "are missing: claims are matched by them");
        if (spec["local"] is { } local && spec["nodeAffinity"] is null)
            findings.Fault("spec.nodeAffinity", local, FaultReason.Missing, "is missing: a local volume must name its node");
        findings.OneOf("spec.persistentVolumeReclaimPolicy", spec["persistentVolumeReclaimPolicy"], "Retain", "Delete", "Recycle");
    }
}
