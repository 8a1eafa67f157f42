using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>All that Core reads of an Ingress: the Services that it leads to.</summary>
static class IngressBackends
{
    public const string Kind = "Ingress";

    public static bool IsIngress(ObjectName name) => name.Kind == Kind;

    public static IEnumerable<string> Of(IEnumerable<ObjectField> ingress) => ingress
        .Where(field => field.Path.StartsWith("spec.", StringComparison.Ordinal))
        .SelectMany(field => JsonTexts.TryParse(field.Json) is { } json ? BackendsIn(json) : []);

    static IEnumerable<string> BackendsIn(JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Array) return json.EnumerateArray().SelectMany(BackendsIn);
        if (json.ValueKind != JsonValueKind.Object) return [];
        return JsonTexts.Member(json, "service", JsonValueKind.Object) is { } service && JsonTexts.Text(service, "name") is { } name
            ? [name]
            : json.EnumerateObject().SelectMany(member => BackendsIn(member.Value));
    }
}
