using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;
using Gossip.Core.Templates;

namespace Gossip.Core.Moves;

/// <summary>How full nodes are, and whether a move changes that enough to justify a restart. Shares are in thousandths.</summary>
static class LoadCriteria
{
    /// <summary>For <see cref="MoveCause.Uneven"/>: the least gap before the move, and the least gain.</summary>
    const int MinGap = 250, MinGain = 50;

    /// <summary>The same on request. Nothing repeats a request, so these need not keep pods from moving back and forth.</summary>
    const int MinRequestedGap = 100, MinRequestedGain = 20;

    /// <summary>A pod is not restarted for a node's load if that would hardly fall.</summary>
    const int MinEffect = 5;

    /// <summary>How full a node is by what its pods request or use now. A forecast is no reason to restart one.</summary>
    public static Shares Level(Site site) => LevelOf(site.Facts, default, default);

    /// <inheritdoc cref="Level"/>
    public static Shares LevelWith(HeldPod pod, Site site) => LevelOf(site.Facts, Load.Of(pod.Slot.Template.Requests), pod.Use);

    public static bool MayEvenOut(HeldPod pod, Site holder)
    {
        var level = LevelWith(pod, holder).Max;
        var effect = level - Level(holder).Max;
        return pod.PlanKind switch
        {
            PlanKind.Automatic => pod.Mobility.Choice == true && level >= MinGap && effect > 0,
            PlanKind.Requested => level >= MinRequestedGap && effect >= MinEffect,
            _ => effect > 0,
        };
    }

    public static bool EvensOut(HeldPod pod, Site holder, Site other)
    {
        var level = LevelWith(pod, holder).Max;
        var gap = level - Level(other).Max;
        var gain = level - LevelWith(pod, other).Max;

        // Evening out must not turn one overloaded node into two.
        if (pod.PlanKind != PlanKind.Automatic && other.Facts.UseWithPod()?.Max > Shares.Overloaded) return false;
        return pod.PlanKind switch
        {
            PlanKind.Automatic => gap >= MinGap && gain > MinGain,
            PlanKind.Requested => gap >= MinRequestedGap && gain > MinRequestedGain,

            // The request had better figures than gossip has, so only the bid can show that it was wrong.
            _ => gain > (other.HasBid ? 0 : -CapacityAnnouncer.LoadStep),
        };
    }

    public static Shares RequestedWith(HeldPod pod, Site site) =>
        LevelOf(site.Facts with { Load = default }, Load.Of(pod.Slot.Template.Requests), default);

    /// <summary>Whether its node is overloaded, and the move would help the node or the pod.</summary>
    public static bool IsWorthMoving(HeldPod pod, Site holder)
    {
        if (holder.Facts.UseWithPod() is not { Max: > Shares.Overloaded } use) return false;

        // The pods of a host app are not measured one by one, so any may help.
        if (pod.Slot.Template.RuntimeClass == RuntimeNames.InProcess) return true;

        var size = Load.Of(holder.Facts.Allocatable);
        var own = pod.Use.SharesOf(size);
        var all = holder.UseOfPods.SharesOf(size);
        return Helps(use.Cpu, all.Cpu, own.Cpu) || Helps(use.Memory, all.Memory, own.Memory);

        // If other programs cause most of it, no move ends the overload, and even a small pod is better off elsewhere.
        static bool Helps(int ofNode, int ofPods, int ofPod) => ofNode > Shares.Overloaded && (ofPod >= MinEffect || ofPods < ofNode / 2);
    }

    static Shares LevelOf(in NodeFacts node, Load requests, Load use)
    {
        var size = Load.Of(node.Allocatable);
        return Load.Max(size - Load.Of(node.Free) + requests, node.Load.Used + use ?? default).SharesOf(size);
    }
}
