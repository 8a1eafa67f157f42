namespace Gossip.Core.Network;

/// <summary>The sizes of probes, as whole IP packets.</summary>
static class ProbeSizes
{
    /// <summary>For an idle path. It shows that packets pass, but not how large they may be.</summary>
    public const int Small = 64;

    /// <summary>The packet that every IPv4 host must take (RFC 791). A path that drops it is down.</summary>
    public const int Min = 576;

    public const int Max = ushort.MaxValue;

    /// <summary>Ethernet, and what is left of it and of IPv6's minimum inside the usual tunnels.</summary>
    static readonly int[] Steps = [1500, 1450, 1400, 1360, 1320, 1280, 1220, 1140, 1000, 800, Min];

    public static IEnumerable<int> UpTo(int mtu) => Steps.Where(size => size < mtu).Prepend(mtu);
}
