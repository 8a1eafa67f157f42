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
/// also follows the default route. It never moves to a floating address.
/// </summary>
sealed class AddressWatch(NetworkTransport transport, bool isAdvertiseSet, NodeLoop loop, Action<NodeNote> note)
{
    static readonly TimeSpan Interval = TimeSpan.FromSeconds(1);

    /// <summary>Intervals without an address, after which the node takes a /32 in place of an ordinary one.</summary>
    const int Patience = 5;

    /// <summary>For a node that may use IPv4 or IPv6, and had to guess before its seeds resolved. It moves to their family.</summary>
    public SeedWatch? FollowsSeeds { get; init; }

    public async Task RunAsync(CancellationToken stop)
    {
        var current = transport.Address.ToIPAddress();
        var followsGateway = transport.IsOnAllAddresses && !isAdvertiseSet;
        if (IPAddress.IsLoopback(current) && !followsGateway) return;
        var before = Read(current.AddressFamily);
        // An address that the machine does not have is that of a NAT, and the operator's to change.
        if (!IPAddress.IsLoopback(current) && !before.Exists(local => local.Address.Equals(current))) return;
        using var timer = new PeriodicTimer(Interval);
        var missed = 0L;
        for (var reported = ""; await timer.WaitForNextTickAsync(stop).ConfigureAwait(false);)
        {
            var next = followsGateway ? InFamilyOfSeeds(current) : null;
            if (next is null && !IPAddress.IsLoopback(current) && MachineFacts.CanSendFrom(current))
            {
                RememberFloating(before, current);
                missed = 0;
                continue;
            }
            var now = Read((next ?? current).AddressFamily);
            next ??= Successor(current, before, now, followsGateway, isPatient: ++missed < Patience);
            if (next is null) continue;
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
            (current, before) = (next, [.. now, .. before.Where(old => old.IsAdded)]);
        }
    }

    /// <summary>Null unless the seeds need another kind of address, and the machine has one.</summary>
    IPAddress? InFamilyOfSeeds(IPAddress current)
    {
        if (FollowsSeeds?.Seeds is not { } seeds || AddressFamilies.Fits(seeds, current)) return null;
        if (AddressFamilies.OfSeeds(seeds) is not { } family) return null;
        if (AddressFamilies.AddressFor(seeds, LocalAddress.Rank(Read(family))) is not { } best) return null;
        return family != current.AddressFamily || AddressFamilies.Fits(seeds, best) ? best : null;
    }

    /// <summary>The address to use in place of a lost one; null if there is none yet.</summary>
    /// <param name="before">The machine's addresses when the node took the lost one, and the floating ones that came since.</param>
    /// <param name="isPatient">The machine may still get an ordinary address, so a /32 that replaces one does not count yet.</param>
    internal static IPAddress? Successor(
        IPAddress lost, List<LocalAddress> before, List<LocalAddress> now, bool followsGateway, bool isPatient = false)
    {
        if (!IPAddress.IsLoopback(lost) && now.Exists(local => local.Address.Equals(lost))) return null;
        var former = before.Find(local => local.Address.Equals(lost));
        var usable = LocalAddress.Rank(now).Where(local => !local.IsAdded
            && !before.Exists(old => old.IsAdded && old.Address.Equals(local.Address))
            && (!local.IsSingle || former?.IsSingle == true || local.HasGateway && !isPatient)).ToList();
        return (usable.Find(local => local.Device == former?.Device && !before.Exists(old => old.Address.Equals(local.Address)))
            ?? (followsGateway ? usable.Find(local => local.HasGateway) : null))?.Address;
    }

    /// <summary>A fixed address that comes beside the node's own is floating: a new lease would have a lifetime.</summary>
    static void RememberFloating(List<LocalAddress> known, IPAddress current)
    {
        if (!OperatingSystem.IsLinux()) return; // No other system shows which addresses are leased.
        var now = MachineAddresses.All();
        if (now.Find(one => one.Address.Equals(current)) is not { } own) return;
        var beside = now.Where(one => one.Device == own.Device && one != own && one.Address.AddressFamily == current.AddressFamily);
        foreach (var one in beside.Where(one => one is { IsLeased: false, IsFloatingShape: true }))
            if (!known.Exists(old => old.IsAdded && old.Address.Equals(one.Address)))
                known.Add(new LocalAddress("", one.Address, HasGateway: false) { IsAdded = true });
    }

    static List<LocalAddress> Read(AddressFamily family)
    {
        try
        {
            return [.. LocalAddress.All().Where(local => local.Address.AddressFamily == family)];
        }
        catch (NetworkInformationException)
        {
            return []; // a device went away meanwhile
        }
    }
}
