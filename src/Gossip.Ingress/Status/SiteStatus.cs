using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Ingress.Status;

/// <summary>One host and path of an Ingress, and whether visitors get it.</summary>
/// <param name="Url">Its host is <c>*</c> for a rule without one.</param>
/// <param name="Problem">The cause and the remedy; empty if it is served.</param>
/// <param name="IsPending">The problem should end by itself within seconds.</param>
sealed record SiteStatus(string Namespace, string Ingress, string Service, string Url, string Problem, bool IsPending)
{
    public static SiteStatus Read(JsonNode? json) => new(
        json.Below("namespace").AsText(), json.Below("ingress").AsText(), json.Below("service").AsText(), json.Below("url").AsText(),
        json.Below("problem").AsText(), json.Below("pending")?.ToString() == "true");

    public JsonNode ToJson() => new JsonObject
    {
        ["namespace"] = Namespace,
        ["ingress"] = Ingress,
        ["service"] = Service,
        ["url"] = Url,
        ["problem"] = Problem,
        ["pending"] = IsPending,
    };

    public override string ToString() => Problem.Length == 0 ? Url : $"{Url} is not served: {Problem}";
}
