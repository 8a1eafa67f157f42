using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Tests.Queues;

/// <summary>The hosts a and b offer items to a home, and send none of them.</summary>
public sealed class OfferedItemsTests
{
    readonly TestMembers members = new();
    readonly QueueStore store;
    readonly OfferedItems offered;
    Turn turn = new(default, new RecordedEffects());

    public OfferedItemsTests()
    {
        var host = new QueueHost(members, null!, null!, new RandomStream(1), () => 0)
        {
            Timings = NodeTimings.Lan,
            KnownPeers = new(),
            Auction = null!,
            Load = null!,
            SpecOf = _ => QueueSpec.Default,
            IsSettledLoss = _ => false,
            IsPaused = _ => false,
        };
        store = new QueueStore("mail", host);
        offered = new OfferedItems(host, store);
        members.Set("a", MemberState.Alive, default);
        members.Set("b", MemberState.Alive, default);
    }

    [Fact]
    public void Items_of_a_stalled_sender_are_not_lost_until_it_is_gone()
    {
        Offer("a", 1, 10);
        Offer("b", 6, 30);

        Kill("a");
        Assert.Equal(5, offered.Lost);
        Assert.Equal(["a"], offered.LostWith);

        Kill("b");
        Assert.Equal(30, offered.Lost);
        Assert.Equal(["a", "b"], offered.LostWith);
    }

    [Fact]
    public void A_sender_that_left_after_its_handover_is_not_blamed()
    {
        Offer("a", 1, 10);
        Offer("b", 11, 30);
        store.MergeExpired([Range(1, 10)]);

        Kill("a");
        Assert.Equal(0, offered.Lost);

        Kill("b");
        Assert.Equal(20, offered.Lost);
        Assert.Equal(["b"], offered.LostWith);
    }

    [Fact]
    public void Every_sender_that_had_the_lost_items_is_named()
    {
        Offer("a", 1, 10);
        Offer("b", 1, 10);

        Kill("a");
        Kill("b");

        Assert.Equal(10, offered.Lost);
        Assert.Equal(["a", "b"], offered.LostWith);
    }

    [Fact]
    public void Keys_that_are_awaited_or_stored_leave_room_for_new_ones()
    {
        const ulong Half = OfferedItems.MaxKeys / 2;
        store.MergeExpired([Range(1, 100)]);
        Offer("a", 101, Half + 100);

        Offer("a", 1, Half + 110);

        Kill("a");
        Assert.Equal((int)Half + 10, offered.Lost);
    }

    [Fact]
    public void Endless_offers_take_bounded_time_and_memory()
    {
        store.MergeExpired([Range(1, 1UL << 60)]);

        Offer("a", 1, 1UL << 60);
        Offer("a", 1UL << 61, long.MaxValue);
        Offer("a", 1UL << 62, long.MaxValue);

        Kill("a");
        Assert.Equal(OfferedItems.MaxKeys, offered.Lost);
    }

    static KeyRange Range(ulong first, ulong last) => new(new Dot(new WriterId(1), first), last);

    void Offer(string sender, ulong first, ulong last) => offered.OnOffer(NodeId.Of(sender), [Range(first, last)], turn);

    void Kill(string sender)
    {
        members.Set(sender, MemberState.Dead, turn.Monotonic);
        turn = turn with { Now = turn.Now with { Monotonic = turn.Monotonic + TimeSpan.FromSeconds(10) } };
        offered.Flush(isHome: true, turn);
    }
}
