using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>L2: two runs that overlap share neither a name, which is also the host name, nor a uid.</summary>
internal sealed class RunNameChecker(World world) : Checker(world, "L2")
{
    readonly Dictionary<(string Namespace, string NameOrUid), List<(SimNode Node, SimPod Pod)>> bearers = []; // looked up only

    public override void ContainerRan(SimNode node, PodRun run)
    {
        if (node.Machine?.Slots.Find(run.Pod) is not { } slot || RunTags.KeepsName(slot)) return;
        var pod = node.Runtime.Pods[run];
        if (pod.Launch.Name != slot.Name) World.Sometimes.Count("a run has a name of its own");
        foreach (var key in (string[])[pod.Launch.Name, pod.Launch.Uid])
        {
            if (!bearers.TryGetValue((pod.Launch.Namespace, key), out var others)) bearers[(pod.Launch.Namespace, key)] = others = [];
            others.RemoveAll(other => other.Pod == pod || other.Node.Runtime.Pods.GetValueOrDefault(other.Pod.Launch.Pod) != other.Pod);
            foreach (var (otherNode, other) in others)
                if (other.IsAnythingUp)
                    Violated(node, $"starts {run} as {key}, while {other.Launch.Pod} runs as that on {otherNode.Config.Card.Name}");
            others.Add((node, pod));
        }
    }

    /// <summary>A pod that keeps its name waits for the earlier runs that its node knows of. It cannot wait for a lost node.</summary>
    public override void Performed(SimNode node, PodCommand command)
    {
        if (command is not PreparePod || node.Machine!.Slots.Find(command.Pod.Pod) is not { } slot || !RunTags.KeepsName(slot)) return;
        foreach (var earlier in slot.Admissions.Where(run => run.Run.Epoch < command.Pod.Epoch && !run.HasEnded))
        {
            var isUp = World.NodeOf(earlier.Node)?.Runtime.Pods.GetValueOrDefault(earlier.Run) is { IsAnythingUp: true };
            if (isUp && !slot.Template.IsSingleton && node.Machine.Members.Find(earlier.Node) is { IsLive: true })
                Violated(node, $"prepares {slot.Name} as {command.Pod}, while {earlier.Run} is still up");
        }
    }
}
