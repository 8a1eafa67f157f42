using System.Text.Json.Nodes;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>Rejects the hosts, paths and backends of an Ingress that no request could match or reach.</summary>
sealed class IngressRoutesRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        if (manifest.Spec?["defaultBackend"] is { } fallback) CheckBackend(fallback, "spec.defaultBackend", findings);
        foreach (var (i, rule) in (manifest.Spec?["rules"] as JsonArray ?? []).Index())
        {
            if (rule.Below("host").AsText() is { Length: > 0 } host)
                findings.FaultIf(
                    Names.Subdomain((host is ['*', '.', .. var parent] ? parent : host).ToLowerInvariant()), $"spec.rules[{i}].host",
                    rule.Below("host"));
            foreach (var (j, path) in (rule.Below("http", "paths") as JsonArray ?? []).Index())
            {
                var field = $"spec.rules[{i}].http.paths[{j}]";
                findings.OneOf($"{field}.pathType", path.Below("pathType"), "Exact", "Prefix", "ImplementationSpecific");
                if (path.Below("path").AsText() is [not '/', ..])
                    findings.Fault($"{field}.path", path.Below("path"), FaultReason.Invalid, "must begin with /");
                CheckBackend(path.Below("backend") ?? path, $"{field}.backend", findings);
            }
        }
    }

    static void CheckBackend(JsonNode? backend, string field, Findings findings)
    {
        if (backend.Below("resource") is not null) return;
        var port = backend.Below("service", "port");
        if (backend.Below("service", "name").AsText().Length == 0)
            findings.Fault($"{field}.service.name", backend, FaultReason.Missing, "is missing: name the Service");
        else if (port.Below("name").AsText().Length > 0 == port.Below("number").AsInteger() > 0)
            findings.Fault($"{field}.service.port", backend, FaultReason.Invalid, "must have either a name or a number");
    }
}
