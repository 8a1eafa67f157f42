namespace Gossip.Core.Tests.Membership;

/// <summary>A seed that is known by an address which it does not announce, as a cloud server is.</summary>
public sealed class MappedSeedTests
{
    const int Mapped = 99;

    [Fact]
    public void It_gets_no_more_member_lists_than_a_plain_seed()
    {
        var (plain, mapped) = (Join(seed: 0), Join(seed: Mapped));

        Assert.Equal(FramesIn(plain, seconds: 120), FramesIn(mapped, seconds: 120));
        Assert.True(mapped.Nodes[1].Swim.IsSeed(mapped.Nodes[0].Id));
    }

    [Fact]
    public void It_is_looked_for_again_once_it_is_lost()
    {
        var net = Join(seed: Mapped);
        net.Nodes[0].Kill();
        net.Run(TimeSpan.FromSeconds(30), () => net.Agree(1));

        net.Nodes[0].Start(boot: 200);
        net.Run(TimeSpan.FromSeconds(3), () => net.Agree(2));

        Assert.True(net.Agree(2));
    }

    static SwimNet Join(int seed)
    {
        var net = new SwimNet(seed: 7) { KeepsVoters = true };
        net.Mapping = (net.Add(), SwimNet.AddressOf(Mapped));
        net.Add(seeds: seed);
        net.Run(TimeSpan.FromSeconds(10));
        Assert.True(net.Agree(2));
        return net;
    }

    static int FramesIn(SwimNet net, int seconds)
    {
        var before = net.Frames;
        net.Run(TimeSpan.FromSeconds(seconds));
        return net.Frames - before;
    }
}
