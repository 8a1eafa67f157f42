using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Runtimes.Oci;
using Gossip.Runtimes.Pods;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Tests.Runtimes;

namespace Gossip.Runtimes.Processes.Tests;

/// <summary>
/// What a test needs another process to do. It is this same program, started with <c>--helper</c>: no tool has to be
/// installed for it. See <see cref="Server.Tests.Program"/>.
/// </summary>
static class Helper
{
    const string Flag = "--helper";

    /// <summary>Listens on $POD_IP and a port, says <c>listening</c>, and stays until it is killed.</summary>
    public static ImmutableArray<string> Listen(int port) =>
        Command("listen", port.ToString(System.Globalization.CultureInfo.InvariantCulture));

    /// <summary>A node that runs <paramref name="launch"/>'s containers, says <c>running</c>, and stays until it is killed.</summary>
    /// <param name="hidden">From isolated pods.</param>
    public static ImmutableArray<string> Host(
        string folder, PodLaunch launch, ProcessIsolation isolation, params ReadOnlySpan<string> hidden)
    {
        var file = Path.Combine(folder, "..", Path.GetRandomFileName());
        new PodFile("", launch).Write(file);
        return Command(["host", folder, file, isolation.ToString(), .. hidden]);
    }

    /// <summary>Runs both runtimes' self-tests, and prints for each <c>ok</c> or the advice.</summary>
    public static ImmutableArray<string> SelfTests(string data) => Command("self-tests", data);

    /// <summary>Says <c>reached PATH</c> for each socket of the machine that answers.</summary>
    public static ImmutableArray<string> Dial(params ReadOnlySpan<string> sockets) => Command(["dial", .. sockets]);

    /// <summary>Sends a datagram of UDP for each address, as if it came from there. What it says is the address.</summary>
    public static ImmutableArray<string> Pretend(IPEndPoint to, params ReadOnlySpan<string> sources) =>
        Command(["pretend", to.ToString(), .. sources]);

    static ImmutableArray<string> Command(params ReadOnlySpan<string> arguments)
    {
        var program = Environment.ProcessPath!;
        return Path.GetFileNameWithoutExtension(program) == "dotnet"
            ? [program, typeof(Helper).Assembly.Location, Flag, .. arguments]
            : [program, Flag, .. arguments];
    }

    /// <summary>False when the arguments are not for it.</summary>
    public static async Task<bool> RunAsync(string[] args)
    {
        if (args is not [Flag, var verb, .. var rest]) return false;
        if (verb == "listen") Listen(rest[0]);
        if (verb == "dial") Dial(rest);
        if (verb == "pretend") Pretend(IPEndPoint.Parse(rest[0]), rest[1..]);
        if (verb == "self-tests") RunSelfTests(rest[0]);
        if (verb == "host") await HostAsync(rest[0], rest[1], Enum.Parse<ProcessIsolation>(rest[2]), rest[3..]);
        return true;
    }

    static void RunSelfTests(string data)
    {
        var support = IsolationTools.Support;
        Console.WriteLine(support.Problem is { } problem ? $"{problem}. {support.Advice}" : support.LimitsProblem ?? "ok");
        Console.WriteLine(OciSupport.Check(data, IsolationTools.Runc)?.Message ?? "ok");
    }

    static void Listen(string port)
    {
        var address = IPAddress.Parse(Environment.GetEnvironmentVariable("POD_IP")!);
        using var listener = new TcpListener(address, int.Parse(port, System.Globalization.CultureInfo.InvariantCulture));
        listener.Start();
        Console.WriteLine("listening");
        Thread.Sleep(Timeout.Infinite);
    }

    static void Dial(string[] sockets)
    {
        foreach (var path in sockets)
            try
            {
                using var socket = new Socket(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
                socket.Connect(new UnixDomainSocketEndPoint(path));
                Console.WriteLine($"reached {path}");
            }
            catch (SocketException)
            {
                // Nobody answers there.
            }
    }

    static void Pretend(IPEndPoint to, string[] sources)
    {
        const int Header = 20, Udp = 8; // bytes; the kernel fills in lengths and the header's checksum
        using var socket = new Socket(AddressFamily.InterNetwork, SocketType.Raw, ProtocolType.Raw);
        socket.SetSocketOption(SocketOptionLevel.IP, SocketOptionName.HeaderIncluded, true);
        foreach (var source in sources)
        {
            var packet = new byte[Header + Udp + source.Length];
            (packet[0], packet[8], packet[9]) = (0x45, 64, (byte)ProtocolType.Udp);
            IPAddress.Parse(source).GetAddressBytes().CopyTo(packet, 12);
            to.Address.GetAddressBytes().CopyTo(packet, 16);
            System.Buffers.Binary.BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(Header), 9);
            System.Buffers.Binary.BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(Header + 2), (ushort)to.Port);
            System.Buffers.Binary.BinaryPrimitives.WriteUInt16BigEndian(packet.AsSpan(Header + 4), (ushort)(Udp + source.Length));
            System.Text.Encoding.ASCII.GetBytes(source).CopyTo(packet, Header + Udp);
            socket.SendTo(packet, new IPEndPoint(to.Address, 0));
        }
    }

    static async Task HostAsync(string folder, string file, ProcessIsolation isolation, string[] hidden)
    {
        var launch = PodFile.TryRead(file)!.Launch;
        File.Delete(file);
        var options = new ProcessRuntimeOptions(folder, NodeId.Of("node-1")) { Isolation = isolation, Hidden = [.. hidden] };
        await using var runtime = new ProcessPodRuntime(options);
        var reports = new Reports();
        await runtime.AdoptAsync(reports, default);
        await runtime.PrepareAsync(launch, [], default);
        foreach (var container in launch.Template.Containers)
            await runtime.StartContainerAsync(launch.Pod, ContainerStart.Bare(container.Name, 0), default);
        var problem = reports.All.FirstOrDefault(
            report => report is PodFailed or ContainerNotStarted or ContainerExited { Reason: "StartError" });
        Console.WriteLine(problem is null ? "running" : problem.ToString()!.ReplaceLineEndings(" "));
        await Task.Delay(Timeout.Infinite);
    }
}
