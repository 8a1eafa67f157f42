using System.Text.Json.Nodes;
using Gossip.Core.Network;

namespace Gossip.Networking.Machine;

/// <summary>Finds what drops the packets of pods on this machine. In nftables a drop in any table is final, whatever ours accepts.
/// </summary>
static class Firewalls
{
    /// <returns>The first chain that drops by default and names no pods, with the command that mends it; empty for none.</returns>
    public static async Task<string> FindAsync(SystemTool nft)
    {
        var (json, problem) = await nft.RunAsync(["-j", "list", "chains"]).ConfigureAwait(false);
        if (problem.Length > 0) return "";
        foreach (var chain in JsonNode.Parse(json)!["nftables"]!.AsArray().Select(entry => entry!["chain"]).OfType<JsonNode>())
        {
            if (((string?)chain["hook"], (string?)chain["policy"], (string?)chain["family"]) is not ("forward", "drop", "ip" or "inet"))
                continue;
            var (name, pods) = ($"{chain["family"]} {chain["table"]} {chain["name"]}", AddressPlan.Pods.ToString());
            var (rules, unread) = await nft.RunAsync([$"list chain {name}"]).ConfigureAwait(false);
            if (unread.Length == 0 && !rules.Contains(pods, StringComparison.Ordinal))
                return $"the firewall's chain '{name}' drops forwarded packets. Allow pod traffic with: "
                    + $"nft 'insert rule {name} ip saddr {pods} accept; insert rule {name} ip daddr {pods} accept'";
        }
        return "";
    }
}
