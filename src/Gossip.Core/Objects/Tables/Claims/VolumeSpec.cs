using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Claims;

/// <summary>A PersistentVolume: what it is, and whose.</summary>
/// <param name="Row">Its object.</param>
/// <param name="Class">The name by which claims ask for it; empty for none.</param>
/// <param name="Source">As a pod mounts it; null for a kind of volume that is not there in this version.</param>
/// <param name="Nodes">Those that can reach it.</param>
/// <param name="Claim">Namespace and name of the claim that has it, or for which its user keeps it; null for any.</param>
/// <param name="ClaimUid">Of the claim that has it, also once that is gone; empty while none had it.</param>
/// <param name="GoesWithClaim">It is deleted once its claim is.</param>
sealed record VolumeSpec(
    Uid Row, string Name, long Capacity, ImmutableArray<string> AccessModes, string Class, Labels Labels, bool IsBlock, Volume? Source,
    NodeAffinity Nodes, (string Namespace, string Name)? Claim, string ClaimUid, bool GoesWithClaim)
{
    static readonly string[] Kinds = ["hostPath", "local", "nfs"];

    /// <summary>Its files are on the machine that mounts it: a claim stays where its first pod ran.</summary>
    public bool IsOfMachine => Source is HostPathVolume;

    public bool IsOf(Uid claim) => Uid.TryParse(ClaimUid) == claim;

    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    /// <param name="faults">Gets what is wrong with it.</param>
    public static VolumeSpec Read(Uid row, string name, Func<string, ReadOnlyMemory<byte>> json, TemplateFaults faults)
    {
        JsonElement Of(string field) => JsonTexts.TryParse(json(field)) ?? default;
        var options = Texts(Of("spec.mountOptions"));
        var kind = Array.Find(Kinds, one => Of($"spec.{one}").ValueKind == JsonValueKind.Object);
        var source = kind is null ? null : new VolumeReader(faults).ReadLasting(kind, Of($"spec.{kind}"), name, options);
        var nodes = JsonTexts.Member(Of("spec.nodeAffinity"), "required", JsonValueKind.Object) is { } required
            ? new NodeAffinity(new NodeAffinityReader(faults).ReadSelector(required, "spec.nodeAffinity.required"), [])
            : NodeAffinity.None;
        var claim = Of("spec.claimRef");
        return new VolumeSpec(
            row, name, ReadStorage(Of("spec.capacity")), Texts(Of("spec.accessModes")), Core.Kinds.StorageClassKind.NamedBy(json) ?? "",
            Of("metadata.labels") is { ValueKind: JsonValueKind.Object } labels && JsonTexts.TryReadLabels(labels) is { } read
                ? read
                : Labels.Empty,
            Text(Of("spec.volumeMode")) == "Block", faults.IsEmpty ? source : null, nodes,
            JsonTexts.Text(claim, "name") is { } of ? (JsonTexts.Text(claim, "namespace") ?? "", of) : null,
            JsonTexts.Text(claim, "uid") ?? "", Text(Of("spec.persistentVolumeReclaimPolicy")) == "Delete");
    }

    /// <summary>Bytes; 0 for what is no amount.</summary>
    internal static long ReadStorage(JsonElement amounts) =>
        amounts.ValueKind == JsonValueKind.Object && amounts.TryGetProperty("storage", out var storage)
        && storage.ValueKind is JsonValueKind.String or JsonValueKind.Number
        && Quantity.TryReadWhole(JsonTexts.Scalar(storage), out var bytes, out _) ? bytes : 0;

    internal static string? Text(JsonElement value) => value.ValueKind == JsonValueKind.String ? JsonTexts.Scalar(value) : null;

    internal static ImmutableArray<string> Texts(JsonElement list) =>
        list.ValueKind == JsonValueKind.Array ? [.. list.EnumerateArray().Select(JsonTexts.Scalar)] : [];
}
