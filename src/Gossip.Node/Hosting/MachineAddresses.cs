using System.Net;
using Microsoft.Win32.SafeHandles;
using static Gossip.SocketCalls;

namespace Gossip.Node;

/// <summary>An address of one of the machine's devices. Only Linux reports its rank and lifetimes.</summary>
/// <param name="Device">The index of its device.</param>
sealed record DeviceAddress(int Device, IPAddress Address, int PrefixLength)
{
    /// <summary>A DHCP client renews a lease long before so little is left.</summary>
    const uint ShortLifetime = 15;

    /// <summary>Its device has an earlier address in the same subnet.</summary>
    public bool IsSecondary { get; init; }

    /// <summary>It is an IPv4 /32.</summary>
    public bool IsSingle { get; init; }

    /// <summary>Seconds until it is deprecated.</summary>
    public uint Preferred { get; init; } = uint.MaxValue;

    /// <summary>Seconds until the kernel removes it.</summary>
    public uint Valid { get; init; } = uint.MaxValue;

    /// <summary>Deprecated, or kept alive by a program that renews it every few seconds.</summary>
    public bool IsTransient => Preferred == 0 || Valid <= ShortLifetime;

    public bool IsLeased => Valid != uint.MaxValue && !IsTransient;

    /// <summary>As keepalived and kube-vip add theirs.</summary>
    public bool IsFloatingShape => IsSecondary || IsSingle;
}

/// <summary>Lists the machine's addresses. On Linux it asks rtnetlink(7), because .NET shows neither their rank nor lifetimes.</summary>
static class MachineAddresses
{
    const int Netlink = 16, RawAndCloseOnExec = 3 | 0x8_0000, HeaderBytes = 16, AddressHeaderBytes = 8;
    const ushort NewAddress = 20, GetAddress = 22, DumpRequest = 0x301, PeerAttribute = 1, LocalAttribute = 2, LifetimeAttribute = 6;

    public static List<DeviceAddress> All() => FromKernel() is { Count: > 0 } found ? found : FromDevices();

    internal static List<DeviceAddress> FromDevices() =>
    [
        .. NetworkDevices.All().SelectMany(device => device.GetIPProperties().UnicastAddresses
            .Select(one => new DeviceAddress(NetworkDevices.IndexOf(device), one.Address, one.PrefixLength))),
    ];

    /// <summary>Empty on other systems, and where netlink is not allowed.</summary>
    static List<DeviceAddress> FromKernel()
    {
        List<DeviceAddress> found = [];
        if (!OperatingSystem.IsLinux() || socket(Netlink, RawAndCloseOnExec, 0) is not (>= 0 and var descriptor)) return found;
        using var handle = new SafeFileHandle(descriptor, ownsHandle: true);
        Span<byte> buffer = stackalloc byte[8192]; // the kernel sends no more at once than a reader has offered
        var request = buffer[..(HeaderBytes + AddressHeaderBytes)];
        request.Clear();
        BitConverter.TryWriteBytes(request, request.Length);
        BitConverter.TryWriteBytes(request[4..], GetAddress);
        BitConverter.TryWriteBytes(request[6..], DumpRequest);
        if (send(descriptor, request, request.Length, 0) < 0) return found;
        while (recv(descriptor, buffer, buffer.Length, 0) is > 0 and var received)
            for (var rest = buffer[..(int)received]; rest.Length >= HeaderBytes;)
            {
                var length = BitConverter.ToInt32(rest);
                if (BitConverter.ToUInt16(rest[4..]) != NewAddress || length > rest.Length) return found; // the end, or an error
                Add(rest[HeaderBytes..length], found);
                rest = rest[Math.Min(Aligned(length), rest.Length)..];
            }
        return found;
    }

    static void Add(ReadOnlySpan<byte> message, List<DeviceAddress> found)
    {
        var (address, preferred, valid) = ((IPAddress?)null, uint.MaxValue, uint.MaxValue);
        for (var rest = message[AddressHeaderBytes..]; rest.Length >= 4 && BitConverter.ToUInt16(rest) is >= 4 and var length;)
        {
            var kind = BitConverter.ToUInt16(rest[2..]);
            var value = rest[4..length];
            if (value.Length is 4 or 16 && (kind == LocalAttribute || kind == PeerAttribute && address is null)) address = new(value);
            if (kind == LifetimeAttribute) (preferred, valid) = (BitConverter.ToUInt32(value), BitConverter.ToUInt32(value[4..]));
            rest = rest[Math.Min(Aligned(length), rest.Length)..];
        }
        const byte Internet = 2, Secondary = 1;
        if (address is null) return;
        var device = BitConverter.ToInt32(message[4..]);
        if (address.IsIPv6LinkLocal) address.ScopeId = device;
        found.Add(new DeviceAddress(device, address, PrefixLength: message[1])
        {
            IsSecondary = (message[2] & Secondary) != 0,
            IsSingle = message[0] == Internet && message[1] == 32,
            Preferred = preferred,
            Valid = valid,
        });
    }

    static int Aligned(int length) => (length + 3) & ~3;
}
