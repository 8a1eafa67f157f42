using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Diagnostics;
using Gossip.Core.Membership;
using Gossip.Core.Moves;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Node.Metrics;
using Gossip.Node.Streams;
using Gossip.Node.Traffic;
using MessagePack;

namespace Gossip.Node;

/// <summary>
/// Looks into pods wherever they run: here, or through the cluster's sealed streams on the node that runs them. Thread-safe.
/// What cannot be had is a <see cref="PodAccessException"/> whose message says what to do; what the caller's own streams
/// throw is thrown as it is.
/// </summary>
sealed class PodAccess
{
    /// <summary>Each of them asks all others.</summary>
    const int NodesAtOnce = 16;

    /// <summary>A node that has just died is still listed as live, and must not hold up a table of all nodes.</summary>
    static readonly TimeSpan MachineTimeout = TimeSpan.FromSeconds(2);

    /// <summary>Below Prometheus' default of 10 s, so that it shows the cause and not its own timeout.</summary>
    static readonly TimeSpan ScrapeTimeout = TimeSpan.FromSeconds(8);

    /// <summary>A container takes 5 kB of metrics.</summary>
    const int MetricsBytesMax = 32 << 20;

    readonly NodeId self;
    readonly Func<CancellationToken, Task<ClusterView>> look;
    readonly PodRequestHandler handler;
    readonly PodCalls calls;

    internal PodAccess(NodeId self, Func<CancellationToken, Task<ClusterView>> look, PodRequestHandler handler, PodCalls calls)
    {
        this.self = self;
        this.look = look;
        this.handler = handler;
        this.calls = calls;
    }

    internal NodeMeter? Meter => handler.Metrics?.Meter;

    internal ServiceTraffic? Traffic { get; init; }

    internal NodeId Self => self;

    /// <inheritdoc cref="PodRequestHandler.Api"/>
    internal Func<Stream, Stream, CancellationToken, Task>? Api { get => handler.Api; set => handler.Api = value; }

    /// <summary>Begins a session with another node's <see cref="Api"/>. The caller disposes it.</summary>
    /// <exception cref="ConnectionLost">The node cannot be reached.</exception>
    internal Task<PodSession> OpenApiAsync(Member node, CancellationToken cancel) =>
        calls.OpenAsync(node.Address, new ApiQuestion(), cancel);

    /// <summary>Joins a stream to a new TCP connection with another node's API, until either ends.</summary>
    internal Task JoinApiAsync(Member node, Stream caller, CancellationToken cancel) =>
        calls.AskAsync(node.Name, node.Address, new ApiTunnelQuestion(), new PodConsole(caller, caller, Stream.Null, null), cancel);

    /// <summary>Writes a container's output as it was. Followed, it ends with the container.</summary>
    /// <param name="container">Null for the only one.</param>
    public async Task ReadLogsAsync(
        string ns, string pod, string? container, LogQuery query, Stream output, CancellationToken cancel = default)
    {
        if (query.Previous && await TryReadSavedAsync().ConfigureAwait(false)) return;
        try
        {
            await AskAsync(ns, pod, container, (at, name) => new LogsQuestion(at, name, query), Only(output), cancel).ConfigureAwait(false);
        }
        catch (PodAccessException) when (!query.Previous)
        {
            if (!await TryReadSavedAsync().ConfigureAwait(false)) throw;
        }

        async Task<bool> TryReadSavedAsync() => await new LastLogSearch(await look(cancel).ConfigureAwait(false), handler, calls)
            .TryCopyAsync(ns, pod, container, query, output, cancel).ConfigureAwait(false);
    }

    /// <summary>The same for a caller that knows the run and its node, and so needs no view of the cluster.</summary>
    internal Task ReadLogsAsync(Member node, LogsQuestion question, Stream output, CancellationToken cancel) =>
        AskAsync(node, question, output, cancel);

