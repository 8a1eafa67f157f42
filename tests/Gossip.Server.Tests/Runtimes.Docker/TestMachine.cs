using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Gossip.Runtimes.Docker.Tests;

/// <summary>A network namespace, so that an engine's bridges and firewall rules stay out of the real machine's.</summary>
public sealed class TestMachine : IDisposable
{
    const int NewNetwork = 0x4000_0000; // CLONE_NEWNET
    const int Internet = 2, Stream = 1, CloseOnExec = 0x8_0000; // of socket(2)

    readonly Process holder; // ends when its input closes, also if the tests crash

    public TestMachine()
    {
        var start = new ProcessStartInfo("unshare", ["--net", "sh", "-c", "ip link set lo up && echo up && exec cat"])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
        };
        holder = Process.Start(start)!;
        Assert.Equal("up", holder.StandardOutput.ReadLine());
    }

    public int Id => holder.Id;

    /// <summary>The words before a command that run it on this machine.</summary>
    public string[] Enter => ["nsenter", $"--net=/proc/{Id}/ns/net", "--"];

    public async Task RunAsync(string script)
    {
        var start = new ProcessStartInfo(Enter[0], [.. Enter[1..], "sh", "-ec", script]) { RedirectStandardError = true };
        using var process = Process.Start(start)!;
        var errors = await process.StandardError.ReadToEndAsync();
        await process.WaitForExitAsync();
        Assert.True(process.ExitCode == 0, errors);
    }

    /// <summary>A TCP socket stays in the namespace in which it was made, so the thread enters it for that one call.</summary>
    public Socket OpenSocket()
    {
        using SafeHandle here = File.OpenHandle("/proc/self/ns/net"), there = File.OpenHandle($"/proc/{Id}/ns/net");
        if (SetNamespace(there, NewNetwork) != 0) throw new IOException("cannot enter the test's network namespace");
        var made = MakeSocket(Internet, Stream | CloseOnExec, 0);
        if (SetNamespace(here, NewNetwork) != 0) Environment.FailFast("a thread cannot leave the test's network namespace");
        return new Socket(new SafeSocketHandle(made, ownsHandle: true));
    }

    /// <summary>Requests a page until it is served.</summary>
    public async Task<string> GetAsync(string url)
    {
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false, ConnectCallback = ConnectAsync });
        using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(30));
        while (true)
            try
            {
                return await http.GetStringAsync(new Uri(url), timeout.Token);
            }
            catch (HttpRequestException)
            {
                await Task.Delay(20, timeout.Token);
            }
    }

    public void Dispose()
    {
        holder.StandardInput.Close();
        holder.WaitForExit();
        holder.Dispose();
    }

    async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var socket = OpenSocket();
        try
        {
            await socket.ConnectAsync(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port, cancel);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    [DllImport("libc", EntryPoint = "setns")]
    static extern int SetNamespace(SafeHandle file, int type);

    [DllImport("libc", EntryPoint = "socket")]
    static extern int MakeSocket(int family, int type, int protocol);
}
