using Gossip.Core;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>
/// R11: a node that has restarted does not write again what an object says already. Such a write would beat an edit that the node has not
/// heard of. A node is watched until a user asks it for something.
/// </summary>
internal sealed class RewriteChecker(World world) : Checker(world, "R11")
{
    readonly Dictionary<SimNode, Stamp> unasked = []; // with the start of the present life

    /// <summary>A node whose disk was rolled back gets its own earlier writes from a peer.</summary>
    readonly HashSet<Dot> written = []; // looked up only

    public override void Started(SimNode node) => unasked[node] = Stamp.At(node.Now.Wall);

    public override void Before(SimNode node, in NodeInput input)
    {
        if (input.Kind == NodeInputKind.Asked) unasked.Remove(node);
    }

    public override void RowChanged(SimNode node, in RowChange change)
    {
        if (change is not { Kind: RowKind.Object, Before: { } before, After: { } after }) return;
        foreach (var cell in after)
            if (cell.Dot.Writer == node.Machine!.Tables.Writer && written.Add(cell.Dot) && unasked.TryGetValue(node, out var started)
                && cell.Stamp.CompareTo(started) >= 0 && !ObjectRules.IsReserved(cell.Field)
                && before[cell.Field] is { } old && old.Generation < cell.Generation && old.Value.Span.SequenceEqual(cell.Value.Span))
                Violated(node, $"writes {cell.Field} of {change.Uid} again, and nobody asked for that");
    }
}
