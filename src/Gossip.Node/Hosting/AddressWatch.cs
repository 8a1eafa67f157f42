using System.Net;
using System.Net.NetworkInformation;
using System.Net.Sockets;
using Gossip.Core;
using Gossip.Core.Primitives;
using Gossip.Node.Loop;
using Gossip.Node.Transport;

namespace Gossip.Node;

/// <summary>
/// Moves the node to another address when the machine loses the one that it advertises, as after a new DHCP lease. A node bound to one
/// address takes only a new address of the same device, so it never moves from a private network to a public one. A node on all addresses
/// also follows the default route.
/// </summary>
sealed class AddressWatch(NetworkTransport transport, bool isAdvertiseSet, NodeLoop loop, Action<NodeNote> note)
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>An address of this machine.</summary>
    internal readonly record struct Local(string Device, IPAddress Address, bool HasGateway);

    public async Task RunAsync(CancellationToken stop)
    {
        var current = transport.Address.ToIPAddress();
        var followsGateway = transport.IsOnAllAddresses && !isAdvertiseSet;
        if (IPAddress.IsLoopback(current) && !followsGateway) return;
        var before = Read(current.AddressFamily);
        // An address that the machine does not have is that of a NAT, and the operator's to change.
        if (!IPAddress.IsLoopback(current) && !before.Exists(local => local.Address.Equals(current))) return;
        using var timer = new PeriodicTimer(Interval);
        for (var reported = ""; await timer.WaitForNextTickAsync(stop).ConfigureAwait(false);)
        {
            if (!IPAddress.IsLoopback(current) && IsOwn(current)) continue;
            var now = Read(current.AddressFamily);
            if (Successor(current, before, now, followsGateway) is not { } next) continue;
            try
            {
                await transport.MoveAsync(next).ConfigureAwait(false);
            }
            catch (SocketException failed)
            {
                if (reported != failed.Message) note(new NodeNote(NoteLevel.Warning, "AddressNotChanged", $"{next}", failed.Message));
                reported = failed.Message;
                continue;
            }
            loop.Leave(NodeInput.AddressChanged(transport.Address));
            note(new NodeNote(NoteLevel.Warning, "AddressChanged", $"{next}", $"the node now uses this address instead of {current}"));
            (current, before) = (next, now);
        }
    }

    /// <summary>The address to use in place of a lost one; null if there is none yet.</summary>
    /// <param name="before">The machine's addresses when the node took the lost one.</param>
    internal static IPAddress? Successor(IPAddress lost, List<Local> before, List<Local> now, bool followsGateway)
    {
        if (now.Exists(local => local.Address.Equals(lost))) return null;
        var device = before.Find(local => local.Address.Equals(lost)).Device;
        return now.Find(local => local.Device == device && !before.Exists(old => old.Address.Equals(local.Address))).Address
            ?? (followsGateway ? now.Find(local => local.HasGateway).Address : null);
    }

    /// <summary>Much cheaper than listing the devices of a machine with many pods. It sends nothing.</summary>
    static bool IsOwn(IPAddress address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
            socket.Bind(new IPEndPoint(address, 0));
            socket.Connect(socket.LocalEndPoint!); // ip_nonlocal_bind lets any bind succeed
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    /// <summary>Without loopback, and without the link-local addresses that a device takes while it has no lease.</summary>
    static List<Local> Read(AddressFamily family)
    {
        try
        {
            return
            [
                .. from device in NetworkInterface.GetAllNetworkInterfaces()
                   let properties = device.GetIPProperties()
                   from address in properties.UnicastAddresses.Select(one => one.Address)
                   where address.AddressFamily == family && !IPAddress.IsLoopback(address) && !address.IsIPv6LinkLocal
                       && address.GetAddressBytes() is not [169, 254, _, _]
                   select new Local(device.Name, address, properties.GatewayAddresses.Any(via => via.Address.AddressFamily == family)),
            ];
        }
        catch (NetworkInformationException)
        {
            return []; // a device went away meanwhile
        }
    }
}
