using System.Text;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using static System.FormattableString;

namespace Gossip.Networking.Machine;

/// <summary>
/// The VXLAN device (RFC 7348). It learns nothing: the hardware address of each end follows from the machine's IP address, and the kernel
/// is told it.
/// </summary>
sealed class VxlanTunnel(SystemTool ip, SystemTool? bridge)
{
    public const string Device = "gsp-vxlan";

    /// <summary>VXLAN's own.</summary>
    public const int Port = 4789;

    /// <summary>The device is in this group while it has an address of the pod range, so that a firewall rule can tell.</summary>
    public const int AddressedGroup = 7373;

    public const int Id = 7373;

    /// <summary>
    /// A device without an address drops the packets whose route back is another, even if <c>rp_filter</c> is loose. Those are a peer
    /// machine's own calls, and probes. This reserved address is never a source, because its scope is the host.
    /// </summary>
    const string Placeholder = "240.128.0.1";

    /// <param name="source">The source address of the machine's own calls; null for the machine's usual one.</param>
    /// <returns>What went wrong; empty when nothing did.</returns>
    public async Task<string> RaiseAsync(Underlay underlay, NodeAddress self, Ipv4? source, IEnumerable<NodeAddress> peers)
    {
        if (bridge is null) return "'bridge' is not installed (package iproute2)";
        var (present, _) = await ip.RunAsync(["-d", "link", "show", Device]).ConfigureAwait(false);

        // The kernel sends nothing from an address that the machine lacks, such as a public one that the provider maps to it.
        var isOwn = underlay.Has(self);
        var isCurrent = present.Contains(HardwareOf(self), StringComparison.Ordinal)
            && present.Contains($" local {self.Host} ", StringComparison.Ordinal) == isOwn;
        var steps = new StringBuilder();
        if (!isCurrent && present.Length > 0) steps.Append($"link delete {Device}\n");
        if (!isCurrent)
            steps.Append(Invariant($"link add {Device} address {HardwareOf(self)} type vxlan id {Id} dstport {Port} "))
                .Append(isOwn ? $"local {self.Host} nolearning\n" : "nolearning\n");
        var device = isCurrent ? underlay.Find(Device) : null;
        device = device is null ? null : device with { Addresses = device.Addresses.FindAll(one => $"{one.Address}" != Placeholder) };
        steps.Append($"address replace {Placeholder}/32 dev {Device} scope host\n");
        steps.Append(MachineLinks.SetAddresses(device, Device, source is { } own ? [own] : []));
        var mtu = underlay.MtuAt(self) - PathOptions.VxlanOverhead;
        steps.Append(Invariant($"link set {Device} mtu {mtu} group {(source is null ? 0 : AddressedGroup)} up\n"));
        if (await ip.RunAsync(["-batch", "-"], steps.ToString()).ConfigureAwait(false) is (_, { Length: > 0 } refused)) return refused;
        await MachineLinks.OpenTunnelAsync(Device).ConfigureAwait(false);
        var ends = string.Concat(peers.Select(peer => $"fdb replace {HardwareOf(peer)} dev {Device} dst {peer.Host}\n"));
        return (await bridge.RunAsync(["-batch", "-"], ends).ConfigureAwait(false)).Problem;
    }

    public async Task RemoveAsync()
    {
        if (MachineLinks.Exists(Device)) await ip.RunAsync(["link", "delete", Device]).ConfigureAwait(false);
    }

    /// <summary>An address that no vendor has: the second bit of its first byte is set.</summary>
    public static string HardwareOf(NodeAddress machine) =>
        Invariant($"02:47:{machine.Low >> 24 & 255:x2}:{machine.Low >> 16 & 255:x2}:{machine.Low >> 8 & 255:x2}:{machine.Low & 255:x2}");
}
