using System.Collections.Immutable;
using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>One entry of <c>metadata.ownerReferences</c>.</summary>
/// <param name="PodName">Null unless the owner is a pod, whose uid is that of an instance and not of a row.</param>
/// <param name="Blocks"><c>blockOwnerDeletion</c>: an owner that is deleted in the foreground waits for this object.</param>
readonly record struct OwnerReference(Uid Uid, string? PodName, bool Blocks)
{
    /// <summary>What cannot be read names nobody; neither does a uid that is none of an object's.</summary>
    public static ImmutableArray<OwnerReference> Read(ReadOnlyMemory<byte> json)
    {
        if (JsonTexts.TryParse(json) is not { ValueKind: JsonValueKind.Array } references) return [];
        var found = ImmutableArray.CreateBuilder<OwnerReference>();
        foreach (var one in references.EnumerateArray())
        {
            var isPod = JsonTexts.Text(one, "kind") == PodKind.Kind && JsonTexts.Text(one, "apiVersion") == "v1";
            var text = JsonTexts.Text(one, "uid") ?? "";
            if ((isPod ? Uid.TryParseBits(text) : Uid.TryParse(text)) is not { } uid) continue;
            if (found.Any(other => other.Uid == uid)) continue;
            found.Add(new(uid, isPod ? JsonTexts.Text(one, "name") ?? "" : null, JsonTexts.IsTrue(one, "blockOwnerDeletion")));
        }
        return found.ToImmutable();
    }
}
