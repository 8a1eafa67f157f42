using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Gossip.EndToEnd.Machines;

/// <summary>
/// A machine as far as the network goes: devices, addresses, routes and firewall of its own, with a cable to the <see cref="Link"/>
/// that it shares with others.
/// </summary>
public sealed partial class NetworkNamespace : IAsyncDisposable
{
    const int NewNetwork = 0x4000_0000; // CLONE_NEWNET
    const int Internet = 2, Stream = 1, Datagrams = 2, CloseOnExec = 0x8_0000; // of socket(2)

    readonly Lazy<HttpClient> browser;
    Process? files; // sees the machine's own ones

    NetworkNamespace(string name, string address)
    {
        (Name, Address) = (name, address);
        browser = new Lazy<HttpClient>(() => NewClient(TimeSpan.FromSeconds(5)));
    }

    /// <summary>As <c>ip netns</c> knows it.</summary>
    public string Name { get; }

    public string Address { get; private set; }

    /// <summary>A client that is on this machine. Names are not looked up: it wants addresses.</summary>
    public HttpClient Browser => browser.Value;

    /// <summary>As <see cref="Browser"/>, with another timeout. The caller disposes it.</summary>
    public HttpClient NewClient(TimeSpan timeout) => new(new SocketsHttpHandler
    {
        ConnectCallback = async (context, cancel) => new NetworkStream(
            await ConnectAsync(context.DnsEndPoint.Host, context.DnsEndPoint.Port, cancel: cancel), ownsSocket: true),
        PooledConnectionLifetime = TimeSpan.Zero, // each request is a new connection, which may go to another pod
    }) { Timeout = timeout };

    public static async Task<NetworkNamespace> CreateAsync(string name, string address)
    {
        await Command.OkAsync("ip", "netns", "add", name);
        await Command.OkAsync("ip", "-n", name, "link", "set", "lo", "up");
        return new NetworkNamespace(name, address);
    }

    /// <summary>Runs a program on this machine to its end.</summary>
    /// <returns>What it wrote.</returns>
    public Task<string> RunAsync(params string[] command) => Command.OkAsync(Enter[0], [.. Enter[1..], .. command]);

    /// <summary>
    /// From now on the machine has a folder <c>/run</c> of its own, where programs keep what belongs to one machine until it starts again.
    /// All other files are those of all.
    /// </summary>
    public async Task SeparateRunAsync()
    {
        const string Script = "mount -t tmpfs none /run && echo && exec sleep infinity";
        files = TestProcess.Start(new ProcessStartInfo("unshare", ["--mount", "sh", "-c", Script]) { RedirectStandardOutput = true })!;
        await files.StandardOutput.ReadLineAsync();
    }

    /// <summary>The words before a command that put it on this machine.</summary>
    public string[] Enter =>
        ["nsenter", $"--net=/run/netns/{Name}", .. files is null ? [] : (string[])[$"--mount=/proc/{files.Id}/ns/mnt"], "--"];

    /// <summary>Changes how a program is started, so that it is on this machine.</summary>
    public ProcessStartInfo Around(ProcessStartInfo start)
    {
        start.ArgumentList.Insert(0, start.FileName);
        foreach (var word in Enter[1..].Reverse()) start.ArgumentList.Insert(0, word);
        start.FileName = Enter[0];
        return start;
    }

    /// <summary>A socket of this machine.</summary>
    /// <exception cref="IOException">It is refused, or nobody answers.</exception>
    public async Task<Socket> ConnectAsync(
        string host, int port, ProtocolType protocol = ProtocolType.Tcp, CancellationToken cancel = default)
    {
        var socket = Open(protocol);
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(host), port, cancel);
            return socket;
        }
        catch (Exception failed)
        {
            socket.Dispose();
            if (failed is SocketException) throw new IOException(failed.Message, failed);
            throw;
        }
    }

    /// <summary>Listens on all addresses of this machine.</summary>
    public Socket Listen(int port)
    {
        var listener = Open(ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Any, port));
        listener.Listen();
        return listener;
    }

    /// <summary>Passes connections to a port on this machine's loopback on to the same port on the test's, until it is disposed.</summary>
    public IDisposable Forward(int port)
    {
        var listener = Open(ProtocolType.Tcp);
        listener.Bind(new IPEndPoint(IPAddress.Loopback, port));
        listener.Listen();
        _ = Task.Run(async () =>
        {
            while (true) _ = PassOnAsync(await listener.AcceptAsync());
        });
        return listener;

        async Task PassOnAsync(Socket accepted)
        {
            await using var inside = new NetworkStream(accepted, ownsSocket: true);
            using var outside = new TcpClient();
            await outside.ConnectAsync(IPAddress.Loopback, port);
            await Task.WhenAny(inside.CopyToAsync(outside.GetStream()), outside.GetStream().CopyToAsync(inside));
        }
    }

    /// <summary>A socket stays in the namespace in which it was made, so the thread is there for that one call.</summary>
    Socket Open(ProtocolType protocol)
    {
        using SafeHandle here = File.OpenHandle("/proc/self/ns/net"), there = File.OpenHandle($"/run/netns/{Name}");
        if (SetNamespace(there, NewNetwork) != 0) throw new IOException($"cannot enter {Name}: error {Marshal.GetLastPInvokeError()}");
        var made = MakeSocket(Internet, (protocol == ProtocolType.Udp ? Datagrams : Stream) | CloseOnExec, 0);
        if (SetNamespace(here, NewNetwork) != 0) Environment.FailFast($"a thread cannot leave {Name}");
        return new Socket(new SafeSocketHandle(made, ownsHandle: true));
    }

    /// <summary>Whether a name server has an address for a service of the default namespace.</summary>
    public async Task<bool> ResolvesAsync(string service, string server = "10.96.0.10") =>
        (await RunAsync("sh", "-c", $"busybox nslookup -type=a {service}.default.svc.cluster.local {server}; true")).Contains("Name:");

    /// <summary>Gives the machine another address.</summary>
    /// <param name="isAlone">No other machine is on its link, as in many clouds.</param>
    public Task MoveAsync(string address, bool isAlone) => RunAsync("sh", "-ec", $"""
        ip address flush dev eth0
        ip address add {Address = address}/{(isAlone ? 32 : 24)} dev eth0
        ip route replace {address[..address.LastIndexOf('.')]}.0/24 dev eth0
        ip route replace default via {address[..address.LastIndexOf('.')]}.254
        """);

    public async ValueTask DisposeAsync()
    {
        if (browser.IsValueCreated) browser.Value.Dispose();
        if (files is not null)
        {
            await Command.RunAsync("ip", "-n", Name, "link", "delete", "gsp-wg"); // wireguard-go may be behind it, and ends with it
            files.Kill();
            await files.WaitForExitAsync();
            files.Dispose();
        }
        await Command.RunAsync("ip", "netns", "delete", Name);
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(SafeHandle file, int type);

    [LibraryImport("libc", EntryPoint = "socket")]
    private static partial int MakeSocket(int family, int type, int protocol);
}
