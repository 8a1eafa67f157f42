using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Checkers;

/// <summary>L3: every running container belongs to a pod that its node lists. At rest, all nodes list it by its name and uid.</summary>
internal sealed class ListedPodChecker(World world) : Checker(world, "L3")
{
    /// <summary>A node that has lost its disk needs a sync and a write before it lists its pods again.</summary>
    const int MaxUnlistedSeconds = 30;

    Dictionary<SimPod, int> unlisted = []; // for how many seconds

    public override void EverySecond()
    {
        Dictionary<SimPod, int> now = [];
        foreach (var node in World.Nodes)
        {
            if (!node.IsUp || node.IsPaused || node.Machine is not { Keeper.HasSynced: true } machine) continue;
            foreach (var (run, pod) in node.Runtime.Pods)
            {
                if (!pod.IsAnythingUp || IsListed(machine.Slots, node, run, pod)) continue;
                now[pod] = unlisted.GetValueOrDefault(pod) + 1;
                if (now[pod] == MaxUnlistedSeconds) Violated(node, $"runs {pod.Launch.Name} as {run}, and lists no such pod");
            }
        }
        unlisted = now;
    }

    public override void AtRest()
    {
        var running = World.Nodes.SelectMany(node => node.Runtime.Pods.Values).Where(pod => pod.Runs).Select(pod => pod.Launch).ToList();
        foreach (var observer in World.Nodes.Where(node => node.IsUp))
        {
            var listed = observer.Machine!.View(observer.Now).PodIndex;
            foreach (var launch in running)
                if (!listed.RunsNamed(launch.Namespace, launch.Name).Any(pod => pod.Uid == launch.Uid))
                    Violated(observer, $"does not list {launch.Name} with the uid {launch.Uid}");
        }
    }

    static bool IsListed(SlotTable slots, SimNode node, PodRun run, SimPod pod)
    {
        var slot = slots.Find(run.Pod);

        // Others have removed its rows while the node was away. It is stopped at once, like a pod that was deleted by force.
        if (slot?.Admissions.FirstOrDefault(one => one.Run == run && one.Node == node.Id) is not { } own) return pod.Stopping;
        var standing = slots.Standing(slot, node.Now.Monotonic) ?? (slot.IsDesired ? null : slots.Runs.Remaining(slot));
        return standing == own || own.HasEnded || slots.Runs.Beside(slot, standing).Any(other => other.Placement == own);
    }
}
