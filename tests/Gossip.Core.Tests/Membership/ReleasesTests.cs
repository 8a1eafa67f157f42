using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Membership;

/// <summary>Every node learns each member's own release, also when nodes of 0.1.0 relay the records.</summary>
public sealed class ReleasesTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    [Fact]
    public void A_restart_shows_the_new_release_and_a_rollback_the_old_one()
    {
        var net = SwimNet.Joined(3, seed: 1, release: "");
        var upgraded = net.Nodes[1];
        foreach (var (boot, reported, shown) in (ReadOnlySpan<(ulong, string, string)>)[(200, "0.2.0", "0.2.0"), (300, "", "0.1.0")])
        {
            upgraded.Release = reported;
            upgraded.Start(boot);
            net.Run(Timeout);
            Assert.All(net.Nodes, node => Assert.Equal(shown, Releases.Of(node.View(upgraded)!)));
            Assert.All(net.Nodes, node => Assert.Equal("0.1.0", Releases.Of(node.View(net.Nodes[0])!)));
        }
    }

    [Fact]
    public void A_release_that_a_relay_dropped_is_requested_from_the_member()
    {
        var net = SwimNet.Joined(3, seed: 2, release: "");
        var (relay, observer, subject) = (net.Nodes[0], net.Nodes[1], net.Nodes[2]);
        (observer.Release, subject.Release) = ("0.2.0", "0.3.0");
        subject.Start(200);
        net.Run(Timeout); // the rumour of its restart is spent
        net.Reaches = (from, _) => from == relay;
        observer.Start(200);
        relay.Say(observer, MemberRecord.Of(relay.View(subject)!, net.Clock) with { Release = "" });
        net.Reaches = (from, to) => from != relay && to != relay; // so no member list reaches the observer through it
        net.Run(Timeout, () => observer.View(subject) is not null);
        Assert.Equal("", observer.View(subject)!.Release);

        net.Run(Timeout, () => observer.View(subject)!.Release.Length > 0);

        Assert.Equal("0.3.0", observer.View(subject)!.Release);
    }

    [Theory]
    [InlineData("0.2.0", "0.2.0")]
    [InlineData("1.0.0-rc.1", "1.0.0-rc.1")]
    [InlineData("1.0+x y", "")]
    [InlineData("1..0", "")]
    public void Only_a_release_that_clients_can_parse_is_read(string sent, string read)
    {
        var card = SwimNet.Card("a", SwimNet.AddressOf(0));
        var buffer = new WireBuffer();
        Envelope.Append(buffer, new MemberRecord(card, new Incarnation(1, 0), default, default, Capacity.Unknown) { Release = sent });
        Assert.Equal(read, Codec.Read<MemberRecord>(buffer.WrittenMemory[Limits.MessageHeader..]).Release);
    }

    [Theory]
    [InlineData("0.10.0", "0.2.0", true)]
    [InlineData("0.3.0-rc.1", "0.2.0", true)]
    [InlineData("0.2.0", "0.2.0", false)]
    [InlineData("", "0.2.0", false)]
    public void Releases_compare_by_number(string release, string than, bool isNewer) =>
        Assert.Equal(isNewer, Releases.IsNewer(release, than));

    [Fact]
    public void This_builds_release_fits_the_wire()
    {
        Assert.True(Releases.IsValid(Releases.Current) && Releases.IsNewer(Releases.Current, Releases.First));
        Assert.InRange(Releases.Current.Length, 1, Releases.MaxLength);
    }
}
