using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Ends the host app when its node cannot go on. Thread-safe.</summary>
/// <param name="host">Null for a node on its own.</param>
sealed partial class NodeFailure(HostApp app, IHostApplicationLifetime? host)
{
    Exception? fatalError;

    /// <param name="node">The node's name.</param>
    /// <param name="work">The node's loop, or a start that the host no longer waits for.</param>
    public async Task WatchAsync(string node, Task work)
    {
        await work.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (work.Exception?.InnerException is not { } fault) return;
        CannotGoOn(app.Logger, node, fault.Message, fault);
        if (host is null) return;

        // Supervisors restart only what has failed. The hosts of a test cluster share the test's process.
        if (app.Sandbox is null)
        {
            fatalError = fault;
            if (Environment.ExitCode == 0) Environment.ExitCode = 1;
        }
        host.StopApplication();
    }

    /// <summary>A Main that returns 0 after Run would override the exit code.</summary>
    public void ThrowOnce()
    {
        if (Interlocked.Exchange(ref fatalError, null) is { } error) throw new InvalidOperationException("the node has failed", error);
    }

    [LoggerMessage(32, LogLevel.Critical, "node {Name} failed and is stopping: {Reason}")]
    static partial void CannotGoOn(ILogger logger, string name, string reason, Exception fault);
}
