using Gossip.Core.Groups;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Instances;
using Gossip.Core.Turns;

namespace Gossip.Core.Instances;

/// <summary>
/// Moves instances away from a host whose disk hangs. That host can store neither a new caller nor an eviction, so requests would wait for
/// ever. Another node therefore gives each instance a new pod, as a wake does.
/// </summary>
sealed class InstanceEvacuator(
    SlotTable slots, IMemberList members, GroupAuction auction, InstanceWriter writer, Func<InstanceId, Now, Member?> likelyHost)
    : INodePart
{
    ulong seenVersion;

    public void OnSettled(Turn turn)
    {
        if (slots.Instances.Count == 0 || seenVersion == auction.Version) return;
        seenVersion = auction.Version;
        var live = members.Live.ToArray();
        if (Array.Find(live, member => !member.Capacity.CannotWrite && !member.Capacity.IsDiskHung)?.Id != members.Self) return;

        foreach (var host in live.Where(auction.IsHung))
            foreach (var admission in slots.AdmissionsOf(host.Id))
                if (slots.Find(admission.Run.Pod) is { IsDesired: true, Instance: { } instance } slot && IsOn(slot, host))
                    Move(instance, host, turn);
    }

    bool IsOn(Slot slot, Member host) => PodJudge.First(slot, members)?.Node == host.Id;

    void Move(Instance seen, Member from, Turn turn)
    {
        // A run that no other host could take over is better than none.
        if (likelyHost(seen.Id, turn.Now) is not { } next || next.Id == from.Id) return;
        writer.Write(seen.Id, (latest, _) => latest?.Slot != seen.Slot ? latest : latest with
        {
            Slot = writer.NextSlot(seen.Id.Set),
            PreferredHost = NodeId.None,
            Callers = Array.FindAll(latest.Callers, caller => caller.Node != from.Id),
        }, (_, _) => { });
    }
}
