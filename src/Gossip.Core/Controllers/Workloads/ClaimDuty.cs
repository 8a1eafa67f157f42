using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>Keeps the claims of a StatefulSet under its <see cref="ClaimRetention"/>, and deletes those that go with their pod.</summary>
sealed class ClaimDuty(Catalog objects, IMemberList members, IRowWriter writer) : IDuty
{
    static readonly TimeSpan LookAgain = TimeSpan.FromMilliseconds(200);

    readonly HashSet<Uid> writing = []; // looked up only

    public bool IsFor(ObjectKind kind) => kind is StatefulSetKind;

    public Instant? Look(CatalogObject held, Turn turn)
    {
        if (held.Spec is not { Template: not null } spec) return null; // a set that cannot be read wants no pods, and keeps its files
        var policy = ClaimRetention.Of(held);
        var used = held.Slots.Select(slot => slot.Id.Key).Concat(spec.Keys).ToHashSet();
        WriteDone done = (written, _) => writing.Remove(written);
        foreach (var (claim, ordinal) in ClaimsOf(held).ToArray())
        {
            var copy = policy.CopyIn(claim);
            if (copy is null ? !used.Contains(ordinal) : copy.Value.Sized > policy.Sized) continue;
            if (policy.GoesWithOrdinal && copy is { GoesWithOrdinal: true } && !used.Contains(ordinal))
            {
                // The other side may have scaled the set up again, and files cannot be brought back.
                if (members.Authority.MayDecideOn(claim.CreatedAt) && writing.Add(claim.Uid))
                    ObjectEnd.Begin(claim, grace: null, writer, turn, done);
                continue;
            }
            // A claim that an earlier policy retained stays retained.
            var its = policy with { GoesWithOrdinal = policy.GoesWithOrdinal && used.Contains(ordinal) };
            if (its.ChangesTo(claim, held).ToArray() is { Length: > 0 } cells && writing.Add(claim.Uid))
                writer.Edit(claim.Uid, cells, turn, done);
        }
        return writing.Count > 0 ? turn.Monotonic + LookAgain : null;
    }

    IEnumerable<(CatalogObject Claim, SlotKey Ordinal)> ClaimsOf(CatalogObject set)
    {
        foreach (var volume in StatefulSetKind.ClaimTemplates(set.Json).Keys)
        {
            var first = new ObjectName(PersistentVolumeClaimKind.Kind, set.Name.Namespace, $"{volume}-{set.Name.Name}-");
            foreach (var claim in objects.Between(first, first with { Name = first.Name + ':' })) // ':' follows the digits
                if (!claim.IsDeleting && uint.TryParse(
                    claim.Name.Name.AsSpan(first.Name.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
                    && claim.Name.Name == string.Create(CultureInfo.InvariantCulture, $"{first.Name}{ordinal}"))
                    yield return (claim, new SlotKey(ordinal));
        }
    }
}
