using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Claims;

/// <summary>What a PersistentVolumeClaim asks for.</summary>
/// <param name="Storage">Bytes.</param>
/// <param name="Class">Null where it names none, which is another thing than the empty name.</param>
/// <param name="Selector">Of the volume's labels; null for any.</param>
/// <param name="VolumeName">The one that it wants; empty for any.</param>
sealed record ClaimTerms(
    long Storage, ImmutableArray<string> AccessModes, string? Class, Selector? Selector, string VolumeName, bool IsBlock)
{
    /// <param name="json">The value of a field; empty when the object does not have it.</param>
    public static ClaimTerms Read(Func<string, ReadOnlyMemory<byte>> json)
    {
        JsonElement Of(string field) => JsonTexts.TryParse(json(field)) ?? default;
        return new ClaimTerms(
            VolumeSpec.ReadStorage(JsonTexts.Member(Of("spec.resources"), "requests", JsonValueKind.Object) ?? default),
            VolumeSpec.Texts(Of("spec.accessModes")), StorageClassKind.NamedBy(json),
            json("spec.selector") is { IsEmpty: false } selector ? Selector.TryRead(selector, out _) : null,
            VolumeSpec.Text(Of("spec.volumeName")) ?? "", VolumeSpec.Text(Of("spec.volumeMode")) == "Block");
    }

    /// <summary>A claim that names neither a class nor a volume gets the class that a user has marked as the default.</summary>
    public ClaimTerms OrDefault(string? defaultClass) =>
        Class is null && VolumeName.Length == 0 && Selector is null ? this with { Class = defaultClass } : this;
}
