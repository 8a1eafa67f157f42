using Gossip.Core.Leases;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>Delays <c>ApplicationStarted</c> for <see cref="ThirdVoterWait"/>. The app's servers and hosted services already run.</summary>
static partial class VoterWait
{
    /// <summary>It usually takes a fraction of a second. A cluster that is in trouble must not keep the app from starting.</summary>
    static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(30);

    public static async Task RunAsync(GossipNode node, CancellationToken cancel)
    {
        // A test cluster's clock stands still during a start.
        if (node.Current is not { HasReachedPeer: true } running || node.App.Sandbox is not null) return;
        using var timeout = new LinkedTimeout(MaxWait, TimeProvider.System, cancel);
        Task wait = running.Loop.AskAsync(new AwaitThirdVoter(), timeout.Token);
        await wait.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (wait.IsCanceled && !cancel.IsCancellationRequested) LogGaveUp(node.App.Logger, MaxWait.TotalSeconds);
    }

    [LoggerMessage(177, LogLevel.Warning, "this host does not vote after {Seconds} s, so the crash of another may stop all locks. "
        + "It keeps trying: check the network and the CPU load")]
    static partial void LogGaveUp(ILogger logger, double seconds);
}
