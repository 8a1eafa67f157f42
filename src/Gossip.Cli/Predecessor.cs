using System.Net;
using Gossip.Node;
using Gossip.Node.Store;
using Microsoft.Extensions.Logging;

namespace Gossip.Cli;

/// <summary>The process that still has this node's data directory and ports during an overlapped restart.</summary>
static class Predecessor
{
    /// <returns>False if this process was stopped first.</returns>
    public static async Task<bool> WaitAsync(GossipOptions options, IPEndPoint api, ILoggerFactory logs, CancellationToken stop)
    {
        try
        {
            if (!await new FolderWait(options, logs.CreateLogger("Gossip.Node")).UntilFreeAsync(options.DataFolder, stop)) return true;
            await PortWait.UntilFreeAsync(api, stop); // It closes its API last.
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
}
