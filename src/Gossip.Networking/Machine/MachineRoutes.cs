using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Machine;

/// <summary>Compares a cluster's ranges with the networks that this machine reaches by other means. It changes nothing.</summary>
static class MachineRoutes
{
    /// <summary>VPNs replace the default route with a few wide ones, such as 0.0.0.0/1. Those name no network.</summary>
    const int MinBits = 8;

    public static IReadOnlyList<Ipv4Range> Destinations() => [.. ReadAsync().GetAwaiter().GetResult().Select(route => route.To)];

    /// <summary>One message for each range that overlaps a route.</summary>
    public static IReadOnlyList<string> Overlaps(ClusterRanges ranges) => Overlaps(ranges, ReadAsync().GetAwaiter().GetResult());

    public static IReadOnlyList<string> Overlaps(ClusterRanges ranges, IReadOnlyList<(Ipv4Range To, string Device)> routes) =>
    [
        .. from own in new[] { (Name: "pod", Range: ranges.Pods), (Name: "service", Range: ranges.Services) }
           let route = routes.Where(route => route.To.Overlaps(own.Range)).OrderBy(route => route.To.Bits).FirstOrDefault()
           where route.Device is not null
           select $"the {own.Name} range {own.Range} overlaps this machine's route to {route.To} on {route.Device}, so some addresses "
               + $"there may be unreachable. Renumber that network, or create the cluster with another --{own.Name}-range",
    ];

    /// <summary>The routes of all tables, as Tailscale has its own, without those that Gossip made.</summary>
    public static async Task<IReadOnlyList<(Ipv4Range To, string Device)>> ReadAsync()
    {
        if (SystemTool.Find("ip") is not { } ip) return [];
        var (json, problem) = await ip.RunAsync(["-4", "-N", "-j", "route", "show", "table", "all"]).ConfigureAwait(false);
        return problem.Length > 0 || json.Length == 0 ? [] : Parse(json);
    }

    public static IReadOnlyList<(Ipv4Range To, string Device)> Parse(string json)
    {
        var routes = new List<(Ipv4Range, string)>();
        foreach (var route in JsonNode.Parse(json)!.AsArray())
        {
            if (((string?)route!["dst"], (string?)route["dev"]) is not ({ } to, { } device)) continue;
            if (MachineLinks.IsOurs(device) || (string?)route["protocol"] is PodRoutes.Ours or PodRoutes.ForProbes) continue;

            // A device that is deleted during the listing, as a pod's often is, has only its index for a name.
            if (device is ['i', 'f', .. var index] && uint.TryParse(index, out _) && !to.Contains('/')) continue;
            if (Ipv4Range.TryParse(to.Contains('/') ? to : $"{to}/32") is { Bits: >= MinBits } range) routes.Add((range, device));
        }
        return routes;
    }
}
