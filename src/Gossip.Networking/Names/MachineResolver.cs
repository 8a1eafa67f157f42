using System.Net;
using System.Net.NetworkInformation;
using Gossip.Core.Primitives;
using Gossip.Networking.Machine;

namespace Gossip.Networking.Names;

/// <summary>Has systemd-resolved send the cluster's names to the node, so that the machine's own programs find them.</summary>
static class MachineResolver
{
    static readonly IPEndPoint Stub = new(IPAddress.Parse("127.0.0.53"), 53);

    /// <summary>The setting belongs to our device, and goes with it. Other names are asked where they were before.</summary>
    /// <returns>What a person has to do instead; empty when it is done.</returns>
    public static async Task<string> LeadHereAsync(Ipv4 resolver)
    {
        var byHand = "programs on this machine cannot resolve cluster names; have its resolver forward cluster.local "
            + $"to {resolver} (dnsmasq: server=/cluster.local/{resolver})";
        // The resolver of another network namespace would take the number of our device for one of its own.
        if (SystemTool.Find("resolvectl") is not { } tool
            || !IPGlobalProperties.GetIPGlobalProperties().GetActiveUdpListeners().Contains(Stub))
            return byHand;
        foreach (var (setting, value) in new[] { ("domain", "~cluster.local"), ("dns", resolver.ToString()) })
            if (await tool.RunAsync([setting, MachineLinks.Device, value]).ConfigureAwait(false) is (_, { Length: > 0 } problem))
                return $"{problem}; {byHand}";
        // The node's DNS server has neither, whatever the machine demands of others. A build without these features may object.
        foreach (var feature in (string[])["dnssec", "dnsovertls"])
            await tool.RunAsync([feature, MachineLinks.Device, "no"]).ConfigureAwait(false);
        return "";
    }
}
