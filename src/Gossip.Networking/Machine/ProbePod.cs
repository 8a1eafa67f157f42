using System.ComponentModel;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using static Gossip.SocketCalls;

namespace Gossip.Networking.Machine;

/// <summary>
/// A network namespace wired like a pod's, from which the node opens sockets. A shell holds it until its input ends, so nothing is left
/// if the node is killed.
/// </summary>
sealed class ProbePod : IAsyncDisposable
{
    const string Hold = """exec 2>&1; printf %s "$1" | "$0" -batch - && echo ready && read -r end""";
    const int Inet = 2, Stream = 1, Datagram = 2, CloseOnExec = 0x8_0000;

    readonly SystemTool ip;
    readonly Process shell;
    readonly string device;
    bool isWired;

    ProbePod(SystemTool ip, Process shell, string device) => (this.ip, this.shell, this.device) = (ip, shell, device);

    /// <exception cref="IOException">The machine does not allow it; the message says why.</exception>
    public static async Task<ProbePod> CreateAsync(SystemTool ip, Ipv4 address, Ipv4 gateway)
    {
        var unshare = SystemTool.Find("unshare") ?? throw new IOException("'unshare' is not installed (package util-linux)");
        var device = FormattableString.Invariant($"gsp-{address.Value:x8}");
        var inside = FormattableString.Invariant($"""
            link add eth0 type veth peer name {device} netns {Environment.ProcessId}
            address add {address}/32 dev eth0
            link set lo up
            link set eth0 up
            route add default via {gateway} dev eth0 onlink

            """);
        var pod = new ProbePod(ip, Start(unshare, ["--net", "/bin/sh", "-c", Hold, ip.Program, inside]), device);
        try
        {
            if (await pod.shell.StandardOutput.ReadLineAsync().ConfigureAwait(false) is var said and not "ready")
                throw new IOException(said ?? (await pod.shell.StandardError.ReadToEndAsync().ConfigureAwait(false)).Trim());
            pod.isWired = true;
            var outside = $"address add {gateway}/32 dev {device}\nlink set {device} up\nroute add {address}/32 dev {device}\n";
            if (await ip.RunAsync(["-batch", "-"], outside).ConfigureAwait(false) is (_, { Length: > 0 } problem))
                throw new IOException(problem);
            await File.WriteAllTextAsync($"/proc/sys/net/ipv4/conf/{device}/forwarding", "1").ConfigureAwait(false);
            return pod;
        }
        catch
        {
            await pod.DisposeAsync().ConfigureAwait(false);
            throw;
        }
    }

    /// <summary>A socket stays in the namespace where it was created. The thread that enters it does nothing else, and then ends.</summary>
    public Socket Open(ProtocolType protocol)
    {
        using var space = File.OpenHandle(FormattableString.Invariant($"/proc/{shell.Id}/ns/net"));
        var (descriptor, error) = (-1, 0);
        var thread = new Thread(() =>
        {
            if (NetworkNamespace.Enter(space) == 0)
                descriptor = socket(Inet, (protocol == ProtocolType.Udp ? Datagram : Stream) | CloseOnExec, 0);
            error = Marshal.GetLastPInvokeError();
        });
        thread.Start();
        thread.Join();
        return descriptor < 0
            ? throw new IOException(Marshal.GetPInvokeErrorMessage(error))
            : new Socket(new SafeSocketHandle(descriptor, ownsHandle: true));
    }

    public static IPEndPoint At(Ipv4 address, int port) => new(IPAddress.Parse(address.ToString()), port);

    public async ValueTask DisposeAsync()
    {
        // The kernel would free the device's name only some time after the namespace has ended.
        if (isWired) await ip.RunAsync(["link", "delete", device]).ConfigureAwait(false);
        shell.StandardInput.Dispose();
        await shell.WaitForExitAsync().ConfigureAwait(false);
        shell.StandardOutput.Dispose();
        shell.StandardError.Dispose();
        shell.Dispose();
    }

    static Process Start(SystemTool program, string[] arguments)
    {
        try
        {
            return Process.Start(new ProcessStartInfo(program.Program, arguments)
            {
                RedirectStandardInput = true,
                RedirectStandardOutput = true,
                RedirectStandardError = true,
                Environment = { ["PATH"] = InstalledPrograms.SearchPath },
            })!;
        }
        catch (Win32Exception failed)
        {
            throw new IOException(failed.Message, failed);
        }
    }
}
