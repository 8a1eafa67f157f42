namespace Gossip.Core.Membership;

/// <summary>
/// A member that is often off or cut off. It runs pods, but never votes and counts in no majority. Every other member is called regular.
/// </summary>
static class GuestRole
{
    /// <summary>A label of the card. An operator's label of this name has no effect.</summary>
    public const string Label = "gossip.dev/guest";

    /// <summary>For kubectl. It is derived, to save the card's space.</summary>
    public const string RoleLabel = "node-role.kubernetes.io/guest";

    public static bool Is(NodeCard card) => card.Labels[Label] == "true";

    public static NodeCard CardOf(NodeCard card) => card with { Labels = card.Labels.With(Labels.Of((Label, "true"))) };

    /// <summary>Whether this node is a guest whose tables may be stale, or whose side may be the smaller one of a partition.</summary>
    public static bool IsGuestApart(this IMemberList members) =>
        members.Authority is { IsCutOffGuest: true } or { State: AuthorityState.Returning } or { IsOutnumbered: true, MayProceed: false }
        && members.Find(members.Self) is { IsGuest: true };

    /// <summary>The live members that are no guests, in order of id.</summary>
    public static Member[] LiveRegular(this IMemberList members) => Array.FindAll(members.Live.ToArray(), member => !member.IsGuest);
}