    /// <summary>Whether an emptyDir has files. True if the node does not say, as one of an earlier release cannot.</summary>
    internal async Task<bool> HasFilesAsync(Member node, FilesQuestion question, CancellationToken cancel)
    {
        try
        {
            return 0 != await AskAsync(node, question, Stream.Null, cancel).ConfigureAwait(false);
        }
        catch (PodAccessException)
        {
            return true;
        }
    }

    /// <summary>Runs a command in a running container.</summary>
    /// <returns>Its exit code.</returns>
    /// <param name="cancel">Ends the command.</param>
    public Task<int> ExecAsync(
        string ns, string pod, string? container, ImmutableArray<string> command, PodConsole console, CancellationToken cancel = default) =>
        command.IsDefaultOrEmpty ? throw new PodAccessException("name a command to run")
            : AskAsync(ns, pod, container, (at, name) =>
                new ExecQuestion(at, name, command, console.Input is not null, console.IsTerminal), console, cancel);

    /// <summary>Joins a console to what a container itself reads and says, until it ends or <paramref name="cancel"/> says so.</summary>
    public Task AttachAsync(string ns, string pod, string? container, PodConsole console, CancellationToken cancel = default) =>
        AskAsync(
            ns, pod, container, (at, name) => new AttachQuestion(at, name, console.Input is not null, console.IsTerminal), console, cancel);

    /// <summary>Writes a file or folder of a container as a tar archive whose names begin with the last part of the path.</summary>
    public Task CopyOutAsync(string ns, string pod, string? container, string path, Stream tar, CancellationToken cancel = default) =>
        AskAsync(ns, pod, container, (at, name) => new CopyQuestion(at, name, path), Only(tar), cancel);

    /// <summary>
    /// Joins two streams to a new connection with a TCP port of a pod, at the pod's own address: what listens on the pod's localhost alone
    /// is not reached. Each direction ends by itself; it is over when the pod has said everything.
    /// </summary>
    /// <param name="port">From 1 to 65535.</param>
    /// <param name="input">What the pod is to read.</param>
    /// <param name="output">Takes what it says.</param>
    public async Task ForwardAsync(
        string ns, string pod, int port, Stream input, Stream output, CancellationToken cancel = default)
    {
        if (port is < 1 or > ushort.MaxValue) throw new PodAccessException($"port {port}: must be from 1 to {ushort.MaxValue}");
        await AskAsync(
            ns, pod, found => new ForwardQuestion(PlaceOf(found), (ushort)port), new PodConsole(input, output, Stream.Null, null), cancel)
            .ConfigureAwait(false);
    }

    /// <summary>What each running container of a pod uses, since its start.</summary>
    public async Task<ImmutableArray<ContainerUsage>> UsageAsync(string ns, string pod, CancellationToken cancel = default)
    {
        var view = await look(cancel).ConfigureAwait(false);
        var found = Find(view, ns, pod);
        return (await UsageAtAsync(found.Standing!.Node, [PlaceOf(found)], view, cancel).ConfigureAwait(false))[0];
    }

    /// <summary>Of many pods at once, one question a node; without those that do not run or whose node does not say.</summary>
    public async Task<ImmutableArray<(PodView Pod, ImmutableArray<ContainerUsage> Containers)>> UsageAsync(
        IEnumerable<PodView> pods, CancellationToken cancel = default)
    {
        var view = await look(cancel).ConfigureAwait(false);
        var running = pods.Where(pod => pod.Standing is not null && pod.Phase == PodPhase.Running);
        var asked = running.GroupBy(pod => pod.Standing!.Node).SelectMany(byNode => byNode.Chunk(UsageQuestion.MostPods)
            .Select(chunk => UsageOfAsync(byNode.Key, chunk, view, cancel)));
        return [.. (await Task.WhenAll(asked).ConfigureAwait(false)).SelectMany(pairs => pairs).Where(pair => pair.Containers.Length > 0)
            .OrderBy(pair => pair.Pod.Namespace, StringComparer.Ordinal).ThenBy(pair => pair.Pod.Name, StringComparer.Ordinal)];
    }

