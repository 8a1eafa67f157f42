using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Rules;

namespace Gossip.Networking.Machine;

/// <summary>
/// Turns on forwarding for each device that has an address. The kernel decides by the device that a packet arrives on, and replies to
/// pods and calls to node ports arrive on any. So that the machine does not become a router between its networks, a table of its own
/// drops everything else that arrives on those devices. The table also remembers them across restarts.
/// </summary>
sealed class Forwarding(SystemTool ip, SystemTool nft, RuleGeneration generation)
{
    const string Table = "gossip-forwarding", Settings = "/proc/sys/net/ipv4/conf";

    readonly SortedSet<string> enabled = new(StringComparer.Ordinal);

    /// <param name="self">The node's address. Only on its device may other machines call pods directly.</param>
    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> EnableAsync(ClusterRanges ranges, Ipv4 self)
    {
        await RecallAsync().ConfigureAwait(false);
        if (IsOn("all"))
        {
            // The operator or an engine has made the machine a router, and has rules of its own for that.
            if (enabled.Count > 0) await nft.RunAsync(["delete", "table", "ip", Table]).ConfigureAwait(false);
            enabled.Clear();
        }
        List<NetworkDevice> devices;
        try
        {
            devices = [.. (await Underlay.ReadAsync(ip).ConfigureAwait(false)).Devices.Where(MayForward)];
        }
        catch (IOException failed)
        {
            return failed.Message;
        }
        List<string> off = [.. devices.Select(device => device.Name).Where(name => !IsOn(name))];
        enabled.UnionWith(off);
        if (enabled.Count == 0) return "";
        var uplink = devices.Find(device => device.Addresses.Exists(own => $"{own.Address}" == $"{self}"))?.Name;
        var problem = await generation.WriteOtherTableAsync(Script(ranges, uplink ?? "lo")).ConfigureAwait(false);
        if (problem.Length > 0) return problem;
        try
        {
            foreach (var device in off) await File.WriteAllTextAsync($"{Settings}/{device}/forwarding", "1").ConfigureAwait(false);
            return "";
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            return $"cannot turn on forwarding: {failed.Message} Turn it on with: sysctl -w net.ipv4.ip_forward=1";
        }
    }

    /// <summary>Restores the settings that it changed.</summary>
    public async Task RemoveAsync()
    {
        if (!IsOn("all"))
            foreach (var device in enabled.Where(device => Directory.Exists($"{Settings}/{device}")))
                await File.WriteAllTextAsync($"{Settings}/{device}/forwarding", "0").ConfigureAwait(false);
        await nft.RunAsync(["delete", "table", "ip", Table]).ConfigureAwait(false);
    }

    static bool MayForward(NetworkDevice device) =>
        device.Name != "lo" && !MachineLinks.IsOurs(device.Name) && !device.Name.AsSpan().ContainsAny("\"\\*")
        && device.Addresses.Exists(own => own.Address.AddressFamily == AddressFamily.InterNetwork);

    static bool IsOn(string device) => File.ReadAllText($"{Settings}/{device}/forwarding").Trim() != "0";

    async Task RecallAsync()
    {
        var (json, problem) = await nft.RunAsync(["-j", "list", "set", "ip", Table, "enabled"]).ConfigureAwait(false);
        if (problem.Length > 0) return;
        enabled.UnionWith(JsonNode.Parse(json)!["nftables"]!.AsArray()
            .SelectMany(entry => entry!["set"]?["elem"]?.AsArray() ?? []).Select(name => name!.ToString()));
    }

    string Script(ClusterRanges ranges, string uplink) => $$"""
        add table ip {{Table}}
        delete table ip {{Table}}
        table ip {{Table}} {
          set enabled { type ifname; elements = { {{string.Join(", ", enabled.Select(name => $"\"{name}\""))}} }; }
          chain only-pods {
            type filter hook forward priority -1; policy accept;
            iifname != @enabled accept
            ct state established,related accept
            ct status dnat accept
            iifname "{{uplink}}" ip daddr {{ranges.Pods}} accept
            drop
          }
        }

        """;
}
