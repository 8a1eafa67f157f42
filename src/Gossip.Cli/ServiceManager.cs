using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Gossip.Core.Requests;

namespace Gossip.Cli;

/// <summary>
/// Tells the machine's service manager how the node does (sd_notify): that it is ready, and as long as it answers that it lives. One that
/// does not answer any more is started anew. Where no service manager asks, nothing is told.
/// </summary>
static class ServiceManager
{
    const string SocketVariable = "NOTIFY_SOCKET", WatchdogVariable = "WATCHDOG_USEC";

    /// <summary>Returns when the node stops.</summary>
    public static async Task TellAsync(GossipNode node, CancellationToken stop)
    {
        if (Environment.GetEnvironmentVariable(SocketVariable) is not { Length: > 1 } path) return;
        Tell(path, "READY=1");
        try
        {
            var asked = Environment.GetEnvironmentVariable(WatchdogVariable);
            if (!long.TryParse(asked, CultureInfo.InvariantCulture, out var microseconds)) return;
            using var timer = new PeriodicTimer(TimeSpan.FromMicroseconds(microseconds / 3)); // two may come late
            while (await timer.WaitForNextTickAsync(stop))
            {
                await node.AskAsync(Look.WithoutPods, stop); // through the node's own loop: a process that only exists is no node
                Tell(path, "WATCHDOG=1");
            }
        }
        catch (Exception over) when (over is OperationCanceledException or ObjectDisposedException or InvalidOperationException)
        {
            Tell(path, "STOPPING=1");
        }
    }

    /// <summary>Asks for more time than the unit's stop timeout gives. False if no service manager listens.</summary>
    public static bool TryExtendStop(TimeSpan time)
    {
        if (Environment.GetEnvironmentVariable(SocketVariable) is not { Length: > 1 } path) return false;
        Tell(path, FormattableString.Invariant($"EXTEND_TIMEOUT_USEC={(long)time.TotalMicroseconds}"));
        return true;
    }

    static void Tell(string path, string what)
    {
        try
        {
            using var socket = new Socket(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            // An @ stands for a name that is no file (unix(7), abstract).
            socket.SendTo(Encoding.UTF8.GetBytes(what), new UnixDomainSocketEndPoint(path[0] == '@' ? '\0' + path[1..] : path));
        }
        catch (SocketException)
        {
            // Nobody listens any more: the service manager is started anew, and asks again.
        }
    }
}
