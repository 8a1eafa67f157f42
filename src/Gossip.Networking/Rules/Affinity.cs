using System.Globalization;
using System.Text;
using System.Text.Json;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Rules;

/// <summary>
/// Client-IP affinity. The kernel keeps a set of recent clients for each backend. The set lasts as long as its backend, so a client keeps
/// its pod when other pods come and go.
/// </summary>
static class Affinity
{
    const string Prefix = "clients-";

    public static bool IsSet(string name) => name.StartsWith(Prefix, StringComparison.Ordinal);

    /// <summary>The balancers of one Service port differ only after the first space of their names, and share their sets.</summary>
    public static string SetOf(Balancer balancer, Backend pod) => Prefix + StableHash
        .Of(FormattableString.Invariant($"{balancer.Name.Split(' ')[0]} {pod.Address}:{pod.Port} {balancer.AffinitySeconds}"))
        .ToString("x16", CultureInfo.InvariantCulture);

    /// <summary>First the known clients, then new ones, with the same chance for each pod. No rule matches if the sets are full.</summary>
    /// <param name="dnat">A statement that only lacks its target.</param>
    public static IEnumerable<string> RulesOf(Balancer balancer, string dnat)
    {
        string Keep(Backend pod) =>
            FormattableString.Invariant($"update @{SetOf(balancer, pod)} {{ ip saddr }} {dnat} {pod.Address}:{pod.Port}");
        var known = balancer.To.Select(pod => $"ip saddr @{SetOf(balancer, pod)} {Keep(pod)}");
        return known.Concat(balancer.To.Select(
            (pod, place) => FormattableString.Invariant($"numgen random mod {balancer.To.Length - place} 0 {Keep(pod)}")));
    }

    /// <summary>The commands that put the kernel's clients into a new table, so that a restart of the node moves none.</summary>
    /// <param name="json">Of <c>nft -j list table ip gossip</c>; empty when there is no such table.</param>
    /// <param name="sets">The sets of the new table, with their timeouts.</param>
    public static string Restore(string json, IReadOnlyDictionary<string, int> sets)
    {
        var script = new StringBuilder();
        try
        {
            using var table = JsonDocument.Parse(json);
            foreach (var item in table.RootElement.GetProperty("nftables").EnumerateArray())
            {
                if (!item.TryGetProperty("set", out var set) || !set.TryGetProperty("elem", out var elements)) continue;
                if (set.GetProperty("name").GetString() is not { } name || !sets.TryGetValue(name, out var timeout)) continue;
                var clients = string.Join(", ",
                    from element in elements.EnumerateArray()
                    let client = element.GetProperty("elem")
                    let address = Ipv4.TryParse(client.GetProperty("val").GetString())
                    let left = client.TryGetProperty("expires", out var expires) ? Math.Min(expires.GetInt32(), timeout) : 0
                    where address is not null && left > 0
                    select FormattableString.Invariant($"{address} expires {left}s"));
                if (clients.Length > 0) script.Append(CultureInfo.InvariantCulture, $"add element ip gossip {name} {{ {clients} }}\n");
            }
            return script.ToString();
        }
        catch (Exception unknown) when (unknown is JsonException or KeyNotFoundException or InvalidOperationException or FormatException)
        {
            return ""; // no table, or somebody else's
        }
    }
}
