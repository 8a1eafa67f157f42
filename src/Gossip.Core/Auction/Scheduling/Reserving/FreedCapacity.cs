using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Turns;

namespace Gossip.Core.Scheduling;

/// <summary>Sends freed capacity straight to the auctioneers of waiting pods. Gossip would leave it idle for 100 ms or more.</summary>
sealed class FreedCapacity(OwnRoom room, Reservations reservations, OpenPods open, AuctionRing ring, IMemberList members, Outbox outbox)
{
    /// <summary>Pods that end within this time are reported together.</summary>
    static readonly TimeSpan Gap = TimeSpan.FromMilliseconds(5);

    /// <summary>Others hear of it by gossip.</summary>
    const int MaxAuctioneers = 8;

    /// <summary>So many lots of a namespace are looked at. More than that are a backlog.</summary>
    const int MaxLots = 8;

    long reported;
    Instant nextAt;
    bool isDue;

    public void OnTimer() => isDue = false;

    public void OnSettled(Turn turn)
    {
        var changes = room.Frees + reservations.Releases;
        if (changes == reported || isDue) return;
        if (open.Count > 0 && turn.Monotonic < nextAt)
        {
            isDue = true;
            turn.Wake(new NodeTimer(NodeTimerKind.FreedCapacityDue), nextAt - turn.Monotonic);
            return;
        }
        reported = changes;
        if (open.Count == 0 || members.Live.IsEmpty) return;
        var auctioneers = open.Groups.Where(group => Waits(group.Value)).Select(group => ring.OwnerOf(group.Key.Namespace))
            .DistinctBy(member => member.Id).Take(MaxAuctioneers).ToArray();
        if (auctioneers.Length == 0) return;
        nextAt = turn.Monotonic + Gap;
        room.Capacity.Announce(turn.Now);
        foreach (var auctioneer in auctioneers.Where(member => member.Id != members.Self))
            outbox.Send(auctioneer.Address, new CapacityNews(members.Self, room.Capacity.Announced), turn);
    }

    bool Waits(HashSet<Lot> lots) => lots.Count > MaxLots || lots.Any(lot => open.SampleOf(lot) is { } slot && JobLoad.GivesWayTo(slot));
}
