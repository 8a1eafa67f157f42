using Gossip.Core.Membership;
using Gossip.Core.Tables;

namespace Gossip.Core.Scheduling;

/// <summary>Which pods the host app of some live node has rules for, as far as gossip tells.</summary>
sealed class ClusterRules(IMemberList members)
{
    ushort bits = UnionOf(members);

    public bool Rate(Slot slot) => bits != 0 && (bits & RuleNames.BitsOf(slot)) != 0;

    /// <summary>The rules see an instance's key, so it cannot share a bid with the others of its template.</summary>
    public bool RateByKey(Slot slot) =>
        bits != 0 && slot.Instance is not null && (bits & RuleNames.BitsOf(slot) & ~RuleNames.AllPods) != 0;

    /// <returns>Whether the answers have changed.</returns>
    public bool OnMember(in MemberChange change)
    {
        if (BitsOf(change.Before) == BitsOf(change.After)) return false;
        var before = bits;
        bits = UnionOf(members);
        return bits != before;
    }

    static ushort BitsOf(Member? member) => member is { IsLive: true } ? member.Capacity.RuleBits : default;

    static ushort UnionOf(IMemberList members)
    {
        ushort union = 0;
        foreach (var member in members.Live) union |= member.Capacity.RuleBits;
        return union;
    }
}
