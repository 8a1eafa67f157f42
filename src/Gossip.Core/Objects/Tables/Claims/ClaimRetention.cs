using System.Globalization;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>
/// A StatefulSet's <c>persistentVolumeClaimRetentionPolicy</c>. Each claim that a pod has under it gets a copy, and only those claims are
/// ever deleted by it.
/// </summary>
/// <param name="Sized">How often the set's ordinals had changed. A node that has heard of fewer changes must not judge the claim.</param>
readonly record struct ClaimRetention(Uid Set, bool GoesWithSet, bool GoesWithOrdinal, ulong Sized)
{
    /// <summary>Grows when the set is created again around its orphaned pods. It then owns their claims again.</summary>
    public uint Creation { get; init; }

    public static ClaimRetention Of(CatalogObject set)
    {
        var policy = JsonTexts.TryParse(set.Json("spec.persistentVolumeClaimRetentionPolicy")) ?? default;
        ulong WritesOf(string field) => set.Row[field]?.Generation ?? 0;
        // A change in a minority counts only in the last of these.
        var sized = WritesOf(Fields.Replicas) + WritesOf(StatefulSetKind.OrdinalsField) + WritesOf(Fields.Raised);
        return new ClaimRetention(
            set.Uid, JsonTexts.Text(policy, "whenDeleted") == "Delete", JsonTexts.Text(policy, "whenScaled") == "Delete", sized)
        {
            Creation = set.Row[Fields.Deleting]?.Generation ?? 0,
        };
    }

    /// <summary>The copy that a claim has of this set's policy; null for none.</summary>
    public ClaimRetention? CopyIn(CatalogObject claim) =>
        Encoding.UTF8.GetString(claim.Json(Fields.Retention).Span).Split(' ') is [var set, var deleted, var scaled, var sized, .. var more]
        && Uid.TryParse(set) == Set && ulong.TryParse(sized, NumberStyles.None, CultureInfo.InvariantCulture, out var generation)
            ? new ClaimRetention(Set, deleted == bool.TrueString, scaled == bool.TrueString, generation)
            {
                Creation = more is [var text, ..] && uint.TryParse(text, CultureInfo.InvariantCulture, out var creation) ? creation : 0,
            }
            : null;

    /// <summary>
    /// The cells that put a claim under this policy. Its owners are written only when the policy changes: <c>--cascade=orphan</c> takes
    /// the set out of them, and that must stand.
    /// </summary>
    /// <param name="claim">Null for one that is being made.</param>
    public IEnumerable<(string, ReadOnlyMemory<byte>)> ChangesTo(CatalogObject? claim, CatalogObject set)
    {
        if (set.IsDeleting) yield break; // the claims of orphaned pods have no owner
        var had = (claim is null ? null : CopyIn(claim)) ?? default;
        if (had.Creation < Creation) had = had with { GoesWithSet = false };
        if ((had.GoesWithSet, had.GoesWithOrdinal) == (GoesWithSet, GoesWithOrdinal)) yield break;
        yield return (Fields.Retention, Encoding.UTF8.GetBytes(string.Create(
            CultureInfo.InvariantCulture, $"{Set} {GoesWithSet} {GoesWithOrdinal} {Sized}{(Creation > 0 ? $" {Creation}" : "")}")));
        if (had.GoesWithSet != GoesWithSet) yield return (Fields.OwnerReferences, OwnersOf(claim, set));
    }

    byte[] OwnersOf(CatalogObject? claim, CatalogObject set)
    {
        List<string> owners = [];
        if (claim is not null && JsonTexts.TryParse(claim.Json(Fields.OwnerReferences)) is { ValueKind: JsonValueKind.Array } named)
            foreach (var owner in named.EnumerateArray())
                if (Uid.TryParse(JsonTexts.Text(owner, "uid") ?? "") != Set) owners.Add(owner.GetRawText());
        if (GoesWithSet)
            owners.Add(new JsonObject
            {
                ["apiVersion"] = set.Birth.ApiVersion, ["kind"] = set.Name.Kind, ["name"] = set.Name.Name, ["uid"] = set.ShownUid,
            }.ToJsonString());
        return Encoding.UTF8.GetBytes($"[{string.Join(',', owners)}]");
    }
}
