using Gossip.Core;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>S2: one voter list. No node founds one while another node has one, and a version names one set of voters.</summary>
internal sealed class VoterListChecker(World world) : Checker(world, "S2")
{
    readonly VoterList?[] current = new VoterList?[world.Nodes.Length];
    readonly Dictionary<(Uid Row, uint Version), VoterList> versions = []; // looked up only

    public override void After(SimNode node, in NodeInput input)
    {
        if (node.Machine?.Voters.List is not { } list || ReferenceEquals(list, current[node.Index])) return;
        current[node.Index] = list;
        if (!versions.TryAdd((list.Row, list.Version), list))
        {
            if (versions[(list.Row, list.Version)] is var first && !first.Says(list))
                Violated(node, $"version {list.Version} of the voter list is {Names(list)}, and was {Names(first)} elsewhere");
            return;
        }

        // An operator's replacement of a lost list begins at a later version.
        if (list.Version > 1 || !node.Config.KeepsVoters) return;
        foreach (var other in World.Nodes)
            if (other.Machine?.Voters.List is { } rival && rival.Row != list.Row)
                Violated(node, $"founds the voter list {Names(list)}, although {other.Config.Card.Name} has {Names(rival)}");
    }

    static string Names(VoterList list) => $"[{string.Join(", ", list.Names)}]";
}
