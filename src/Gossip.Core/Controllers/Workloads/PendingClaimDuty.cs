using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Quotas;
using Gossip.Core.Templates;
using Gossip.Core.Turns;

namespace Gossip.Core.Workloads;

/// <summary>
/// Creates the claims of a StatefulSet's pods that find no node. A pod that is placed at once gets them from its node, already bound,
/// which saves a write. If both happen at the same time, the bound claim wins the name.
/// </summary>
sealed class PendingClaimDuty(Catalog objects, IMemberList members, IRowWriter writer) : IDuty
{
    static readonly TimeSpan Delay = TimeSpan.FromSeconds(1);

    readonly Dictionary<Uid, (Instant At, HashSet<PodId> Pods)> waiting = []; // by set; looked up only
    readonly HashSet<ObjectName> writing = []; // looked up only

    public bool IsFor(ObjectKind kind) => kind is StatefulSetKind;

    public void Forget(Uid uid) => waiting.Remove(uid);

    public Instant? Look(CatalogObject held, Turn turn)
    {
        var pods = held.Slots.Where(slot => slot is { IsDesired: true, Admissions.IsEmpty: true } && MissingClaims(slot).Any()).ToList();
        if (pods.Count == 0)
        {
            Forget(held.Uid);
            return null;
        }
        var hasWaited = waiting.TryGetValue(held.Uid, out var earlier);
        if (hasWaited && turn.Monotonic < earlier.At) return earlier.At;
        if (hasWaited && MayCreate(held)) Create(held, pods.Where(slot => earlier.Pods.Contains(slot.Id)), turn);
        waiting[held.Uid] = (turn.Monotonic + Delay, [.. pods.Select(slot => slot.Id)]);
        return turn.Monotonic + Delay;
    }

    /// <summary>A quota must count the last round's claims, and a restore creates its own.</summary>
    bool MayCreate(CatalogObject set)
    {
        var space = objects.Find(new ObjectName(NamespaceKind.Kind, "", set.Name.Namespace));
        var isBeingRestored = space is not null && ClaimRestore.IsUnfinished(space.Json(Fields.Annotations));
        return writing.Count == 0 && members.Authority.MayDecide && !isBeingRestored;
    }

    IEnumerable<ClaimVolume> MissingClaims(Slot slot) => slot.Template.Volumes.OfType<ClaimVolume>()
        .Where(claim => claim.IsOfPod && objects.FindEvenTerminating(ClaimBook.NameOf(claim, slot)) is null);

    void Create(CatalogObject set, IEnumerable<Slot> pods, Turn turn)
    {
        var limits = NamespaceLimits.Of(objects, set.Name.Namespace);
        var used = limits.UsedBy(objects, PersistentVolumeClaimKind.Kind, set.Name.Namespace);
        foreach (var slot in pods)
        {
            foreach (var claim in MissingClaims(slot).ToArray())
            {
                var (name, fields) = (ClaimBook.NameOf(claim, slot), slot.Claims!.TemplateOf(claim, slot));
                var isForbidden = limits.Take(used, name.Kind, path => ObjectRules.Json(fields, path)) is not null;
                if (isForbidden || fields.IsEmpty || !writing.Add(name)) continue;
                writer.Create(RowKind.Object, [.. TemplateClaim.Cells(name, fields, set)], turn, (_, _) => writing.Remove(name));
            }
        }
    }
}
