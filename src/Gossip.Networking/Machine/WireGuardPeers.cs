using System.Globalization;
using System.Net;
using Gossip.Core.Network;
using Gossip.Core.Ports;

namespace Gossip.Networking.Machine;

/// <summary>Compares the peers of the WireGuard device with the wanted ones. A peer that is as wanted keeps its open session.</summary>
sealed class WireGuardPeers
{
    readonly Dictionary<string, string> told = new(StringComparer.Ordinal); // where each key was said to be

    /// <summary>The arguments for <c>wg set</c>.</summary>
    /// <param name="lines">The peers' lines of <c>wg show … dump</c>, in columns.</param>
    public List<string> Changes(IEnumerable<string[]> lines, List<PeerRoute> peers)
    {
        var words = new List<string>();
        var present = lines.ToDictionary(line => line[0], StringComparer.Ordinal);
        var relayed = peers.Where(peer => peer.Kind == PathKind.Relay).ToLookup(peer => peer.Relay, StringComparer.Ordinal);
        foreach (var machine in peers.GroupBy(peer => peer.Key, StringComparer.Ordinal))
        {
            var first = machine.First();
            var ranges = Sorted(machine.SelectMany(peer => AllowedAddresses(peer, relayed[peer.Name])));
            var keepAlive = first.KeepAliveSeconds.ToString(CultureInfo.InvariantCulture);
            var isThere = present.Remove(machine.Key, out var known);
            // Where it was heard last is better than what its card says, until the card says something else.
            var isElsewhere = !isThere || (told.TryGetValue(machine.Key, out var before) && before != first.Endpoint);
            told[machine.Key] = first.Endpoint;
            if (!isElsewhere && Sorted(known![3].Split(',')) == ranges && known[7] == keepAlive) continue;
            words.AddRange(["peer", machine.Key, "persistent-keepalive", keepAlive, "allowed-ips", ranges]);
            if (isElsewhere && IPEndPoint.TryParse(first.Endpoint, out var endpoint)) words.AddRange(["endpoint", endpoint.ToString()]);
        }
        foreach (var gone in present.Keys)
        {
            told.Remove(gone);
            words.AddRange(["peer", gone, "remove"]);
        }
        return words;
    }

    static IEnumerable<string> AllowedAddresses(PeerRoute peer, IEnumerable<PeerRoute> behindIt) =>
        (peer.Kind == PathKind.Relay ? [] : peer.Ranges).Concat(behindIt.SelectMany(other => other.Ranges))
            .Select(range => range.ToString()).Append($"{WireGuard.ProbeAddress(peer.Ranges[0].First)}/32");

    static string Sorted(IEnumerable<string> ranges) => string.Join(',', ranges.Order(StringComparer.Ordinal));
}
