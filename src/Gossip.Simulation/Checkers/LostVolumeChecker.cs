using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>W7: no container starts on a volume whose files are gone.</summary>
internal sealed class LostVolumeChecker(World world) : Checker(world, "W7")
{
    public override void ContainerRan(SimNode node, PodRun run)
    {
        if (node.Runtime.LostVolumes.Count == 0 || !node.Runtime.Pods.TryGetValue(run, out var pod)) return;
        foreach (var claim in pod.Launch.Template.Volumes.OfType<ClaimVolume>())
            if (node.Runtime.LostVolumes.Contains(claim.Claim)) Violated(node, $"starts {pod.Launch.Name} on an empty {claim.Claim}");
    }
}
