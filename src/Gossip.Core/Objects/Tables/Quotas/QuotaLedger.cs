using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Quotas;

/// <summary>
/// The pods of one namespace that has limits: those that are placed, and those that wait. Pods of one template are counted together,
/// so a decision costs the number of templates and of pods whose verdict changes.
/// </summary>
sealed class QuotaLedger(string @namespace, NamespaceLimits limits, Catalog objects)
{
    readonly SortedDictionary<(Uid Workload, ulong Template, ulong Defaults), Group> groups = [];
    readonly Dictionary<PodId, (Group Group, int Runs)> charges = []; // looked up only

    public NamespaceLimits Limits => limits;

    /// <param name="runs">How many of its runs are placed and have not ended.</param>
    /// <param name="waits">It needs another run.</param>
    public void Put(Slot slot, int runs, bool waits)
    {
        Remove(slot.Id);
        if (runs == 0 && !waits) return;
        var key = (slot.Id.Workload, slot.Id.Template, StableHash.Of(slot.Template.Declared?.Defaults ?? ""));
        if (!groups.TryGetValue(key, out var group)) groups.Add(key, group = new Group(slot.Template, limits));
        charges.Add(slot.Id, (group, runs));
        group.Runs += runs;
        if (waits) (slot.Forbidden is null ? group.Allowed : group.Forbidden).Add(slot.Id);
    }

    public void Remove(PodId pod)
    {
        if (!charges.Remove(pod, out var charge)) return;
        charge.Group.Runs -= charge.Runs;
        charge.Group.Allowed.Remove(pod);
        charge.Group.Forbidden.Remove(pod);
    }

    /// <summary>
    /// Placed pods keep what they have. The rest goes to the pods that wait: first to the workload that has been unchanged the longest,
    /// so that a later write cannot overtake pods that are being placed.
    /// </summary>
    /// <returns>The pods whose verdict changes, with the reason or null. Each is to be <see cref="Put"/> again.</returns>
    public List<(PodId Pod, string? Forbidden)> Decide()
    {
        foreach (var (key, _) in groups.Where(one => one.Value is { Runs: 0, Waiting: 0 }).ToArray()) groups.Remove(key);
        List<(PodId, string?)> changes = [];
        var queue = groups.Where(one => one.Value.Waiting > 0).OrderBy(one => ChangedAt(one.Key.Workload)).ToArray();
        if (queue.Length == 0) return changes;
        var used = UsedByPlaced();
        foreach (var (_, group) in queue)
        {
            var count = group.Invalid is not null ? 0
                : (int)group.Quotas.Select(index => limits.Quotas[index].Fits(used[index], group.Usage)).Append(group.Waiting).Min();
            Charge(used, group, count);
            var why = count == group.Waiting ? null : group.Invalid
                ?? group.Quotas.Select(index => limits.Quotas[index].WhyExceeded(used[index], group.Usage)).First(one => one is not null);
            changes.AddRange(group.Changes(count, why));
        }
        return changes;
    }

    /// <summary>Why one more pod does not fit beside those that are placed, are about to be, or were promised; null if it does.</summary>
    public string? WhyNoRoom(PodTemplate pod, IEnumerable<PodTemplate> promised)
    {
        var used = UsedByPlaced();
        foreach (var group in groups.Values) Charge(used, group, group.Allowed.Count);
        foreach (var other in promised) Charge(used, new Group(other, limits), 1);
        var extra = new Group(pod, limits);
        return extra.Quotas.Select(index => limits.Quotas[index].WhyExceeded(used[index], extra.Usage)).OfType<string>().FirstOrDefault();
    }

    /// <summary>For each quota.</summary>
    ResourceList[] UsedByPlaced()
    {
        var used = limits.Quotas.Select(_ => new ResourceList()).ToArray();
        foreach (var group in groups.Values) Charge(used, group, group.Runs);
        foreach (var asleep in objects.Sleeping.In(@namespace).Where(pod => !charges.ContainsKey(pod.Id)))
            Charge(used, new Group(asleep.Template, limits), 1);
        return used;
    }

    static void Charge(ResourceList[] used, Group group, int pods)
    {
        foreach (var index in group.Quotas) used[index].Add(group.Usage, pods);
    }

    Stamp ChangedAt(Uid workload) => objects.Find(workload)?.Row.Cells
        .Where(cell => cell.Field.StartsWith("spec.", StringComparison.Ordinal)).Max(cell => (Stamp?)cell.Stamp) ?? Stamp.Zero;

    sealed class Group(PodTemplate template, NamespaceLimits limits)
    {
        public ResourceList Usage { get; } = Tables.Quotas.Usage.Of(template);
        public string? Invalid { get; } = limits.WhyInvalid(template);

        /// <summary>The indexes of those that count it.</summary>
        public int[] Quotas { get; } =
            [.. Enumerable.Range(0, limits.Quotas.Length).Where(index => limits.Quotas[index].Selects(template))];

        public int Runs { get; set; }
        public SortedSet<PodId> Allowed { get; } = [];
        public SortedSet<PodId> Forbidden { get; } = [];
        public int Waiting => Allowed.Count + Forbidden.Count;

        /// <summary>What must change so that exactly the lowest <paramref name="count"/> of the waiting pods are allowed.</summary>
        public IEnumerable<(PodId, string?)> Changes(int count, string? why)
        {
            var next = Forbidden.Take(Math.Max(0, count - Allowed.Count)).ToList();
            var surplus = Allowed.Reverse().Take(Math.Max(0, Allowed.Count - count)).ToList();
            foreach (var (low, high) in Forbidden.Skip(next.Count).Zip(Allowed.Reverse().Skip(surplus.Count)))
            {
                if (low.CompareTo(high) > 0) break;
                next.Add(low);
                surplus.Add(high);
            }
            return next.Select(pod => (pod, (string?)null)).Concat(surplus.Select(pod => (pod, why)));
        }
    }
}
