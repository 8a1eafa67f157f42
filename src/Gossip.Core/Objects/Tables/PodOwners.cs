using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables;

/// <summary>
/// Whether the pods that objects name as owners still exist. A pod's uid is the hash of its id and its epoch, and no row has it. So a pod
/// is gone when this node has seen it and the rows have moved on. Whatever rests on a silent node, or on never having seen the pod, needs
/// a majority: otherwise a node that is cut off would delete what belongs to everybody else's pods.
/// </summary>
sealed class PodOwners(KeyedSet<PodId, Slot> slots, SlotNames names, NodeBook nodes, IMemberList members)
{
    /// <summary>An object can arrive before the rows from which its pod is derived.</summary>
    public static readonly TimeSpan UnknownFor = TimeSpan.FromSeconds(30);

    sealed class Owner(Uid uid)
    {
        public Uid Uid => uid;
        public Epoch Epoch => new((uint)uid.Birth.Seq);
        public PodId? Pod { get; set; }
        public bool WasSeen { get; set; }
        public Instant? UnknownSince { get; set; }
    }

    readonly Dictionary<ulong, List<Owner>> byHash = []; // looked up only

    public void Add(Uid uid, string @namespace, string name)
    {
        if (Find(uid) is not null) return;
        var (hash, owner) = (uid.Birth.Writer.Value, new Owner(uid));
        if (!byHash.TryAdd(hash, [owner])) byHash[hash].Add(owner);
        // An instance that is ending may have lost its name to the next.
        var slot = names.Find(@namespace, name) is { } named && named.Id.Hash() == hash
            ? named
            : slots.FirstOrDefault(other => other.Id.Hash() == hash);
        if (slot is not null) See(owner, slot);
    }

    public void Remove(Uid uid)
    {
        if (Find(uid) is { } owner && byHash[uid.Birth.Writer.Value] is var list && list.Remove(owner) && list.Count == 0)
            byHash.Remove(uid.Birth.Writer.Value);
    }

    /// <summary>A slot came, changed or went. Returns its instances that own something.</summary>
    public Uid[] Note(Slot slot)
    {
        if (byHash.Count == 0 || !byHash.TryGetValue(slot.Id.Hash(), out var owners)) return [];
        foreach (var owner in owners) See(owner, slot);
        return [.. owners.Select(owner => owner.Uid)];
    }

    /// <summary>It is its slot's present instance. This changes only with the rows.</summary>
    public bool IsCurrent(Uid uid) => Find(uid) is { Pod: { } pod } owner && slots.Find(pod) is { } slot && IsCurrent(owner, slot);

    /// <param name="ifReplaced">Also when its node is silent and the pod was deleted or runs elsewhere. It may still come back.</param>
    public bool IsGone(Uid uid, bool ifReplaced, Instant now)
    {
        if (Find(uid) is not { } owner || IsCurrent(uid)) return false;
        var slot = owner.Pod is { } pod ? slots.Find(pod) : null;
        if (slot?.Admissions.Where(held => held.Run.Epoch == owner.Epoch).ToArray() is { Length: > 0 } placed)
            return ifReplaced && !placed.Any(held => nodes.Answers(held.Node, slot.Template.LossGrace, now)) && IsConnected;
        if (owner.WasSeen) return true;
        owner.UnknownSince = IsConnected ? owner.UnknownSince ?? now : null;
        return now >= owner.UnknownSince + UnknownFor;
    }

    bool IsConnected => members.Authority is { HasMajority: true, MayDecide: true };

    static bool IsCurrent(Owner owner, Slot slot) => slot.IsDesired && (owner.Epoch == slot.LatestEpoch || owner.Epoch == slot.NextEpoch);

    static void See(Owner owner, Slot slot)
    {
        owner.Pod = slot.Id;
        owner.WasSeen |= IsCurrent(owner, slot) || owner.Epoch < slot.LeastEpoch
            || slot.Admissions.Any(held => held.Run.Epoch == owner.Epoch);
    }

    Owner? Find(Uid uid) => byHash.GetValueOrDefault(uid.Birth.Writer.Value)?.Find(owner => owner.Uid == uid);
}
