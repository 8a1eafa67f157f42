using Gossip.Core.Primitives;

namespace Gossip.Core.Ports;

/// <summary>The addresses that a cluster gives to its pods and Services.</summary>
readonly record struct ClusterRanges(Ipv4Range Pods, Ipv4Range Services)
{
    /// <summary>The fixed ranges of 0.1.0: 100.64.0.0/10 and 10.96.0.0/16.</summary>
    public static readonly ClusterRanges Legacy = new(new(new Ipv4(0x6440_0000), 10), new(new Ipv4(0x0A60_0000), 16));

    /// <summary>10.48.0.0/12 has room for 2,048 nodes, and avoids the defaults of Tailscale, Docker, Podman, k3s and flannel.</summary>
    public static readonly ClusterRanges Default = Legacy with { Pods = new(new Ipv4(0x0A30_0000), 12) };

    /// <summary>Pod ranges for a new cluster, best first: the default, 10.208.0.0/12, 172.24.0.0/13, and the legacy range.</summary>
    static readonly Ipv4Range[] Candidates = [Default.Pods, new(new Ipv4(0x0AD0_0000), 12), new(new Ipv4(0xAC18_0000), 13), Legacy.Pods];

    /// <summary>"This network", loopback, link-local, and multicast with everything above it.</summary>
    static readonly Ipv4Range[] Special =
        [new(default, 8), new(new Ipv4(0x7F00_0000), 8), new(new Ipv4(0xA9FE_0000), 16), new(new Ipv4(0xE000_0000), 3)];

    /// <summary>The address of the Service <c>kubernetes</c>.</summary>
    public Ipv4 Api => Services[1];

    /// <summary>Where each node serves DNS to the pods of its machine.</summary>
    public Ipv4 Resolver => Services[10];

    /// <summary>How many of the first Service addresses are assigned only on request, by Kubernetes' formula.</summary>
    public long NamedServices => Math.Clamp(Services.Size / 16, 16, 256);

    /// <summary>Whether the address is loopback, link-local, multicast or otherwise reserved.</summary>
    public static bool IsSpecial(Ipv4 address) => Array.Exists(Special, range => range.Contains(address));

    /// <summary>The ranges of a new cluster: those given, and defaults that avoid them and the machine's routes if possible.</summary>
    public static ClusterRanges Choose(Ipv4Range? pods, Ipv4Range? services, IReadOnlyList<Ipv4Range> routes)
    {
        var forServices = services ?? Default.Services;
        Ipv4Range[] usable = [.. Candidates.Where(range => !range.Overlaps(forServices))];
        return new(pods ?? usable.FirstOrDefault(range => !routes.Any(range.Overlaps), usable[0]), forServices);
    }

    /// <summary>Why the text is no pod range; null if it is one. A /22 holds the ranges of two nodes.</summary>
    public static string? PodsError(string text) => ErrorOf(text, 8, 22, Default.Pods);

    /// <summary>Why the text is no Service range; null if it is one. The loopback network has room for a /12.</summary>
    public static string? ServicesError(string text) => ErrorOf(text, 12, 24, Default.Services);

    static string? ErrorOf(string text, int minBits, int maxBits, Ipv4Range example) =>
        Ipv4Range.TryParse(text) is not { } range ? $"'{text}' is not an IPv4 range with zero host bits, such as {example}"
        : range.Bits < minBits || range.Bits > maxBits ? FormattableString.Invariant($"{range} must be from /{minBits} to /{maxBits}")
        : Special.Any(range.Overlaps) ? $"{range} includes loopback, link-local or other reserved addresses; use one such as {example}"
        : null;
}

/// <summary>What a node's options say about the cluster's ranges.</summary>
/// <param name="Ranges">What it would give a new cluster.</param>
/// <param name="IsExplicit">The operator named at least one of them.</param>
sealed record RangeProposal(ClusterRanges Ranges, bool IsExplicit);
