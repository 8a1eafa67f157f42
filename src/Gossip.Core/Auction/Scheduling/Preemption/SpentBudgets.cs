using System.Collections.Immutable;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling.Preemption;

/// <summary>The disruptions that this node's awards have spent, until the tables show them.</summary>
sealed class SpentBudgets(BudgetBook budgets, OpenPods open)
{
    readonly List<(OpenPod Pod, ImmutableArray<Uid> Budgets)> awards = [];

    public void Add(OpenPod pod, ImmutableArray<Uid> spends)
    {
        if (!spends.IsEmpty) awards.Add((pod, spends));
    }

    public int AllowanceOf(Uid budget)
    {
        // A node writes the victims' end before the placement that needs it.
        awards.RemoveAll(award => award.Pod.Stage == AuctionStage.Waiting || open.Find(award.Pod.Run) is null);
        var spent = awards.Sum(award => award.Budgets.Count(budget.Equals));
        return budgets.Find(budget)?.Status.DisruptionsAllowed - spent ?? int.MaxValue;
    }
}
