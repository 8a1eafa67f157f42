using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Ingress.Status;

enum SiteState : byte
{
    Served,

    /// <summary>It is served until its certificate expires, which no node renews.</summary>
    Unrenewed,

    /// <summary>Its pods are starting, or it is scaled to none.</summary>
    NoPod,

    /// <summary>Its certificate is being ordered.</summary>
    Pending,

    /// <summary>The cluster is not set up for it, or its own namespace serves it otherwise. That may be what its owner wants.</summary>
    Unserved,

    /// <summary>The cluster tries to serve it, and cannot.</summary>
    Failed,
}

/// <summary>One host and path of an Ingress, and whether visitors get it.</summary>
/// <param name="Url">Its host is <c>*</c> for a rule without one.</param>
/// <param name="Problem">The cause and the remedy; empty if there is none.</param>
/// <param name="OnlyNode">The node that serves it, if no other does; else empty.</param>
sealed record SiteStatus(string Namespace, string Ingress, string Service, string Url, SiteState State, string Problem, string OnlyNode)
{
    public static SiteStatus Read(JsonNode? json) => new(
        json.Below("namespace").AsText(), json.Below("ingress").AsText(), json.Below("service").AsText(), json.Below("url").AsText(),
        Enum.TryParse<SiteState>(json.Below("state").AsText(), out var state) ? state : SiteState.Unserved,
        json.Below("problem").AsText(), json.Below("onlyNode").AsText());

    public JsonNode ToJson() => new JsonObject
    {
        ["namespace"] = Namespace,
        ["ingress"] = Ingress,
        ["service"] = Service,
        ["url"] = Url,
        ["state"] = State.ToString(),
        ["problem"] = Problem,
        ["onlyNode"] = OnlyNode,
    };

    public override string ToString() => State switch
    {
        SiteState.Served => Url,
        SiteState.Unrenewed => $"{Url}: {Problem}",
        _ => $"{Url} is not served: {Problem}",
    };
}
