using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>
/// Which node has the files of a claim. Nodes that do not reach each other may each bind it, so each writes a cell of its own, and the
/// earliest counts: a node that was cut off must not replace a volume that has been in use with an empty one. (W5.)
/// </summary>
/// <param name="Node">Its name.</param>
/// <param name="Reclaim"><c>Delete</c> or <c>Retain</c>, as the claim's class said then; empty for a PersistentVolume.</param>
readonly record struct ClaimBinding(Stamp At, string Node, string Reclaim)
{
    /// <summary>Readers see a binding as these annotations. A claim that is created with them, as from a backup, is bound.</summary>
    public const string NodeAnnotation = "volume.kubernetes.io/selected-node", ReclaimAnnotation = "gossip.dev/reclaim-policy";

    /// <inheritdoc cref="NodeAnnotation"/>
    public const string ReplicatedAnnotation = "gossip.dev/replicated";

    public static (string Field, ReadOnlyMemory<byte> Value) ReplicatedCell { get; } = ("gossip.replicated", "true"u8.ToArray());

    /// <summary>Stored, so that a class that appears later changes no volume. It is never undone.</summary>
    public bool IsReplicated { get; init; }

    /// <summary>The one that counts, with the node that has the files now; null for a claim without any, and for other objects.</summary>
    public static ClaimBinding? Of(CatalogObject claim) => FirstOf(claim) is not { } first ? null : first with
    {
        Node = ClaimOwner.Of(claim.Row)?.Node ?? first.Node,
        IsReplicated = first.IsReplicated || claim.Row[ReplicatedCell.Field] is not null,
    };

    static ClaimBinding? FirstOf(CatalogObject claim)
    {
        if (ObjectKinds.RoleOf(claim.Name) != KindRole.Claim) return null;
        ClaimBinding? first = null;
        foreach (var cell in claim.Row)
            if (Read(cell) is { } binding && binding.Precedes(first)) first = binding;
        if (first is not null || JsonTexts.TryParse(claim.Json(Fields.Annotations)) is not { } annotations) return first;
        return JsonTexts.Text(annotations, NodeAnnotation) is { Length: > 0 } node
            ? new ClaimBinding(claim.CreatedAt, node, JsonTexts.Text(annotations, ReclaimAnnotation) ?? "")
            {
                IsReplicated = JsonTexts.Text(annotations, ReplicatedAnnotation) == "true",
            }
            : null;
    }

    /// <summary>When the claim got a place for its files, be that a PersistentVolume or a node; null while it has none.</summary>
    public static ClaimBinding? FirstUseOf(CatalogObject claim) => VolumeBinding.Of(claim) is { } given ? new(given.At, "", "") : Of(claim);

    public bool Precedes(ClaimBinding? other) =>
        other is not { } rival || (At != rival.At ? At.CompareTo(rival.At) : string.CompareOrdinal(Node, rival.Node)) < 0;

    public (string Field, ReadOnlyMemory<byte> Value) ToCell() => (
        Fields.BoundPrefix + NodeId.Of(Node),
        Encoding.UTF8.GetBytes(string.Create(CultureInfo.InvariantCulture, $"{At.Value} {Node} {Reclaim}")));

    /// <summary>A claim's annotations, as JSON, with this binding in them.</summary>
    public ReadOnlyMemory<byte> ShownIn(ReadOnlyMemory<byte> annotations)
    {
        var shown = new JsonObject();
        if (JsonTexts.TryParse(annotations) is { ValueKind: JsonValueKind.Object } written)
            foreach (var one in written.EnumerateObject()) shown[one.Name] = JsonTexts.Scalar(one.Value);
        shown[NodeAnnotation] = Node;
        if (Reclaim.Length > 0) shown[ReclaimAnnotation] = Reclaim;
        if (IsReplicated) shown[ReplicatedAnnotation] = "true";
        else shown.Remove(ReplicatedAnnotation);
        return Encoding.UTF8.GetBytes(shown.ToJsonString());
    }

    static ClaimBinding? Read(in Cell cell) =>
        cell.Field.StartsWith(Fields.BoundPrefix, StringComparison.Ordinal)
        && Encoding.UTF8.GetString(cell.Value.Span).Split(' ') is [var stamp, { Length: > 0 } node, var reclaim]
        && ulong.TryParse(stamp, NumberStyles.None, CultureInfo.InvariantCulture, out var at)
            ? new ClaimBinding(new Stamp(at), node, reclaim)
            : null;
}
