using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>The <see cref="AutoscalerAnnotations"/> are valid as the fields that they stand for.</summary>
sealed class AutoscalerAnnotationsRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        foreach (var key in AutoscalerAnnotations.Keys)
        {
            if (manifest.Metadata.Below("annotations", key) is not { } text) continue;
            var at = $"metadata.annotations[{key}]";
            var field = key == AutoscalerAnnotations.Metrics ? "spec.metrics" : "spec.behavior";
            if (AutoscalerAnnotations.Read(manifest.Root, key) is null)
            {
                findings.Fault(at, text, FaultReason.Invalid, $"is malformed: correct its JSON, or use {field} of autoscaling/v2");
                continue;
            }
            var converted = ManifestReader.Read(manifest.Source, JsonBytes.Of(kind.Normalize(manifest.Root)));
            var result = ManifestValidator.Check(converted, only: HorizontalPodAutoscalerKind.Instance);
            foreach (var fault in result.Faults.Where(IsInField)) findings.Fault(at, text, FaultReason.Invalid, Describe(fault));
            foreach (var warning in result.Warnings.Where(IsInField)) findings.Warn(at, text, FaultReason.Invalid, Describe(warning));

            bool IsInField(ManifestFault found) => found.Field.StartsWith(field, StringComparison.Ordinal);
        }
    }

    static string Describe(ManifestFault found) => $"sets {found.Field}, which {found.Message}";
}
