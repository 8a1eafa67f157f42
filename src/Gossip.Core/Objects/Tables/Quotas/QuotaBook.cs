using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;
using Gossip.Core.Turns;

namespace Gossip.Core.Tables.Quotas;

/// <summary>
/// Applies ResourceQuotas and LimitRanges to derived pods: gives each its defaults, and forbids those that do not fit. Every node decides
/// the same from the same rows, so nothing is written. (protocols/workloads.md)
/// </summary>
/// <remarks>It judges pods before the other slot observers hear of them.</remarks>
sealed class QuotaBook(SlotTable slots, IMemberList members) : INodePart, IRowObserver, ISlotObserver
{
    const int MaxCachedTemplates = 256;

    readonly Dictionary<string, QuotaLedger> ledgers = new(StringComparer.Ordinal); // by namespace; looked up only
    readonly Dictionary<PodId, QuotaLedger> charged = []; // looked up only
    readonly Dictionary<(ulong Hash, string Defaults), PodTemplate> completed = []; // looked up only
    readonly List<QuotaLedger> undecided = [];

    public void Start(Turn turn)
    {
        foreach (var @namespace in slots.Objects.All.Where(held => IsLimit(held.Name)).Select(held => held.Name.Namespace).Distinct())
            Read(@namespace);
        OnSlots([.. slots.Slots.Select(slot => slot.Id)], turn);
    }

    public void OnRow(in RowChange change, Turn turn)
    {
        if (change.Kind != RowKind.Object) return;
        var name = slots.Objects.Find(change.Uid)?.Name ?? Catalog.TryReadBirth(change.After ?? change.Before!)?.Name;
        if (name is not { Namespace: var @namespace }) return;
        if (!IsLimit(name.Value))
        {
            // A changed workload moves to the end of the queue. One that sleeps has a share, but no slots.
            if (!ledgers.TryGetValue(@namespace, out var ledger) || undecided.Contains(ledger)) return;
            var first = slots.Objects.Find(change.Uid)?.Slots.Min;
            if (first is not null || IdleTimeout.AppliesTo(name.Value.Kind))
            {
                undecided.Add(ledger);
                slots.Dirty.Add(first?.Id ?? PodId.WholeOf(change.Uid));
            }
            return;
        }
        Read(@namespace);
        foreach (var slot in slots.Slots.Where(slot => slot.Workload.Namespace == @namespace).ToArray())
        {
            slot.Forbidden = null; // judged again, with the new numbers in the reason
            slots.Touch(slot.Id, turn.Now);
        }
    }

    public void OnSlots(List<PodId> pods, Turn turn)
    {
        foreach (var pod in pods) Count(pod, turn.Now);
        foreach (var ledger in undecided.Count == 0 ? [] : undecided.ToArray())
            foreach (var (pod, why) in ledger.Decide())
            {
                slots.Find(pod)!.Forbidden = why;
                Count(pod, turn.Now);
                slots.Touch(pod, turn.Now);
            }
        undecided.Clear();
    }

    /// <summary>Why the namespace has no room for a second run of the slot; null if it has.</summary>
    /// <param name="promised">Second runs that the tables do not show yet.</param>
    public string? WhyNoRoom(Slot slot, IEnumerable<Slot> promised) =>
        ledgers.GetValueOrDefault(slot.Workload.Namespace)?.WhyNoRoom(slot.Template, promised.Select(other => other.Template));

    static bool IsLimit(in ObjectName name) => ObjectKinds.Of(name) is ResourceQuotaKind or LimitRangeKind;

    void Read(string @namespace)
    {
        if (NamespaceLimits.Of(slots.Objects, @namespace) is { IsEmpty: false } limits)
            ledgers[@namespace] = new QuotaLedger(@namespace, limits, slots.Objects);
        else ledgers.Remove(@namespace);
    }

    void Count(PodId pod, Now now)
    {
        if (charged.Count > 0 && charged.Remove(pod, out var before))
        {
            before.Remove(pod);
            if (!undecided.Contains(before)) undecided.Add(before);
        }
        if (slots.Find(pod) is not { } slot) return;
        var ledger = ledgers.Count == 0 ? null : ledgers.GetValueOrDefault(slot.Workload.Namespace);
        Admission? placed = null;
        foreach (var admission in slot.Admissions)
            if (slot.Counts(admission)) placed ??= admission;
        // The API has judged a bare pod, and has written its defaults into it. A host app writes the pods of its kinds without the API.
        var isBare = PodKind.IsOf(slot.Workload) && KindPod.KindOf(slot.Template) is null;
        var needsRun = slot is { IsDesired: true, Succeeded: false, IsLost: false } && placed is null;
        if (!isBare && (needsRun || placed is not null && slot.IsDesired))
            slot = WithDefaults(slot, placed?.Defaults ?? slot.Wake?.Defaults ?? ledger?.Limits.Defaults ?? "", now);

        // A pod that wakes has kept its share.
        var needsVerdict = needsRun && !isBare && slot.Wake is null;
        if (!needsVerdict && slot.Forbidden is not null)
        {
            slot.Forbidden = null;
            slots.Touch(pod, now);
        }
        if (ledger is null) return;
        ledger.Put(slot, RunsOf(slot, placed) + (needsRun && !needsVerdict ? 1 : 0), needsVerdict);
        charged[pod] = ledger;
        if (!undecided.Contains(ledger)) undecided.Add(ledger);
    }

    /// <summary>A run on a dead node keeps its share for its replacement. One that is terminating counts until it has ended.</summary>
    int RunsOf(Slot slot, Admission? placed)
    {
        var terminating = slot.Admissions
            .Count(run => !slot.Counts(run) && !run.HasEnded && members.Find(run.Node) is { HasPods: true });
        var keepsShare = slot.IsDesired && placed is { HasEnded: false };
        return terminating + Math.Max(slots.Runs.Active(slot).Count(), keepsShare ? 1 : 0);
    }

    Slot WithDefaults(Slot slot, string defaults, Now now)
    {
        var (declared, present) = slot.Template.Declared ?? (slot.Template, "");
        if (present == defaults) return slot;
        if (completed.Count == MaxCachedTemplates) completed.Clear();
        if (!completed.TryGetValue((declared.Hash, defaults), out var template) || !ReferenceEquals(template.Declared?.Template, declared))
            completed[(declared.Hash, defaults)] = template = ContainerDefaults.Apply(declared, defaults);
        slots.Add(slots.Objects.Find(slot.Id.Workload)!, slot.Id, template, now);
        return slots.Find(slot.Id)!;
    }
}
