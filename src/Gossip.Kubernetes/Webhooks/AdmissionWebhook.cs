using System.Runtime.CompilerServices;
using System.Text.Json.Nodes;
using Gossip.Core.View;
using Gossip.Kubernetes.Cel;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>One entry of a webhook configuration, and which requests it applies to. Immutable.</summary>
sealed class AdmissionWebhook
{
    static readonly ConditionalWeakTable<ObjectView, AdmissionWebhook[]> Parsed = [];

    readonly byte[] clientJson;

    AdmissionWebhook(JsonObject hook)
    {
        Name = hook["name"].AsText();
        IgnoresFailure = hook["failurePolicy"].AsText() == "Ignore";
        IsReinvoked = hook["reinvocationPolicy"].AsText() == "IfNeeded";
        Match = new RequestMatch(hook, "rules");
        Conditions = MatchConditions.Compile(hook, AdmissionVariables.Types);
        clientJson = JsonBytes.Plain(hook);
    }

    public string Name { get; }

    public bool IgnoresFailure { get; }

    public RequestMatch Match { get; }

    public CelProgram[] Conditions { get; }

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

    static AdmissionWebhook[] Read(ObjectView held) =>
        [.. (ManifestMapper.ToJson(held)["webhooks"] as JsonArray ?? []).OfType<JsonObject>().Select(hook => new AdmissionWebhook(hook))];
}
