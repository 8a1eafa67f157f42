using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Core.Wire;
using Gossip.Node.Jobs;
using Gossip.Node.Loop;
using Gossip.Node.Streams;
using Gossip.Node.Traffic;
using MessagePack;

namespace Gossip.Node.Scaling;

/// <summary>Reads a metric from the custom or external metrics API. Only a node with an API server can.</summary>
delegate Task<MetricReading> MetricsApiReader(MetricQuery query, CancellationToken cancel);

/// <summary>Reads the metrics of this node's autoscalers, and this node's part for those of others. Thread-safe.</summary>
sealed class MetricReader(NodeLoop loop, ServiceTraffic traffic, PodCalls calls, MetricsApiReader? api, Action<NodeNote> note)
{
    /// <summary>A silent node or queue must not delay the reaction to a burst for long.</summary>
    static readonly TimeSpan BuiltInTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Longer than an API server waits for an adapter, and shorter than a round.</summary>
    static readonly TimeSpan RelayTimeout = TimeSpan.FromSeconds(12);

    readonly LoadCollector loads = new(traffic.Time);

    /// <summary>If this fails, as when the node stops, the autoscaler tries again in its next period.</summary>
    public async Task MeasureAsync(UsageCall call, PodAccess pods, CancellationToken stop)
    {
        try
        {
            var usage = call.Pods.IsEmpty ? Task.FromResult(new UsageMeasured(call.Number, [])) : pods.MeasureAsync(call, stop);
            var readings = await Task.WhenAll(call.Queries.Select(query => ReadAsync(query, stop))).ConfigureAwait(false);
            var bounded = readings.Select(one => one with { Problem = Codec.Cut(one.Problem, MetricReading.MaxProblemBytes) });
            var measured = await usage.ConfigureAwait(false);
            loop.Report(measured with { Readings = [.. call.Queries.Zip(bounded)] });
        }
        catch (Exception failed) when (failed is PodAccessException or OperationCanceledException)
        {
            if (!stop.IsCancellationRequested)
                note(new NodeNote(NoteLevel.Warning, "FailedGetResourceMetric", "autoscaler", failed.Message));
        }
    }

    /// <summary>What this node alone knows.</summary>
    public Task<MetricReading[]> ReadLocalAsync(ReadingsQuestion request, CancellationToken cancel) =>
        Task.WhenAll(request.Queries.Select(query => query.Source switch
        {
            MetricSource.Connections or MetricSource.Requests => CountAsync(query, cancel),
            MetricSource.Callers => Task.FromResult(traffic.Counters.Callers.Of(query.Subject)),
            MetricSource.CustomApi or MetricSource.ExternalApi when api is not null => api(query, cancel),
            _ => Task.FromResult(MetricReading.Failed("a node has an ApiUrl but no API server: call AddGossipApi there")),
        }));

    /// <summary>For the whole cluster.</summary>
    public async Task<MetricReading> ReadAsync(MetricQuery query, CancellationToken stop)
    {
        if (query.Source == MetricSource.Backlog) return await ReadBacklogAsync(query.Subject.Name, stop).ConfigureAwait(false);
        if (!query.IsBuiltIn && api is not null) return await api(query, stop).ConfigureAwait(false);
        if (await loop.AskAsync(Look.WithoutPods, stop).ConfigureAwait(false) is not Seen { View: var view })
            return MetricReading.Failed("the node has stopped");
        if (!query.IsBuiltIn) return await RelayAsync(query, view, stop).ConfigureAwait(false);

        if (view.ObjectIndex.Find(query.Subject) is not { } service)
            return MetricReading.Failed($"the Service {query.Subject.Name} does not exist");
        var spec = ServiceSpec.Of(service);
        if (query.Source == MetricSource.Connections && spec is { IsHeadless: true, HasStableAddress: false })
            return MetricReading.Failed($"the Service {query.Subject.Name} is headless, so connections do not pass through it");
        // The kernel of a node that restarts keeps its connections, so that node is missed too.
        var nodes = view.Nodes.Select(node => node.Member).Where(member => member is { HasPods: true, IsWitness: false });
        ObjectName[] subjects = spec.HasStableAddress ? [service.Name, .. PublishersOf(service, view)] : [service.Name];
        var sums = subjects.Select(subject => loads.SumAsync(query with { Subject = subject }, RequestAllAsync));
        return LoadCollector.Add(await Task.WhenAll(sums).ConfigureAwait(false));

        Task<MetricReading[][]> RequestAllAsync(ReadingsQuestion request) => Task.WhenAll(nodes.Select(node =>
            node.Id == view.Self ? ReadLocalAsync(request, stop) : RequestAsync(node, request, BuiltInTimeout, stop)));
    }

