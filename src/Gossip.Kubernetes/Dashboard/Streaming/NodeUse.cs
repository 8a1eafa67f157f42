using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Core.Pods.Access;
using Gossip.Core.Primitives;
using Gossip.Core.Scheduling;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>What a node's meters show, and what the total needs to count a machine with several nodes once.</summary>
/// <param name="OfOffer">By the rule of the node's bids and of its condition <c>Overloaded</c>.</param>
/// <param name="Machine">See <see cref="MachineUsage.Machine"/>.</param>
readonly record struct NodeUse(Load OfOffer, ulong Machine, Load OfMachine, Load MachineSize)
{
    /// <summary>Null without two samples, which CPU use needs.</summary>
    public static NodeUse? Of(Member node, MachineUsage? before, MachineUsage? now)
    {
        if (before is null || now?.CoresSince(before) is not { } cores) return null;
        var used = new Load((long)Math.Round(cores * 1000), now.Memory.Value);
        // The kernel's counters and the clock are not read at the same instant, so a busy machine can seem to exceed its cores.
        if (now.Size != default) used = Load.Min(used, now.Size);
        var ofPods = Load.Min(now.OfPods, used);
        return new(OwnLoad.UseOfOffer(ofPods, used - ofPods, Load.Of(node.Card.Allocatable), now.Size), now.Machine, used, now.Size);
    }

    public JsonArray ToJson() => Machine == 0
        ? new JsonArray(OfOffer.Cpu, OfOffer.Memory)
        : new JsonArray(OfOffer.Cpu, OfOffer.Memory, new JsonObject
        {
            ["id"] = Machine.ToString("x", CultureInfo.InvariantCulture),
            ["used"] = new JsonArray(OfMachine.Cpu, OfMachine.Memory),
            ["size"] = new JsonArray(MachineSize.Cpu, MachineSize.Memory),
        });
}
