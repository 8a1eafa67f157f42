using System.Text.Json.Nodes;
using Gossip.Core.Templates;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>Which requests a webhook, a policy or a binding applies to. Immutable.</summary>
/// <param name="rulesField">The field of <paramref name="json"/> that lists the rules.</param>
sealed class RequestMatch(JsonNode? json, string rulesField = "resourceRules")
{
    readonly Rule[] rules = RulesOf(json.Below(rulesField)), excluded = RulesOf(json.Below("excludeResourceRules"));
    readonly Selector namespaces = SelectorOf(json.Below("namespaceSelector")), objects = SelectorOf(json.Below("objectSelector"));

    /// <summary>It does not apply to other versions of the resources that it names.</summary>
    readonly bool isExact = json.Below("matchPolicy").AsText() == "Exact";

    sealed record Rule(string[] Operations, string[] Groups, string[] Versions, string[] Resources, string[] Names, string Scope)
    {
        /// <summary>Whether it names the request, if that were made in the kind's version.</summary>
        public bool Covers(AdmissionRequest request, ServedKind kind) =>
            Has(Operations, request.Verb) && Has(Groups, kind.Group) && Has(Versions, kind.Version)
            && Scope != (kind.Namespaced ? "Cluster" : "Namespaced")
            && (Names.Length == 0 || Names.Contains(request.Name.Name))
            && Resources.Select(resource => resource.Split('/', 2))
                .Any(parts => Has([parts[0]], kind.Plural) && Has([parts.ElementAtOrDefault(1) ?? ""], request.Subresource));
    }

    public static Selector SelectorOf(JsonNode? json) => Selector.TryRead(JsonBytes.Of(json), out _) ?? new Selector(Labels.Empty, []);

    /// <summary>The version that the rules name the request in; null if they do not name it.</summary>
    /// <param name="versions">See <see cref="AdmissionRequest.Versions"/>.</param>
    public ServedKind? VersionFor(AdmissionRequest request, Lazy<ServedKind[]> versions) =>
        Find(excluded, request, versions) is null ? Find(rules, request, versions) : null;

    /// <summary>For a binding, which narrows its policy only if it has rules.</summary>
    public bool Keeps(AdmissionRequest request, Lazy<ServedKind[]> versions) =>
        Find(excluded, request, versions) is null && (rules.Length == 0 || Find(rules, request, versions) is not null);

    /// <summary>The object selector may match the old object or the new, so that removing a label does not escape it.</summary>
    public bool Selects(AdmissionRequest request) =>
        (namespaces.IsEmpty || request.NamespaceLabels() is not { } labels || namespaces.Matches(labels))
        && (objects.IsEmpty || Selects(request.Object) || Selects(request.OldObject));

    bool Selects(JsonObject? root) => root?["metadata"] is not null && objects.Matches(AdmissionRequest.LabelsOf(root));

    ServedKind? Find(Rule[] among, AdmissionRequest request, Lazy<ServedKind[]> versions) =>
        versions.Value.Take(isExact ? 1 : int.MaxValue).FirstOrDefault(kind => among.Any(rule => rule.Covers(request, kind)));

    static Rule[] RulesOf(JsonNode? list) => [.. (list as JsonArray ?? []).Select(rule => new Rule(
        Texts(rule, "operations"), Texts(rule, "apiGroups"), Texts(rule, "apiVersions"), Texts(rule, "resources"),
        Texts(rule, "resourceNames"), rule.Below("scope").AsText()))];

    static bool Has(ReadOnlySpan<string> listed, string value) => listed.Contains("*") || listed.Contains(value);

    static string[] Texts(JsonNode? rule, string field) => [.. (rule.Below(field) as JsonArray ?? []).Select(one => one.AsText())];
}