    /// <summary>A Compose service's published ports have Services of their own, whose names the user has not chosen.</summary>
    static IEnumerable<ObjectName> PublishersOf(ObjectView service, ClusterView view) =>
        from other in view.ObjectIndex.OfKind(service.Name.Kind, service.Name.Namespace)
        where other.Name != service.Name && ServiceSpec.Of(other) is { IsPublished: true } or { IsOnLoopbackOnly: true }
        where (other[Fields.Selector] ?? default).Span.SequenceEqual((service[Fields.Selector] ?? default).Span)
        select other.Name;

    async Task<MetricReading> CountAsync(MetricQuery query, CancellationToken cancel)
    {
        try
        {
            var load = await traffic.MeasureAsync(query.Subject, cancel).ConfigureAwait(false);
            return MetricReading.Of(query.Source == MetricSource.Connections ? load.Connections : load.Requests);
        }
        catch (IOException failed)
        {
            return MetricReading.Failed($"{failed.Message}; load the kernel module nf_conntrack_netlink on every node");
        }
    }

    /// <summary>The jobs that handlers could run now. More replicas do nothing for delayed, blocked or paused ones.</summary>
    async Task<MetricReading> ReadBacklogAsync(string queue, CancellationToken stop)
    {
        using var timeout = new LinkedTimeout(BuiltInTimeout, traffic.Time, stop);
        try
        {
            var jobs = new GossipJobs((request, cancel) => loop.AskAsync(request, cancel), traffic.Time);
            var summary = await jobs.GetQueueAsync(queue, timeout.Token).ConfigureAwait(false);
            var reading = MetricReading.Of(summary.Counts[JobState.Running] + (summary.IsPaused ? 0L : summary.Counts[JobState.Ready]));
            return summary.WaitReason is { } why && why == QueueObstacle.Rejoining.Explain() ? reading with { Problem = why } : reading;
        }
        catch (QueueException failed)
        {
            return MetricReading.Failed(failed.Message);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return MetricReading.Failed($"the queue's host did not respond within {BuiltInTimeout.Seconds} s");
        }
    }

    async Task<MetricReading> RelayAsync(MetricQuery query, ClusterView view, CancellationToken stop)
    {
        var servers = view.Nodes.Select(node => node.Member)
            .Where(member => member.State == MemberState.Alive && member.Id != view.Self && member.Card.ApiUrl.Length > 0).ToArray();
        if (servers.Length == 0) return MetricReading.Failed("no node has an API server: add one");
        // At random, so that one server without a route to the adapter does not fail every round.
        var server = servers[Random.Shared.Next(servers.Length)];
        return (await RequestAsync(server, new ReadingsQuestion([query]), RelayTimeout, stop).ConfigureAwait(false))[0];
    }

    async Task<MetricReading[]> RequestAsync(Member node, ReadingsQuestion request, TimeSpan limit, CancellationToken stop)
    {
        if (!node.IsLive) return Failed($"node {node.Name} is {node.State}");
        using var timeout = new LinkedTimeout(limit, traffic.Time, stop);
        using var response = new BoundedStream(ReadingsCodec.MaxBytes);
        try
        {
            var console = new PodConsole(null, response, Stream.Null, null);
            await calls.AskAsync(node.Name, node.Address, request, console, timeout.Token).ConfigureAwait(false);
            return ReadingsCodec.Read(response.ToArray(), request.Queries.Length);
        }
        catch (Exception failed) when (failed is PodAccessException or MessagePackSerializationException)
        {
            return Failed(failed.Message);
        }
        catch (OperationCanceledException) when (!stop.IsCancellationRequested)
        {
            return Failed($"node {node.Name} did not respond within {limit.Seconds} s");
        }

        MetricReading[] Failed(string problem) => [.. request.Queries.Select(_ => MetricReading.Failed(problem))];
    }
}
