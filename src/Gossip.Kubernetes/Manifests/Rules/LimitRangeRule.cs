using System.Text.Json.Nodes;
using Gossip.Core.Tables.Quotas;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>The amounts of a LimitRange are in order: min, defaultRequest, default, max.</summary>
sealed class LimitRangeRule : ManifestRule
{
    static readonly string[] Ascending = ["min", "defaultRequest", "default", "max"];

    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        var items = manifest.Spec.Below("limits") as JsonArray ?? [];
        for (var i = 0; i < items.Count; i++)
        {
            if (items[i] is not JsonObject item) continue;
            var at = $"spec.limits[{i}]";
            if (!item["type"].AsText().Contains('/', StringComparison.Ordinal))
                findings.OneOf($"{at}.type", item["type"] ?? "", "Container", "Pod", "PersistentVolumeClaim");
            Dictionary<string, (string Field, long Amount)> lower = [];
            foreach (var field in Ascending)
                foreach (var (name, text) in item[field] as JsonObject ?? [])
                {
                    var path = Findings.Key($"{at}.{field}", name);
                    if (field is "default" or "defaultRequest" && item["type"].AsText() == "Pod")
                        findings.Fault(path, text, FaultReason.Invalid, "is not allowed for the type Pod: set it for Container");
                    else if (ResourceList.Parse(name, JsonQuantity.Text(text)) is not { } amount)
                        findings.Fault(path, text, FaultReason.Invalid, "is not a quantity such as 500m or 4Gi");
                    else if (lower.TryGetValue(name, out var below) && below.Amount > amount)
                        findings.Fault(path, text, FaultReason.Invalid, $"is less than its {below.Field}");
                    else lower[name] = (field, amount);
                }
            foreach (var (name, ratio) in item["maxLimitRequestRatio"] as JsonObject ?? [])
                if (!(JsonQuantity.Milli(ratio) >= 1000))
                    findings.Fault(Findings.Key($"{at}.maxLimitRequestRatio", name), ratio, FaultReason.Invalid, "must be 1 or more");
        }
    }
}
