using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Metrics;

namespace Gossip.Node;

/// <summary>What this machine says of itself, for options that were left out.</summary>
static class MachineFacts
{
    /// <summary>Kubernetes' default for a node.</summary>
    const int Pods = 110;

    static readonly Lazy<Load> Size = new(ReadSize);

    /// <summary>The machine's name made a DNS label. On Windows, <see cref="Environment.MachineName"/> has only 15 characters.</summary>
    public static string Name() => ToLabel(Dns.GetHostName());

    public static string ToLabel(string text)
    {
        var label = string.Concat(text.Split('.')[0].ToLowerInvariant().Select(letter => char.IsAsciiLetterOrDigit(letter) ? letter : '-'))
            .Trim('-');
        if (label.Length > Limits.Label) label = label[..Limits.Label].TrimEnd('-');
        return label.Length == 0 ? "node" : label;
    }

    /// <summary>The cores and the memory that the machine or its container allows.</summary>
    public static Resources Resources() => new(new MilliCpu(Size.Value.Cpu), new Bytes(Size.Value.Memory), default, Pods, []);

    /// <summary>.NET's own figures are the fallback: it rounds a CPU quota up, and reports 75 % of a memory limit.</summary>
    static Load ReadSize()
    {
        var runtime = new Load(Environment.ProcessorCount * 1000L, GC.GetGCMemoryInfo().TotalAvailableMemoryBytes);
        if (!OperatingSystem.IsLinux() || MachineMeter.Read(includesOwnGroup: true) is not { Size: var size }) return runtime;
        var isCountSet = Environment.GetEnvironmentVariable("DOTNET_PROCESSOR_COUNT") is { Length: > 0 };
        return size with { Cpu = isCountSet ? runtime.Cpu : Math.Min(size.Cpu, runtime.Cpu) };
    }

    /// <summary>Where no disk is named, nine tenths of the file system that the pods' folders are on, as the kubelet has it.</summary>
    public static Resources WithDisk(in Resources named, string folder) =>
        named.Disk.Value > 0 || Store.Reserve.DriveOf(folder) is not { } drive
            ? named
            : named with { Disk = new Bytes(Math.Min(drive.TotalSize / 10 * 9, Gossip.Resources.Greatest)) };

    /// <summary>Whether the address is loopback, or belongs to an interface of this machine.</summary>
    public static bool HasAddress(IPAddress address) =>
        IPAddress.IsLoopback(address) || MachineAddresses.All().Exists(own => own.Address.Equals(address));

    /// <summary>An address where others may reach this machine, else the loopback.</summary>
    public static IPAddress Address(AddressFamily family) =>
        LocalAddress.Rank(LocalAddress.All()).FirstOrDefault(one => one.Address.AddressFamily == family)?.Address
        ?? (family == AddressFamily.InterNetwork ? IPAddress.Loopback : IPAddress.IPv6Loopback);

    /// <summary>Like <see cref="HasAddress"/>, and much cheaper on a machine with many pods. It sends nothing.</summary>
    public static bool CanSendFrom(IPAddress address)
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
}
