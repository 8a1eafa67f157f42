namespace Gossip.Core.Membership;

/// <summary>A member that only votes, so that either of two machines may fail. It gets no pods and no copies of users' data.</summary>
static class Witness
{
    /// <summary>Its only runtime. With an empty list, DaemonSets would want a pod there.</summary>
    const string Runtime = "witness";

    /// <summary>A label and a taint, for kubectl and for other programs that count nodes.</summary>
    public const string Role = "node-role.kubernetes.io/witness";

    public static bool Is(NodeCard card) => card.Runtimes is { IsDefault: false } and [Runtime];

    public static NodeCard CardOf(NodeCard card) => card with
    {
        Labels = card.Labels.With(Labels.Of((Role, ""))),
        Taints = [.. card.Taints, new Taint(Role, "", TaintEffect.NoSchedule)],
        Allocatable = card.Allocatable with { Pods = 0 },
        Runtimes = [Runtime],
        ApiUrl = "",
    };
}