    internal async Task<UsageMeasured> MeasureAsync(UsageCall call, CancellationToken cancel)
    {
        var view = await look(cancel).ConfigureAwait(false);
        var used = await UsageAsync(call.Pods.Select(run => view.PodIndex.Find(run.Pod)).OfType<PodView>(), cancel).ConfigureAwait(false);
        return new UsageMeasured(call.Number, [.. used.Select(one => (one.Pod.Standing!.Run, one.Containers))]);
    }

    /// <summary>Null from a node that is not live, cannot measure its machine, or does not respond in 2 s.</summary>
    internal async Task<MachineUsage?> MachineUsageAsync(Member node, CancellationToken cancel)
    {
        if (node.Id == self) return handler.History?.ReadUsage();
        if (!node.IsLive) return null;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(MachineTimeout);
        using var answer = new BoundedStream(MachineUsage.BytesMax);
        try
        {
            await calls.AskAsync(node.Name, node.Address, new MachineQuestion(), Only(answer), timeout.Token).ConfigureAwait(false);
            return MachineUsage.Read(answer.ToArray());
        }
        catch (Exception failed) when (failed is PodAccessException or MessagePackSerializationException or OperationCanceledException)
        {
            cancel.ThrowIfCancellationRequested();
            return null;
        }
    }

    /// <summary>Of the other nodes, but for those that are silent for 2 s.</summary>
    internal async Task<IReadOnlyDictionary<NodeId, PresentUse>> PresentUseAsync(CancellationToken cancel)
    {
        var view = await look(cancel).ConfigureAwait(false);
        var others = view.Nodes.Select(node => node.Member)
            .Where(node => node is { IsLive: true, IsWitness: false } && node.Id != self);
        ConcurrentDictionary<NodeId, PresentUse> found = [];
        var options = new ParallelOptions { MaxDegreeOfParallelism = NodesAtOnce, CancellationToken = cancel };
        await Parallel.ForEachAsync(others, options, AddAsync).ConfigureAwait(false);
        return found;

        async ValueTask AddAsync(Member node, CancellationToken stop)
        {
            using var timeout = CancellationTokenSource.CreateLinkedTokenSource(stop);
            timeout.CancelAfter(MachineTimeout);
            try
            {
                var bytes = await MetricsOfAsync(node, new PresentUseQuestion(), PresentUse.MaxBytes, timeout.Token).ConfigureAwait(false);
                found[node.Id] = PresentUse.Read(bytes);
            }
            catch (Exception failed) when (failed is PodAccessException or MessagePackSerializationException or OperationCanceledException)
            {
                stop.ThrowIfCancellationRequested();
            }
        }
    }

    /// <summary>A node's metrics, in Prometheus' text format. They are read whole, so a failure is never half of a response.</summary>
    internal async Task<byte[]> ScrapeAsync(Member node, MetricSets sets, CancellationToken cancel)
    {
        if (!node.IsLive) throw new PodAccessException($"node {node.Name} is {node.State}: it has no metrics until it runs again");
        return await MetricsOfAsync(node, new MetricsQuestion(sets), MetricsBytesMax, cancel).ConfigureAwait(false);
    }

    /// <summary>The recent CPU and memory of one of a node's pods, or without one of its machine.</summary>
    internal async Task<UsagePoint[]> HistoryAsync(Member node, PodPlace? pod, CancellationToken cancel)
    {
        if (!node.IsLive) throw new PodAccessException($"node {node.Name} is {node.State}: it has no metrics until it runs again");
        return UsagePoint.Read(await MetricsOfAsync(node, new HistoryQuestion(pod), UsagePoint.MaxBytes, cancel).ConfigureAwait(false));
    }

