using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Wire;

namespace Gossip.Core.Tables;

/// <summary>
/// The desired objects, by uid and by name. Two partitions may each make an object of one name: one of them
/// counts, the others show NameConflict until somebody deletes the name. A row whose birth cannot be read stays in
/// the tables and out of here.
/// </summary>
sealed class Catalog
{
    readonly Dictionary<Uid, CatalogObject> byUid = []; // looked up only, several times for each change of a pod
    readonly SortedSet<Uid> instances = [], others = [];
    readonly Dictionary<ObjectName, SortedSet<Uid>> byName = []; // looked up only
    readonly SortedSet<ObjectName> names = [];
    readonly Dictionary<KindRole, SortedSet<Uid>> byRole = []; // looked up only
    readonly SortedSet<Uid> copies = [];

    /// <summary>Written by <see cref="SlotTable"/>.</summary>
    public SleepingSlots Sleeping { get; } = new();

    /// <summary>The copies of the voters' registers, in order of uid.</summary>
    public IEnumerable<CatalogObject> Copies => copies.Select(uid => byUid[uid]);

    /// <summary>In order of uid, the instances last.</summary>
    public IEnumerable<CatalogObject> All => others.Concat(instances).Select(uid => byUid[uid]);

    /// <summary>In order of uid. Visiting 100,000 instances would hold up a node for a noticeable time.</summary>
    public IEnumerable<CatalogObject> WithoutInstances => others.Select(uid => byUid[uid]);

    /// <summary>In order of kind, namespace and name.</summary>
    public IEnumerable<CatalogObject> ByName
    {
        get
        {
            foreach (var name in names)
                foreach (var uid in byName[name])
                    yield return byUid[uid];
        }
    }

    /// <summary>Those of a role that count, in order of uid.</summary>
    internal IEnumerable<CatalogObject> OfRole(KindRole role)
    {
        if (!byRole.TryGetValue(role, out var uids)) yield break;
        foreach (var uid in uids)
            if (byUid[uid] is { IsDeleting: false, NameConflict: false } held) yield return held;
    }

    /// <summary>Those from one name to another, both included, in order of name.</summary>
    public IEnumerable<CatalogObject> Between(ObjectName first, ObjectName last) => names.GetViewBetween(first, last).SelectMany(Every);

    /// <summary>Those of a kind in a namespace that count, in order of name.</summary>
    public IEnumerable<CatalogObject> OfKind(string kind, string @namespace) =>
        Between(new ObjectName(kind, @namespace, ""), new ObjectName(kind, @namespace, "\uffff"))
            .Where(held => held is { IsDeleting: false, NameConflict: false });

    /// <summary>Every object in a namespace, in order of name. It takes two lookups for each kind.</summary>
    public IEnumerable<CatalogObject> InNamespace(string @namespace)
    {
        if (names.Count == 0) yield break;
        var last = names.Max;
        for (var kind = names.Min.Kind; ; kind = names.GetViewBetween(new ObjectName(kind + '\0', "", ""), last).Min.Kind)
        {
            foreach (var found in Between(new ObjectName(kind, @namespace, ""), new ObjectName(kind, @namespace + '\0', "")))
                yield return found;
            if (kind == last.Kind) yield break;
        }
    }

    public CatalogObject? Find(Uid uid) => byUid.GetValueOrDefault(uid);

    /// <summary>The one that counts under a name; null when all are being deleted, or there is none.</summary>
    public CatalogObject? Find(ObjectName name)
    {
        if (!byName.TryGetValue(name, out var uids)) return null;
        if (uids.Count == 1) return byUid[uids.Min] is { IsDeleting: false, NameConflict: false } only ? only : null;
        return Every(name).FirstOrDefault(found => !found.IsDeleting && !found.NameConflict);
    }

    /// <summary>Like <see cref="Find(ObjectName)"/>, or else one that a finalizer keeps from being deleted.</summary>
    public CatalogObject? FindEvenTerminating(ObjectName name) => Find(name) ?? Every(name).LastOrDefault(held => held.HasFinalizers);

