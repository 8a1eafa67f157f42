using System.Collections.Concurrent;
using Gossip.Core.Membership;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Upgrades;
using Gossip.Core.View;
using Gossip.Node.Runtimes;

namespace Gossip.Node.Streams;

/// <summary>Finds the log of a replica's last removed pod. No table says which node has saved it, so all are asked.</summary>
sealed class LastLogSearch(PodRequestHandler handler, PodCalls calls)
{
    const int NodesAtOnce = 16;

    /// <summary>A node that has just died is still listed as live.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <returns>Null if no node has one, or if the container has restarted in the present pod since.</returns>
    public async Task<LastLog?> FindAsync(ClusterView view, PodView pod, string container, CancellationToken cancel)
    {
        var request = new LastLogQuestion(new PodPlace(new PodRun(pod.Id, Epoch.First), pod.Template.RuntimeClass), container);
        var peers = view.Nodes.Select(node => node.Member)
            .Where(node => node.Id != view.Self && node is { IsLive: true, IsWitness: false } && Gates.KeepsLastLogs(node.Release));
        ConcurrentBag<LastLog?> found = [handler.LastLogs?.Find(pod.Id, container)];
        var options = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancel };
        await Parallel.ForEachAsync(peers, options, AddAsync).ConfigureAwait(false);

        var newest = found.OfType<LastLog>().MaxBy(log => log.EndedAt.UnixMilliseconds);
        var state = pod.Standing?.Status.Containers.FirstOrDefault(state => state.Name == container);
        var hasRestartedSince = state is { Restarts: > 0, Last: { } last } && last.At.UnixMilliseconds > newest?.EndedAt.UnixMilliseconds;
        return hasRestartedSince ? null : newest;

        async ValueTask AddAsync(Member peer, CancellationToken stop) =>
            found.Add(await ReadAsync(peer, request, stop).ConfigureAwait(false));
    }

    async Task<LastLog?> ReadAsync(Member peer, LastLogQuestion request, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(Timeout);
        using var response = new BoundedStream(LastLog.MaxBytes);
        try
        {
            var console = new PodConsole(null, response, Stream.Null, null);
            await calls.AskAsync(peer.Name, peer.Address, request, console, timeout.Token).ConfigureAwait(false);
            return LastLog.Read(response.ToArray());
        }
        catch (Exception error) when (error is PodAccessException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }
}
