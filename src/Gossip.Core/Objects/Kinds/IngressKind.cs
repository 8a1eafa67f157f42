using System.Text.Json;
using Gossip.Core.Primitives;

namespace Gossip.Core.Kinds;

/// <summary>A port of a Service that an Ingress leads to.</summary>
/// <param name="PortName">Empty if the port is given by its number.</param>
readonly record struct IngressBackend(string Service, string PortName, ushort Port);

/// <summary>All that Core reads of an Ingress is its backends.</summary>
sealed class IngressKind : ObjectKind
{
    public const string Kind = "Ingress";

    public override KindRole Role => KindRole.Ingress;

    public static IEnumerable<IngressBackend> BackendsOf(IEnumerable<ObjectField> ingress) => ingress
        .Where(field => field.Path.StartsWith("spec.", StringComparison.Ordinal))
        .SelectMany(field => JsonTexts.TryParse(field.Json) is { } json ? BackendsIn(json) : []);

    static IEnumerable<IngressBackend> BackendsIn(JsonElement json)
    {
        if (json.ValueKind == JsonValueKind.Array) return json.EnumerateArray().SelectMany(BackendsIn);
        if (json.ValueKind != JsonValueKind.Object) return [];
        if (JsonTexts.Member(json, "service", JsonValueKind.Object) is not { } service || JsonTexts.Text(service, "name") is not { } name)
            return json.EnumerateObject().SelectMany(member => BackendsIn(member.Value));
        var port = JsonTexts.Member(service, "port", JsonValueKind.Object) ?? default;
        var written = JsonTexts.Member(port, "number", JsonValueKind.Number);
        var number = written is { } given && given.TryGetUInt16(out var read) ? read : default;
        return [new(name, JsonTexts.Text(port, "name") ?? "", number)];
    }
}
