using Gossip.Core.Ports;
using Gossip.Node.Streams;

namespace Gossip.Node.Traffic;

/// <summary>
/// Joins a connection to a pod through the pod's node. At a wake all held connections come at once, so those of a workload that may sleep
/// take turns, and are sent again if that node or the pod has not accepted them.
/// </summary>
sealed class PodRelay(Func<PodAccess> pods, ServiceTraffic traffic)
{
    static readonly TimeSpan RetryInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Half of the connections that a node relays. Long ones give up their turn after <see cref="MaxTurn"/>.</summary>
    readonly SemaphoreSlim turns = new(24);

    static readonly TimeSpan MaxTurn = TimeSpan.FromSeconds(1);

    /// <inheritdoc cref="Relay"/>
    public async Task JoinAsync(FarPod pod, ushort port, Stream caller, CancellationToken cancel)
    {
        var view = traffic.Routes.View;
        if (!view.PodIndex.Named(pod.Namespace, pod.Name).Any(one => view.Sleepers.Find(one.Owner) is not null))
        {
            await pods().RelayAsync(pod.Namespace, pod.Name, port, caller, caller, cancel).ConfigureAwait(false);
            return;
        }
        var startedAt = traffic.Time.GetTimestamp();
        for (var input = new ReplayedInput(caller); input.FromStart() is { } attempt;)
        {
            await turns.WaitAsync(cancel).ConfigureAwait(false);
            var relayed = pods().RelayAsync(pod.Namespace, pod.Name, port, attempt, caller, cancel);
            await relayed.WaitAsync(MaxTurn, traffic.Time, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            turns.Release();
            try
            {
                await relayed.ConfigureAwait(false);
                return;
            }
            catch (PodAccessException failed) when (IsUnsent(failed) && traffic.Time.GetElapsedTime(startedAt) < ServiceCall.RefusalTimeout)
            {
                await Task.Delay(RetryInterval, traffic.Time, cancel).ConfigureAwait(false);
            }
        }
    }

    /// <summary>A rejection travels as text alone.</summary>
    static bool IsUnsent(PodAccessException failure) =>
        failure.Message.StartsWith(PodConnection.CannotConnect, StringComparison.Ordinal)
        || failure.Message.EndsWith(PodRequestHandler.TryAgainLater, StringComparison.Ordinal);
}
