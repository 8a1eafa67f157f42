using System.Net;
using System.Net.Sockets;
using Gossip.Node;
using Gossip.Node.Store;
using Microsoft.Extensions.Logging;

namespace Gossip.Cli;

/// <summary>The process that still has this node's data directory and ports during an overlapped restart.</summary>
static class Predecessor
{
    const int PortAttempts = 100;

    static readonly TimeSpan PortInterval = TimeSpan.FromMilliseconds(100);

    /// <returns>False if this process was stopped first.</returns>
    public static async Task<bool> WaitAsync(GossipOptions options, IPEndPoint api, ILoggerFactory logs, CancellationToken stop)
    {
        try
        {
            if (!await DataFolder.WaitUntilFreeAsync(options, logs.CreateLogger("Gossip.Node"), stop)) return true;
            // It closes its API last.
            for (var attempt = 0; attempt < PortAttempts && IsInUse(api); attempt++) await Task.Delay(PortInterval, stop);
            return true;
        }
        catch (StoreFault inUse)
        {
            throw new CliFailure(inUse.Message);
        }
        catch (OperationCanceledException)
        {
            return false;
        }
    }

    static bool IsInUse(IPEndPoint address)
    {
        try
        {
            using var socket = new Socket(address.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
            socket.Bind(address);
            return false;
        }
        catch (SocketException error)
        {
            return error.SocketErrorCode == SocketError.AddressAlreadyInUse;
        }
    }
}
