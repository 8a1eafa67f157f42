using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Manifests.Rules;

/// <summary>Each admission webhook has a name, an address, and rules and selectors that can be evaluated.</summary>
sealed class WebhooksRule : ManifestRule
{
    public override void Check(Manifest manifest, ServedKind kind, Findings findings)
    {
        var names = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (hook, field) in Items(manifest.Root, "webhooks", ""))
        {
            var name = hook["name"].AsText();
            findings.FaultIf(
                Names.Subdomain(name) ?? (name.Count(c => c == '.') < 2 ? "must have at least three segments: check.example.com" : null),
                $"{field}.name", hook);
            if (!names.Add(name)) findings.Fault($"{field}.name", hook, FaultReason.Duplicate, $"'{name}' names another webhook already");
            CheckPolicies(hook, field, findings);
            CheckClient(hook, "admissionReviewVersions", field, findings);
            foreach (var (rule, at) in Items(hook, "rules", $"{field}.")) CheckRule(rule, at, findings);
            foreach (var selector in (ReadOnlySpan<string>)["namespaceSelector", "objectSelector"])
                if (hook[selector] is { } given && Selector.TryRead(JsonBytes.Of(given), out var problem) is null)
                    findings.Fault($"{field}.{selector}", given, FaultReason.Invalid, problem);
        }
    }

    /// <summary>The address and the review versions, which a conversion webhook has too.</summary>
    public static void CheckClient(JsonNode hook, string versions, string field, Findings findings)
    {
        if (!(hook[versions] as JsonArray ?? []).Any(version => version.AsText() is "v1" or "v1beta1"))
            findings.Fault($"{field}.{versions}", hook, FaultReason.Missing, "must include v1 or v1beta1");
        var (url, service) = (hook.Below("clientConfig", "url"), hook.Below("clientConfig", "service"));
        if (url is null == service is null)
            findings.Fault($"{field}.clientConfig", hook, FaultReason.Missing, "must have exactly one of url and service");
        if (url is not null && !(Uri.TryCreate(url.AsText(), UriKind.Absolute, out var parsed)
            && parsed is { Scheme: "https", UserInfo: "", Query: "", Fragment: "" }))
            findings.Fault($"{field}.clientConfig.url", url, FaultReason.Invalid, "must be an https URL without user, query or fragment");
        if (service is not null) CheckService(service, $"{field}.clientConfig.service", findings);
    }

    public static void CheckService(JsonNode service, string field, Findings findings)
    {
        foreach (var part in (ReadOnlySpan<string>)["namespace", "name"])
            findings.FaultIf(Names.Subdomain(service[part].AsText()), $"{field}.{part}", service);
        findings.Range($"{field}.port", service["port"], 1, ushort.MaxValue);
        if (service["path"].AsText() is [not '/', ..])
            findings.Fault($"{field}.path", service, FaultReason.Invalid, "must start with a '/'");
    }

    static void CheckPolicies(JsonObject hook, string field, Findings findings)
    {
        if (hook["sideEffects"] is null)
            findings.Fault($"{field}.sideEffects", hook, FaultReason.Missing, "is missing: set None or NoneOnDryRun");
        findings.OneOf($"{field}.sideEffects", hook["sideEffects"], "None", "NoneOnDryRun");
        findings.OneOf($"{field}.failurePolicy", hook["failurePolicy"], "Fail", "Ignore");
        findings.OneOf($"{field}.matchPolicy", hook["matchPolicy"], "Equivalent", "Exact");
        findings.OneOf($"{field}.reinvocationPolicy", hook["reinvocationPolicy"], "Never", "IfNeeded");
        findings.Range($"{field}.timeoutSeconds", hook["timeoutSeconds"], 1, 30);
    }

    static void CheckRule(JsonObject rule, string field, Findings findings)
    {
        foreach (var list in (ReadOnlySpan<string>)["operations", "apiGroups", "apiVersions", "resources"])
            if (rule[list] is not JsonArray { Count: > 0 })
                findings.Fault($"{field}.{list}", rule, FaultReason.Missing, "is missing: list at least one, or \"*\"");
        foreach (var operation in rule["operations"] as JsonArray ?? [])
            findings.OneOf($"{field}.operations", operation, "*", "CREATE", "UPDATE", "DELETE", "CONNECT");
        findings.OneOf($"{field}.scope", rule["scope"], "*", "Cluster", "Namespaced");
    }

    static IEnumerable<(JsonObject Item, string Field)> Items(JsonObject of, string name, string prefix) =>
        (of[name] as JsonArray ?? []).Select((item, i) => (item as JsonObject ?? [], $"{prefix}{name}[{i}]"));
}
