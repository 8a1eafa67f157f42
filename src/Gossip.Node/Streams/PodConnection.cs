using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;

namespace Gossip.Node.Streams;

/// <summary>A TCP connection to a pod of this node, joined to a caller's two streams.</summary>
static class PodConnection
{
    /// <summary>Until the pod has closed its side.</summary>
    /// <exception cref="PodAccessException">Nobody listens there, or the connection broke.</exception>
    public static async Task JoinAsync(string ip, int port, PodConsole console, CancellationToken cancel)
    {
        try
        {
            var address = new IPEndPoint(IPAddress.Parse(ip), port);
            using var pod = await Dialer.OpenAsync(address, Timeout.InfiniteTimeSpan, cancel).ConfigureAwait(false);
            if (console.OnConnected is { } report) await report().ConfigureAwait(false);
            await Pump.JoinAsync(console.Input!, console.Output, pod, cancel).ConfigureAwait(false);
        }
        catch (SocketException refused)
        {
            throw new PodAccessException($"cannot connect to the pod at {ip}:{port}: {refused.Message}");
        }
        catch (Exception broken) when (broken is IOException { InnerException: SocketException } or ObjectDisposedException)
        {
            throw new PodAccessException($"the connection to the pod at {ip}:{port} broke: {broken.GetBaseException().Message}");
        }
    }
}
