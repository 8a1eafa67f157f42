using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Topology;

namespace Gossip.Core.Tables;

/// <summary>
/// Every PodDisruptionBudget with how it stands by the merged tables. Each pod that comes, goes or turns moves the counts
/// of the budgets that select it, so a look costs nothing and a cluster without budgets pays nothing. (Source: Kubernetes'
/// disruption controller and its eviction subresource; the counts are kept here instead of in a status that lags.)
/// </summary>
sealed class BudgetBook : ITableObserver
{
    readonly IMemberList members;
    readonly KeyedSet<PodId, Slot> slots;
    readonly Catalog? objects;
    readonly SortedDictionary<Uid, Budget> budgets = [];
    readonly LabelIndex<Budget> budgetsByLabel = new();
    readonly LabelIndex<Slot> slotsByLabel = new(); // empty without budgets

    /// <param name="objects">Null to count the surge of a rollout as expected pods.</param>
    internal BudgetBook(IMemberList members, KeyedSet<PodId, Slot> slots, Catalog? objects = null)
    {
        this.members = members;
        this.slots = slots;
        this.objects = objects;
    }

    /// <summary>In order of uid.</summary>
    public IEnumerable<Budget> All => budgets.Values;

    public Budget? Find(Uid budget) => budgets.GetValueOrDefault(budget);

    /// <summary>Those that select a pod, in order of uid.</summary>
    public static ImmutableArray<Budget> Of(Slot slot) => slot.Budgets.By;

    /// <summary>
    /// Whether a pod may be disrupted now, by the rules of Kubernetes' eviction: what does not run may always go; what runs and is
    /// not ready may go while the budget is met without it, or as its policy says; what is ready takes one of the
    /// disruptions that are left.
    /// </summary>
    /// <param name="doubtful">How many of the healthy ones are not to be counted upon.</param>
    public DisruptionVerdict Judge(Slot slot, int doubtful = 0)
    {
        var by = slot.Budgets.By;
        var first = PodJudge.First(slot, members);
        if (by.IsEmpty || first?.Phase is not PodPhase.Running) return new(DisruptionAnswer.Allowed, false, null);
        if (by.Length > 1) return new(DisruptionAnswer.Ambiguous, false, by[0]);
        var budget = by[0];
        var status = budget.Status with { CurrentHealthy = budget.Status.CurrentHealthy - doubtful };
        var mayGo = status.DisruptionsAllowed > 0;
        if (!slot.Budgets.IsHealthy)
            mayGo |= budget.Says.AlwaysAllowsUnhealthy || status.CurrentHealthy >= status.DesiredHealthy && status.DesiredHealthy > 0;
        return new(mayGo ? DisruptionAnswer.Allowed : DisruptionAnswer.Forbidden, slot.Budgets.IsHealthy, budget);
    }

    /// <summary>A budget came, changed or went.</summary>
    public void OnObject(in ObjectChange change)
    {
        if (change.Role != KindRole.Budget) return;
        var changed = change.Object;
        var hadNone = budgets.Count == 0;
        List<Slot> concerned = [];
        if (budgets.Remove(changed.Uid, out var budget))
        {
            budgetsByLabel.Remove(budget.Label, budget);
            concerned.AddRange(CandidatesFor(budget));
        }
        if (!change.IsGone && !changed.IsDeleting && !changed.NameConflict)
        {
            var says = DisruptionBudget.Read(changed.Json);
            budget ??= new Budget(changed.Uid, changed.Name, says);
            budget.Says = says;
            budget.Label = LabelsOf(budget).MinBy(label => budgetsByLabel.With(label).Count);
            budgets.Add(budget.Uid, budget);
            budgetsByLabel.Add(budget.Label, budget);
            concerned.AddRange(CandidatesFor(budget));
        }
        if (hadNone != (budgets.Count == 0)) concerned = [.. slots];
        foreach (var slot in concerned) Recount(slot);
    }

    public void OnFacts(Slot slot)
    {
        if (budgets.Count == 0) return;
        if (ReferenceEquals(slot.Budgets.Labels, slot.Labels)) Count(slot, slot.Budgets);
        else Recount(slot);
    }

    /// <summary>One that comes is counted with its first facts.</summary>
    public void OnSlot(Slot? before, Slot? after)
    {
        if (before is not null) Forget(before);
    }

    internal static void Detach(Slot slot)
    {
        Add(slot.Budgets, -1);
        slot.Budgets = BudgetShare.None;
    }

    /// <summary>The namespace counts as one more label, so that a selector without any has one too.</summary>
    static IEnumerable<KeyValuePair<string, string>> LabelsOf(Budget budget) =>
        (budget.Says.Selector?.RequiredLabels() ?? []).Append(new("", budget.Name.Namespace));

    static IEnumerable<KeyValuePair<string, string>> LabelsOf(Slot slot, Labels labels) =>
        labels.Where(label => label.Key.Length > 0).Append(new("", slot.Workload.Namespace));

    IReadOnlyCollection<Slot> CandidatesFor(Budget budget) => LabelsOf(budget).Select(slotsByLabel.With).MinBy(some => some.Count)!;

    void Forget(Slot slot)
    {
        if (slot.Budgets.Labels is not { } labels) return;
        foreach (var label in LabelsOf(slot, labels)) slotsByLabel.Remove(label, slot);
        Detach(slot);
    }

    void Recount(Slot slot)
    {
        Forget(slot);
        if (budgets.Count == 0) return;
        foreach (var label in LabelsOf(slot, slot.Labels)) slotsByLabel.Add(label, slot);
        Count(slot, new BudgetShare(slot.Labels, BudgetsOf(slot), false, false));
    }

    void Count(Slot slot, BudgetShare now)
    {
        Add(slot.Budgets, -1);
        var isExpected = slot.IsDesired && !slot.Succeeded;
        slot.Budgets = now with
        {
            Workload = now.By.IsEmpty ? null : objects?.Find(slot.Id.Workload),
            IsExpected = isExpected, IsHealthy =
                isExpected && !now.By.IsEmpty && PodJudge.First(slot, members) is { IsReady: true },
        };
        Add(slot.Budgets, 1);
    }

    static void Add(in BudgetShare share, int sign)
    {
        foreach (var budget in share.By)
        {
            if (share.IsExpected) budget.Expect(share.Workload, sign);
            if (share.IsHealthy) budget.Healthy += sign;
        }
    }

    ImmutableArray<Budget> BudgetsOf(Slot slot) =>
    [
        .. LabelsOf(slot, slot.Labels).SelectMany(budgetsByLabel.With)
            .Where(budget => budget.Selects(slot.Workload.Namespace, slot.Labels)).OrderBy(budget => budget.Uid),
    ];
}

/// <summary>Which budgets count a slot, and as what they have counted it.</summary>
/// <param name="Labels">By which they were chosen.</param>
readonly record struct BudgetShare(Labels? Labels, ImmutableArray<Budget> By, bool IsExpected, bool IsHealthy)
{
    public static readonly BudgetShare None = new(null, [], false, false);

    public CatalogObject? Workload { get; init; }
}
