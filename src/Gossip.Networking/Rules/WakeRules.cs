using Gossip.Core.Ports;
using Gossip.Networking.Proxies;

namespace Gossip.Networking.Rules;

/// <summary>The rules that lead the connections of a sleeping Service to the <see cref="WakeListener"/>.</summary>
static class WakeRules
{
    /// <summary>Matches what was redirected to the listener.</summary>
    public static string Match(ClusterRanges ranges) => $"ip daddr {ranges.Resolver} tcp dport {WakeListener.Port} ct status dnat";

    /// <summary>Other protocols come only to an address that forwards all ports. They must not leave by the default route.</summary>
    public static string[] Redirect(ClusterRanges ranges) => [$"meta l4proto tcp dnat ip to {ranges.Resolver}:{WakeListener.Port}", "drop"];

    /// <summary>
    /// While the node restarts, nobody listens, and the kernel would refuse callers with a reset whose sequence number is 0. Without that
    /// reset they repeat their SYN until the node is back.
    /// </summary>
    public static string Fixed(ClusterRanges ranges) => $$"""
          chain await-listener {
            type filter hook output priority -300; policy accept;
            ip saddr {{ranges.Resolver}} tcp sport {{WakeListener.Port}} tcp flags and rst != 0 tcp sequence 0 drop
          }
        """;
}