    /// <summary>See <see cref="MetricSource.Callers"/>. Null from a node that is silent.</summary>
    internal async Task<MetricValue[]?> CallersAsync(Member node, IEnumerable<ObjectName> services, CancellationToken cancel)
    {
        if (!node.IsLive) return null;
        var request = new ReadingsQuestion(
            [.. services.Take(ReadingsQuestion.MaxQueries).Select(service => new MetricQuery(MetricSource.Callers, "", service))]);
        try
        {
            var response = await MetricsOfAsync(node, request, ReadingsCodec.MaxBytes, cancel).ConfigureAwait(false);
            return [.. ReadingsCodec.Read(response, request.Queries.Length).SelectMany(reading => reading.Values)];
        }
        catch (Exception failed) when (failed is PodAccessException or MessagePackSerializationException)
        {
            return null;
        }
    }

    async Task<byte[]> MetricsOfAsync(Member node, PodQuestion question, int maxBytes, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(ScrapeTimeout);
        using var text = new BoundedStream(maxBytes);
        try
        {
            await AskAsync(node, question, text, timeout.Token).ConfigureAwait(false);
            return text.ToArray();
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new PodAccessException($"node {node.Name} did not send its metrics within {ScrapeTimeout.Seconds} s");
        }
    }

    /// <summary>What each live node finds when it tries the network, in order of name.</summary>
    internal async Task<ImmutableArray<(string Node, ImmutableArray<NetworkFinding> Findings)>> CheckNetworkAsync(CancellationToken cancel)
    {
        var view = await look(cancel).ConfigureAwait(false);
        var found = ImmutableArray.CreateBuilder<(string, ImmutableArray<NetworkFinding>)>();
        foreach (var some in view.Nodes.Where(node => node.Member is { IsLive: true, IsWitness: false }).Chunk(NodesAtOnce))
            found.AddRange(await Task.WhenAll(some.Select(node => CheckAtAsync(node.Member, cancel))).ConfigureAwait(false));
        return found.DrainToImmutable();
    }

    async Task<(string Node, ImmutableArray<NetworkFinding> Findings)> CheckAtAsync(Member node, CancellationToken cancel)
    {
        var began = Stopwatch.GetTimestamp();
        using var answer = new BoundedStream(NetworkAnswer.BytesMax);
        try
        {
            await AskAsync(node, new NetworkQuestion(), answer, cancel).ConfigureAwait(false);
            return (node.Name, NetworkAnswer.Read(answer.ToArray()));
        }
        catch (Exception refused) when (refused is PodAccessException or MessagePackSerializationException)
        {
            return (node.Name, [new NetworkFinding("node", Stopwatch.GetElapsedTime(began), refused.Message)]);
        }
    }

    /// <summary>Checks a question that is not asked yet, so that a refusal need not wait for streams to be set up.</summary>
    public async Task CheckAsync(string ns, string pod, string? container, CancellationToken cancel = default)
    {
        var view = await look(cancel).ConfigureAwait(false);
        var found = Find(view, ns, pod);
        ContainerChoice.Of(found, container);
        if (found.Standing!.Node != self) Address(view, found.Standing.Node);
    }

    Task<int> AskAsync(
        string ns, string pod, string? container, Func<PodPlace, string, PodQuestion> question, PodConsole console,
        CancellationToken cancel) =>
        AskAsync(ns, pod, found => question(PlaceOf(found), ContainerChoice.Of(found, container)), console, cancel);

    Task<int> AskAsync(Member node, PodQuestion question, Stream output, CancellationToken cancel) => node.Id == self
        ? handler.PerformAsync(question, Only(output), cancel)
        : calls.AskAsync(node.Name, node.Address, question, Only(output), cancel);

    internal Task RelayAsync(FarPod pod, int port, PodConsole console, bool isCounted, CancellationToken cancel) =>
        AskAsync(pod.Namespace, pod.Name, found => new ForwardQuestion(PlaceOf(found), (ushort)port), console, cancel, isCounted);

