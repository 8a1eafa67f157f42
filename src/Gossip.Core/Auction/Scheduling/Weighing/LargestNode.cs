using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>Keeps <see cref="UseEstimates.LargestNode"/> up to date.</summary>
sealed class LargestNode(IMemberList members, UseEstimates estimates) : INodePart, IMemberObserver
{
    public void Start(Turn turn) => Recount();

    public void OnMember(in MemberChange change, Turn turn)
    {
        var before = SizeOf(change.Before);
        var after = SizeOf(change.After);
        if (before.Above(after) != default) Recount();
        else estimates.LargestNode = Load.Max(estimates.LargestNode, after);
    }

    public static Load SizeOf(Member? member) => member is { IsLive: true, IsWitness: false } ? Load.Of(member.Card.Allocatable) : default;

    void Recount()
    {
        Load largest = default;
        foreach (var member in members.Live) largest = Load.Max(largest, SizeOf(member));
        estimates.LargestNode = largest;
    }
}
