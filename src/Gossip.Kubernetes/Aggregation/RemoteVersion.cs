using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Aggregation;

/// <summary>An extension API server's group version in discovery.</summary>
/// <param name="Resources">Of its APIResourceList; null if it did not respond, or was not asked.</param>
sealed record RemoteVersion(string Group, string Version, JsonArray? Resources)
{
    /// <summary>As an APIVersionDiscovery. Clients warn about a stale one and carry on.</summary>
    public JsonObject Aggregated()
    {
        var all = (Resources ?? []).OfType<JsonObject>().ToLookup(one => one["name"].AsText().Split('/')[0]);
        return new JsonObject
        {
            ["version"] = Version,
            ["freshness"] = Resources is null ? "Stale" : "Current",
            ["resources"] = new JsonArray([.. all.Select(Resource)]),
        };
    }

    JsonNode Resource(IGrouping<string, JsonObject> entries)
    {
        // Custom metrics are subresources without a parent. Clients know such a resource by its empty kind.
        var own = entries.FirstOrDefault(one => one["name"].AsText() == entries.Key);
        return new JsonObject
        {
            ["resource"] = entries.Key,
            ["responseKind"] = own is null ? new JsonObject() : KindOf(own),
            ["scope"] = $"{(own ?? entries.First())["namespaced"]}" == "true" ? "Namespaced" : "Cluster",
            ["singularResource"] = own.Below("singularName").AsText(),
            ["verbs"] = Texts(own, "verbs"),
            ["shortNames"] = Texts(own, "shortNames"),
            ["categories"] = Texts(own, "categories"),
            ["subresources"] = new JsonArray([.. entries.Where(one => one["name"].AsText() != entries.Key).Select(one => new JsonObject
            {
                ["subresource"] = one["name"].AsText()[(entries.Key.Length + 1)..],
                ["responseKind"] = KindOf(one),
                ["verbs"] = Texts(one, "verbs"),
            })]),
        };
    }

    JsonObject KindOf(JsonObject entry) => new()
    {
        ["group"] = entry["group"].AsText() is { Length: > 0 } group ? group : Group,
        ["version"] = entry["version"].AsText() is { Length: > 0 } version ? version : Version,
        ["kind"] = entry["kind"].AsText(),
    };

    /// <summary>One server's wrong types must not make the whole document unreadable.</summary>
    static JsonArray Texts(JsonObject? entry, string field) =>
        new([.. (entry.Below(field) as JsonArray ?? []).Select(text => (JsonNode)text.AsText())]);
}
