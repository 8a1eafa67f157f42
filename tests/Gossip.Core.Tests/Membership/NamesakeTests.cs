namespace Gossip.Core.Tests.Membership;

public sealed class NamesakeTests
{
    public static MatrixTheoryData<ulong, ulong> Starts => new([1, 2, 3, 4, 5, 6, 7, 8], [100, 101]);

    [Theory, MemberData(nameof(Starts))]
    public void Two_nodes_of_one_name_both_warn_when_a_third_joins_them(ulong seed, ulong secondBoot)
    {
        var net = new SwimNet(seed);
        var first = net.Add("a", boot: 100, seeds: 0);
        var second = net.Add("a", boot: secondBoot, seeds: 1);
        net.Add("c", seeds: [0, 1]);

        net.Run(TimeSpan.FromSeconds(30));

        Assert.True(first.HasSeenNamesake && second.HasSeenNamesake);
    }
}
