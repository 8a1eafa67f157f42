using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;

namespace Gossip.Core.Tests.Membership;

public sealed class ReleasesTests
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(10);

    [Fact]
    public void A_restart_shows_the_new_release_and_a_rollback_the_old_one()
    {
        var net = SwimNet.Joined(3, seed: 1, release: JoinCheck.OldestPeer);
        var upgraded = net.Nodes[1];
        foreach (var (boot, release) in (ReadOnlySpan<(ulong, string)>)[(200, Releases.Current), (300, JoinCheck.OldestPeer)])
        {
            upgraded.Release = release;
            upgraded.Start(boot);
            net.Run(Timeout);
            Assert.All(net.Nodes, node => Assert.Equal(release, node.View(upgraded)!.Release));
            Assert.All(net.Nodes, node => Assert.Equal(JoinCheck.OldestPeer, node.View(net.Nodes[0])!.Release));
        }
    }

    [Theory]
    [InlineData("0.2.0", true), InlineData("1.0.0-rc.1", true), InlineData("1.0+x y", false), InlineData("1..0", false)]
    public void Only_a_release_that_clients_can_parse_is_read(string release, bool isValid)
    {
        var card = SwimNet.Card("a", SwimNet.AddressOf(0));
        var buffer = new WireBuffer();
        Envelope.Append(buffer, new MemberRecord(card, new Incarnation(1, 0), default, default, Capacity.Unknown) { Release = release });
        string Read() => Codec.Read<MemberRecord>(buffer.WrittenMemory[Limits.MessageHeader..]).Release;

        if (isValid) Assert.Equal(release, Read());
        else Assert.True(Codec.IsMalformed(Assert.ThrowsAny<Exception>(Read)));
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
        Assert.True(Releases.IsValid(Releases.Current) && Releases.IsNewer(Releases.Current, JoinCheck.OldestPeer));
        Assert.InRange(Releases.Current.Length, 1, Releases.MaxLength);
    }
}
