using System.Collections.Concurrent;
using Gossip.Core.Membership;
using Gossip.Core.Pods.Access;
using Gossip.Core.Pods.Ending;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Upgrades;
using Gossip.Core.View;
using Gossip.Node.Runtimes;

namespace Gossip.Node.Streams;

/// <summary>Finds the log of a replica's last removed pod. No table says which node has saved it, so all are asked.</summary>
sealed class LastLogSearch(ClusterView view, PodRequestHandler handler, PodCalls calls)
{
    const int NodesAtOnce = 16;

    /// <summary>A node that has just died is still listed as live.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    /// <summary>It is the previous log, unless the container has restarted since. If that ended elsewhere, it is its own too.</summary>
    /// <returns>False if no saved log is what the query means.</returns>
    public async Task<bool> TryCopyAsync(string ns, string name, string? named, LogQuery query, Stream output, CancellationToken cancel)
    {
        if (view.PodIndex.Resolve(ns, name) is not { } pod) return false;
        var container = ContainerChoice.Of(view.PodIndex.WithContainers(pod), named);
        var state = pod.Standing?.Status.Containers.FirstOrDefault(state => state.Name == container);
        var endedElsewhere = pod.Standing is null
            ? pod.HasEnded || !pod.EarlierExitCodes.IsEmpty
            : state is { Stage: ContainerStage.Terminated, Id: "" };
        if (!query.Previous && !endedElsewhere) return false;
        if (await FindAsync(pod, container, cancel).ConfigureAwait(false) is not { } saved) return false;
        var hasRestartedSince = state is { Restarts: > 0, Last: { } last } && last.At.UnixMilliseconds > saved.EndedAt.UnixMilliseconds;
        var isOfEarlierJob = view.ObjectIndex.Find(pod.OwnerUid)?.CreatedAt.UnixMilliseconds > saved.EndedAt.UnixMilliseconds;
        if (hasRestartedSince || isOfEarlierJob && !query.Previous) return false;
        await output.WriteAsync(StampedLog.Select(saved.Lines.Span, query), cancel).ConfigureAwait(false);
        return true;
    }

    async Task<LastLog?> FindAsync(PodView pod, string container, CancellationToken cancel)
    {
        var workload = view.ObjectIndex.Find(pod.Id.Workload)?.Name ?? pod.Owner;
        var replica = SavedLogs.ReplicaOf(pod.Id, workload, view.ObjectIndex.Find(SavedLogs.NamespaceOf(workload))?.Uid);
        var request = new LastLogQuestion(new PodPlace(new PodRun(replica, Epoch.First), pod.Template.RuntimeClass), container);
        var peers = view.Nodes.Select(node => node.Member)
            .Where(node => node.Id != view.Self && node is { IsLive: true, IsWitness: false } && Gates.KeepsLastLogs(node.Release));
        ConcurrentBag<LastLog?> found = [handler.LastLogs?.Find(replica, container)];
        var options = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancel };
        await Parallel.ForEachAsync(peers, options, AddAsync).ConfigureAwait(false);
        return found.OfType<LastLog>().MaxBy(log => log.EndedAt.UnixMilliseconds);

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
