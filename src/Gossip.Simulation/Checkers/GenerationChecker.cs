using Gossip.Core.Replication;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// R7: no field that a node holds falls back to an earlier generation, whatever clocks say and in whatever order rows come. Least epochs
/// are generations, so a run that was ended stays ended.
/// </summary>
internal sealed class GenerationChecker(World world) : Checker(world, "R7")
{
    public override void RowChanged(SimNode node, in RowChange change)
    {
        if (change is not { Before: { } before, After: { } after }) return;
        foreach (var cell in ForgottenKeys.Drop(before, after))
            if (after[cell.Field] is not { } now || now.Generation < cell.Generation)
                Violated(node, $"{change.Kind} {change.Uid}: {cell.Field} falls back from generation {cell.Generation}");
    }
}
