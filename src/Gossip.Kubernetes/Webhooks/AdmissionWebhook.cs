using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>One entry of a webhook configuration, and which requests it applies to. Immutable.</summary>
sealed class AdmissionWebhook
{
    static readonly ConditionalWeakTable<ObjectView, AdmissionWebhook[]> Parsed = [];

    readonly Rule[] rules;
    readonly Selector namespaces, objects;
    readonly byte[] clientJson;

    sealed record Rule(string[] Operations, string[] Groups, string[] Versions, string[] Resources, string Scope);

    AdmissionWebhook(JsonObject hook)
    {
        Name = hook["name"].AsText();
        IgnoresFailure = hook["failurePolicy"].AsText() == "Ignore";
        IsExact = hook["matchPolicy"].AsText() == "Exact";
        IsReinvoked = hook["reinvocationPolicy"].AsText() == "IfNeeded";
        (namespaces, objects) = (SelectorOf(hook["namespaceSelector"]), SelectorOf(hook["objectSelector"]));
        rules = [.. (hook["rules"] as JsonArray ?? []).Select(rule => new Rule(
            Texts(rule, "operations"), Texts(rule, "apiGroups"), Texts(rule, "apiVersions"), Texts(rule, "resources"),
            rule.Below("scope").AsText()))];
        clientJson = JsonBytes.Plain(hook);
    }

    public string Name { get; }

    public bool IgnoresFailure { get; }

    /// <summary>It is not called for other versions of the resources that it names.</summary>
    public bool IsExact { get; }

    public bool IsReinvoked { get; }

    /// <summary>A new one each time, because JSON nodes are not thread-safe.</summary>
    public WebhookClient NewClient()
    {
        var hook = JsonNode.Parse(clientJson)!;
        return new(hook["clientConfig"], hook["admissionReviewVersions"], hook["timeoutSeconds"].AsInteger() ?? 10);
    }

    /// <summary>In the order in which they are called: by the name of their configuration, then as listed.</summary>
    public static IEnumerable<AdmissionWebhook> All(WebhookConfigurationKind kind, ClusterIndex cluster) =>
        cluster.ObjectsOf(kind.Kind).SelectMany(held => Parsed.GetValue(held, Read));

    /// <summary>Whether a rule names the request, if it were made in that kind's version.</summary>
    public bool HasRuleFor(AdmissionRequest request, ServedKind kind) => rules.Any(rule =>
        Has(rule.Operations, request.Verb) && Has(rule.Groups, kind.Group) && Has(rule.Versions, kind.Version)
        && rule.Scope != (kind.Namespaced ? "Cluster" : "Namespaced")
        && rule.Resources.Select(resource => resource.Split('/', 2))
            .Any(parts => Has([parts[0]], kind.Plural) && Has([parts.ElementAtOrDefault(1) ?? ""], request.Subresource)));

    /// <summary>The object selector may match the old object or the new, so that removing a label does not escape the webhook.</summary>
    public bool Selects(AdmissionRequest request) =>
        (namespaces.IsEmpty || request.NamespaceLabels() is not { } labels || namespaces.Matches(labels))
        && (objects.IsEmpty || Selects(request.Object) || Selects(request.OldObject));

    bool Selects(JsonObject? root) => root?["metadata"] is not null && objects.Matches(AdmissionRequest.LabelsOf(root));

    static AdmissionWebhook[] Read(ObjectView held) =>
        [.. (ManifestMapper.ToJson(held)["webhooks"] as JsonArray ?? []).OfType<JsonObject>().Select(hook => new AdmissionWebhook(hook))];

    static bool Has(ReadOnlySpan<string> listed, string value) => listed.Contains("*") || listed.Contains(value);

    static string[] Texts(JsonNode? rule, string field) => [.. (rule.Below(field) as JsonArray ?? []).Select(one => one.AsText())];

    static Selector SelectorOf(JsonNode? json) => Selector.TryRead(JsonBytes.Of(json), out _) ?? new Selector(Labels.Empty, []);
}