    /// <summary>Every object of a name, those being deleted too.</summary>
    public IEnumerable<CatalogObject> Every(ObjectName name)
    {
        if (!byName.TryGetValue(name, out var uids)) yield break;
        foreach (var uid in uids) yield return byUid[uid];
    }

    /// <summary>Takes a change of an object's row; null when its birth cannot be read. A removed one is returned as it was.</summary>
    internal CatalogObject? Apply(in RowChange change)
    {
        if (change.After is not { } row)
        {
            if (!byUid.Remove(change.Uid, out var gone)) return null;
            SetOf(gone.Name).Remove(gone.Uid);
            copies.Remove(gone.Uid);
            var left = byName[gone.Name];
            left.Remove(gone.Uid);
            if (left.Count == 0 && names.Remove(gone.Name)) byName.Remove(gone.Name);
            byRole[ObjectKinds.RoleOf(gone.Name)].Remove(gone.Uid);
            if (byName.Capacity > 1024 && byName.Count < byName.Capacity / 8) byName.TrimExcess();
            if (byUid.Capacity > 1024 && byUid.Count < byUid.Capacity / 8) byUid.TrimExcess();
            return gone;
        }
        if (!byUid.TryGetValue(row.Uid, out var held))
        {
            if (TryReadBirth(row) is not { } birth) return null;
            held = new CatalogObject { Uid = row.Uid, Birth = birth };
            byUid.Add(row.Uid, held);
            SetOf(birth.Name).Add(row.Uid);
            if (birth.IsCopy) copies.Add(row.Uid);
            if (names.Add(birth.Name)) byName.Add(birth.Name, []);
            byName[birth.Name].Add(row.Uid);
            var role = ObjectKinds.RoleOf(birth.Name);
            if (!byRole.ContainsKey(role)) byRole.Add(role, []);
            byRole[role].Add(row.Uid);
        }
        held.Take(row);
        return held;
    }

    SortedSet<Uid> SetOf(ObjectName name) => InstanceId.Of(name) is null ? others : instances;

    /// <summary>Decides anew which object of a name counts; returns those for which that changed.</summary>
    internal List<CatalogObject> Judge(ObjectName name)
    {
        CatalogObject? counting = null;
        foreach (var candidate in Every(name))
            if (!candidate.IsDeleting && (counting is null || Outranks(candidate, counting))) counting = candidate;
        var turned = new List<CatalogObject>();
        foreach (var candidate in Every(name))
        {
            var conflict = !candidate.IsDeleting && candidate != counting;
            if (candidate.NameConflict == conflict) continue;
            candidate.NameConflict = conflict;
            turned.Add(candidate);
        }
        return turned;
    }

    /// <summary>
    /// Of two copies of a register the later version counts, and of two claims the one bound first. Otherwise a provisional object
    /// loses: to a regular one, and to an earlier provisional one. Of two regular objects the later counts.
    /// </summary>
    static bool Outranks(CatalogObject one, CatalogObject other)
    {
        if (one.Count != other.Count) return one.Count > other.Count;
        var (bound, rival) = (ClaimBinding.FirstUseOf(one), ClaimBinding.FirstUseOf(other));
        if ((bound?.At, bound?.Node) != (rival?.At, rival?.Node)) return bound?.Precedes(rival) == true;
        if (one.Birth.IsProvisional != other.Birth.IsProvisional) return other.Birth.IsProvisional;
        var isLater = one.CreatedAt.CompareTo(other.CreatedAt) >= 0;
        return one.Birth.IsProvisional ? !isLater : isLater;
    }

    /// <summary>Null when it cannot be read.</summary>
    public static ObjectBirth? TryReadBirth(Row row)
    {
        try
        {
            return ObjectBirth.Read(row[Fields.Birth]!.Value.Value);
        }
        catch (Exception poison) when (Codec.IsMalformed(poison))
        {
            return null;
        }
    }
}
