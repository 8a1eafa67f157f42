using Gossip.Core.Membership;

namespace Gossip.Core.Tables.Claims;

/// <summary>Which nodes can hold replicated volumes.</summary>
static class ReplicaNodes
{
    /// <summary>On the nodes that found the programs when they started.</summary>
    public const string Label = "gossip.dev/replicated-volumes";

    public const string Remedy = "'gossip doctor' on a machine names what it lacks. Install that, and restart its node";

    public static bool IsAble(Member member) => member.Card.Labels[Label] == "true";

    /// <summary>Why no volume can begin to be replicated now; null if one can.</summary>
    public static string? WhyNone(IEnumerable<Member> members)
    {
        var able = members.Count(member => member.HasPods && IsAble(member));
        return able >= 2 ? null
            : "a replicated volume needs two running nodes with root, qemu-storage-daemon, qemu-io and nbdfuse, "
            + $"but there {(able == 1 ? "is one" : "are none")}. {Remedy}";
    }
}
