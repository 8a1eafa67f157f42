using Gossip.Core.Replication;

namespace Gossip.Core.Tables;

/// <summary>Where an object comes from, by the annotations that <c>gossip apply</c> gives it. Searching spares a parse per pod.</summary>
static class ObjectOrigin
{
    /// <summary>From a Compose file, a unit or a Score file.</summary>
    public static bool IsConverted(CatalogObject held) => IsConverted(held.Json(Fields.Annotations));

    public static bool IsConverted(ReadOnlyMemory<byte> annotations) => annotations.Span.IndexOf("\"gossip.dev/checksum\""u8) >= 0;

    /// <summary>By the labels that Compose services have had in every release, and that Score's workloads and components lack.</summary>
    public static bool IsComposeService(CatalogObject held) => IsConverted(held) && held.Spec?.Template?.Labels is { } labels
        && labels["app.kubernetes.io/part-of"] is not null
        && (labels["gossip.dev/score-workload"] ?? labels["gossip.dev/component"]) is null;

    /// <summary>From any file, by <c>gossip apply</c> or a host app.</summary>
    public static bool IsApplied(CatalogObject held) => IsConverted(held) || Has(held, "\"gossip.dev/applied\""u8);

    static bool Has(CatalogObject held, ReadOnlySpan<byte> key) => held.Json(Fields.Annotations).Span.IndexOf(key) >= 0;
}