    async Task<int> AskAsync(
        string ns, string pod, Func<PodView, PodQuestion> question, PodConsole console, CancellationToken cancel, bool isCounted = false)
    {
        var view = await look(cancel).ConfigureAwait(false);
        var found = Find(view, ns, pod);
        var asked = question(found);

        // A session keeps its workload awake. Following a log does not, or a log collector would keep everything awake.
        using var session = !isCounted && asked is not LogsQuestion ? KeepAwake(found, view) : null;
        if (session?.Routes.View.Sleepers.Find(found.Owner) is { State.Phase: SleepPhase.Draining })
        {
            if (await session.WaitAsync(session.Limits.Total, cancel).ConfigureAwait(false) is { } failure)
                throw new PodAccessException(session.Explain(failure));
            return await AskAsync(ns, pod, question, console, cancel, isCounted: true).ConfigureAwait(false);
        }

        if (found.Standing!.Node == self) return await handler.PerformAsync(asked, console, cancel).ConfigureAwait(false);
        var address = Address(view, found.Standing.Node);
        return await calls.AskAsync(found.NodeName, address, asked, console, cancel).ConfigureAwait(false);
    }

    async Task<IEnumerable<(PodView Pod, ImmutableArray<ContainerUsage> Containers)>> UsageOfAsync(
        NodeId node, PodView[] pods, ClusterView view, CancellationToken cancel)
    {
        try
        {
            return pods.Zip(await UsageAtAsync(node, [.. pods.Select(PlaceOf)], view, cancel).ConfigureAwait(false));
        }
        catch (PodAccessException)
        {
            return []; // its node is away: the table does without
        }
    }

    async Task<ImmutableArray<ImmutableArray<ContainerUsage>>> UsageAtAsync(
        NodeId node, ImmutableArray<PodPlace> places, ClusterView view, CancellationToken cancel)
    {
        var question = new UsageQuestion(places);
        if (node == self) return await handler.UsageAsync(question, cancel).ConfigureAwait(false);
        using var answer = new BoundedStream(UsageAnswer.BytesMax);
        await calls.AskAsync(NameOf(view, node), Address(view, node), question, Only(answer), cancel).ConfigureAwait(false);
        try
        {
            var used = UsageAnswer.Read(answer.ToArray());
            return used.Length == places.Length ? used
                : throw new PodAccessException($"node {NameOf(view, node)} reported usage for {used.Length} pods of {places.Length}");
        }
        catch (MessagePackSerializationException bad)
        {
            throw new PodAccessException($"node {NameOf(view, node)} sent an invalid response: {bad.Message}");
        }
    }

    static NodeAddress Address(ClusterView view, NodeId id)
    {
        var node = view.Nodes.FirstOrDefault(node => node.Member.Id == id)
            ?? throw new PodAccessException($"the pod is on node {id}, which this node does not know");
        return node.Member.IsLive ? node.Member.Address
            : throw new PodAccessException(
                $"the pod is on node {node.Member.Name}, which is {node.Member.State}: wait for the pod's replacement, or for the node");
    }

    static string NameOf(ClusterView view, NodeId id) =>
        view.Nodes.FirstOrDefault(node => node.Member.Id == id)?.Member.Name ?? id.ToString();

    /// <summary>A pod that some node admitted.</summary>
    static PodView Find(ClusterView view, string ns, string name)
    {
        var pod = view.PodIndex.Resolve(ns, name) ?? throw new PodAccessException($"there is no pod {name} in namespace {ns}");
        pod = view.PodIndex.WithContainers(pod);
        return pod.Standing is not null ? pod
            : throw new PodAccessException(
                $"pod {name} is not running yet: {(pod.PendingBecause.Length > 0 ? pod.PendingBecause : "it waits for a node")}");
    }

    /// <summary>Until the result is disposed. Null for a pod that never sleeps.</summary>
    internal ServiceTarget? KeepAwake(PodView pod, ClusterView view) =>
        WakeTarget.ServiceOf(pod.Owner, view) is { } service && Traffic is not null
            ? new ServiceTarget(Traffic, service, ServiceLoad.OneConnection, _ => [], SessionWake.Caller)
            : null;

    static PodPlace PlaceOf(PodView pod) => new(pod.Standing!.Run, pod.Template.RuntimeClass);

    static PodConsole Only(Stream output) => new(null, output, Stream.Null, null);
}
