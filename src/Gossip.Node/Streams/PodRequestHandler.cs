using System.Collections.Immutable;
using Gossip.Core.Moves;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Metrics;
using Gossip.Node.Runtimes;
using Gossip.Node.Scaling;
using MessagePack;

namespace Gossip.Node.Streams;

/// <summary>Answers what other nodes ask about the pods of this one.</summary>
/// <param name="runtimeOf">By runtime class; null when this node does not have it.</param>
/// <param name="addressOf">
/// As this node told it to the others: whoever asks has no say in where a connection goes. Throws a <see cref="PodAccessException"/>.
/// </param>
/// <param name="network">Null for a node that does nothing for it.</param>
/// <param name="images">Takes the sessions of other nodes' image stores, and limits them itself. Null on a node without one.</param>
sealed class PodRequestHandler(
    Func<string, IPodRuntime?> runtimeOf, Func<PodRun, CancellationToken, Task<string>> addressOf, IPodNetwork? network = null,
    IImageService? images = null)
{
    /// <summary>Each may hold a window of input and two frames: 64 x 0.5 MB.</summary>
    public const int SessionsMax = 64;

    /// <summary>Of those, connections to ports of pods: the callers of a service leave room for who reads a log.</summary>
    const int ConnectionsMax = 48;

    /// <summary>Docker can take a second to report a container's use.</summary>
    const int PodsAtOnce = 32;

    static readonly TimeSpan AskWithin = TimeSpan.FromSeconds(2);

    int sessions, connections;

    /// <summary>Null where there is no node behind it.</summary>
    public NodeMetrics? Metrics { get; init; }

    /// <inheritdoc cref="Metrics"/>
    public UsageHistory? History { get; init; }

    /// <inheritdoc cref="Metrics"/>
    public MetricReader? Readings { get; init; }

    /// <summary>Null on a node without files.</summary>
    public LastLogs? LastLogs { get; init; }

    /// <summary>Asks the node. Null where there is none.</summary>
    public Func<Request, CancellationToken, Task<Reply>>? Ask { get; init; }

    /// <summary>Null on a node without one.</summary>
    public IVolumeService? Volumes { get; init; }

    /// <summary>Serves an <see cref="ApiQuestion"/> over its input and output. Null while the node has no API server.</summary>
    public Func<Stream, Stream, CancellationToken, Task>? Api { get; set; }

    /// <summary>Gives the URL of this node's API, which is empty if it has none.</summary>
    public Func<CancellationToken, Task<string>>? ApiUrl { get; init; }

    /// <summary>Serves one session to its end.</summary>
    /// <param name="stop">This node stops.</param>
    /// <returns>What the asker did wrong, if anything.</returns>
    public async Task<Reject> ServeAsync(SealedConnection connection, NodeAddress _, CancellationToken stop)
    {
        await using var session = new PodSession(connection, asks: false);
        var receiving = session.Begin();
        try
        {
            using var end = CancellationTokenSource.CreateLinkedTokenSource(stop, session.Gone);
            var question = PodQuestionCodec.Read(await session.Question.WaitAsync(AskWithin, stop).ConfigureAwait(false));
            await (question switch
            {
                ImagesQuestion => ServeImagesAsync(session, end.Token),
                VolumesQuestion => ServeVolumesAsync(session, end.Token),
                ApiQuestion => ServeApiAsync(session, end.Token),
                _ => ServePodAsync(question, session, end.Token),
            }).ConfigureAwait(false);
            await session.LingerAsync().ConfigureAwait(false);
        }
        catch (MessagePackSerializationException)
        {
            return Reject.Malformed;
        }
        catch (Exception ended) when (ended is IOException or OperationCanceledException or TimeoutException)
        {
            // It went away, asked nothing, or we stop.
        }
        session.Close();
        return await receiving.ConfigureAwait(false);
    }

    async Task ServeImagesAsync(PodSession session, CancellationToken cancel)
    {
        if (images is not null) await images.ServeAsync(session.Input, session.Output, cancel).ConfigureAwait(false);
        await session.DoneAsync(0).ConfigureAwait(false);
    }

    async Task ServeVolumesAsync(PodSession session, CancellationToken cancel)
    {
        if (Volumes is not null) await Volumes.ServeAsync(session.Input, session.Output, cancel).ConfigureAwait(false);
        await session.DoneAsync(0).ConfigureAwait(false);
    }

    async Task ServeApiAsync(PodSession session, CancellationToken cancel)
    {
        if (Api is { } serve) await serve(session.Input, session.Output, cancel).ConfigureAwait(false);
        await session.DoneAsync(0).ConfigureAwait(false);
    }

    async Task ServePodAsync(PodQuestion question, PodSession session, CancellationToken cancel)
    {
        try
        {
            if (Interlocked.Increment(ref sessions) <= SessionsMax) await AnswerAsync(question, session, cancel).ConfigureAwait(false);
            else
                await session.RefuseAsync(
                    $"the pod's node has reached its limit of {SessionsMax} log and exec sessions: try again later").ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref sessions);
        }
    }

    /// <summary>Does what is asked on this node's own runtimes.</summary>
    /// <returns>The exit code, of a command; else 0.</returns>
    public async Task<int> PerformAsync(PodQuestion question, PodConsole console, CancellationToken cancel)
    {
        switch (question)
        {
            case LogsQuestion logs:
                await Of(logs.At).ReadLogsAsync(logs.At.Pod, logs.Container, logs.Query, console.Output, cancel).ConfigureAwait(false);
                return 0;
            case LastLogQuestion last:
                await console.Output.WriteAsync(LastLogs?.Find(last.At.Pod.Pod, last.Container)?.ToBytes(), cancel).ConfigureAwait(false);
                return 0;
            case SaveLogQuestion save:
                await SaveAsync(save, console.Input!, cancel).ConfigureAwait(false);
                return 0;
            case ExecQuestion exec:
                return await Of(exec.At).ExecAsync(exec.At.Pod, exec.Container, exec.Command, console, cancel).ConfigureAwait(false);
            case AttachQuestion attach:
                await Of(attach.At).AttachAsync(attach.At.Pod, attach.Container, console, cancel).ConfigureAwait(false);
                return 0;
            case CopyQuestion copy:
                await Of(copy.At).CopyOutAsync(copy.At.Pod, copy.Container, copy.Path, console.Output, cancel).ConfigureAwait(false);
                return 0;
            case FilesQuestion files:
                return Of(files.At).HasFiles(files.At.Pod, files.Volume) ? 1 : 0;
            case ForwardQuestion forward:
                await PodConnection.JoinAsync(
                    await addressOf(forward.At.Pod, cancel).ConfigureAwait(false), forward.Port, console, cancel).ConfigureAwait(false);
                return 0;
            case ApiTunnelQuestion:
                var url = ApiUrl is null ? "" : await ApiUrl(cancel).ConfigureAwait(false);
                if (!Uri.TryCreate(url, UriKind.Absolute, out var api) || api.HostNameType == UriHostNameType.Dns)
                    throw new PodAccessException("the node has no API");
                await PodConnection.JoinAsync(api.DnsSafeHost, api.Port, console, cancel).ConfigureAwait(false);
                return 0;
            case UsageQuestion usage:
                await console.Output.WriteAsync(
                    UsageAnswer.Write(await UsageAsync(usage, cancel).ConfigureAwait(false)), cancel).ConfigureAwait(false);
                return 0;
            case NetworkQuestion:
                if (network is null) throw new PodAccessException("the node has no network: it runs with --network none");
                await console.Output.WriteAsync(
                    NetworkAnswer.Write(await network.CheckAsync(cancel).ConfigureAwait(false)), cancel).ConfigureAwait(false);
                return 0;
            case MachineQuestion:
                var machine = History?.ReadUsage() ?? throw new PodAccessException("the node cannot measure its machine");
                await console.Output.WriteAsync(machine.Write(), cancel).ConfigureAwait(false);
                return 0;
            case PresentUseQuestion:
                var reply = Ask is null ? null : await Ask(new ReadPresentUse(), cancel).ConfigureAwait(false);
                if (reply is not PresentUse use) throw new PodAccessException("the node is starting or stopping");
                await console.Output.WriteAsync(use.Write(), cancel).ConfigureAwait(false);
                return 0;
            case HistoryQuestion history:
                var points = History is null ? [] : await History.ReadAsync(history.At, cancel).ConfigureAwait(false);
                await console.Output.WriteAsync(UsagePoint.Write(points), cancel).ConfigureAwait(false);
                return 0;
            case ReadingsQuestion request:
                if (Readings is null) throw new PodAccessException("the node has no metrics");
                var readings = await Readings.ReadLocalAsync(request, cancel).ConfigureAwait(false);
                await console.Output.WriteAsync(ReadingsCodec.Write(readings), cancel).ConfigureAwait(false);
                return 0;
            case MetricsQuestion scrape:
                if (Metrics is null) throw new PodAccessException("the node has no metrics");
                await Metrics.WriteAsync(scrape.Sets, console.Output, cancel).ConfigureAwait(false);
                return 0;
            default:
                throw new InvariantBroken($"unsupported request {question.GetType().Name}");
        }
    }

    async Task SaveAsync(SaveLogQuestion request, Stream input, CancellationToken cancel)
    {
        using var bytes = new BoundedStream(LastLog.MaxBytes);
        await input.CopyToAsync(bytes, cancel).ConfigureAwait(false);
        if (LastLog.Read(bytes.ToArray()) is { } log) LastLogs?.Save(request.At.Pod.Pod, request.Container, log);
    }

    /// <summary>In the order of the question; empty for a pod that cannot say.</summary>
    public async Task<ImmutableArray<ImmutableArray<ContainerUsage>>> UsageAsync(UsageQuestion question, CancellationToken cancel)
    {
        var used = ImmutableArray.CreateBuilder<ImmutableArray<ContainerUsage>>(question.At.Length);
        foreach (var places in question.At.Chunk(PodsAtOnce))
            used.AddRange(await Task.WhenAll(places.Select(UsageOfAsync)).ConfigureAwait(false));
        return used.MoveToImmutable();

        async Task<ImmutableArray<ContainerUsage>> UsageOfAsync(PodPlace place)
        {
            try
            {
                return await Of(place).UsageAsync(place.Pod, cancel).ConfigureAwait(false);
            }
            catch (PodAccessException)
            {
                return [];
            }
        }
    }

    async Task AnswerAsync(PodQuestion question, PodSession session, CancellationToken cancel)
    {
        var (hasInput, terminal) = question switch
        {
            ExecQuestion exec => (exec.HasInput, exec.Terminal),
            AttachQuestion attach => (attach.HasInput, attach.Terminal),
            ForwardQuestion or ApiTunnelQuestion or SaveLogQuestion => (true, false),
            _ => (false, false),
        };
        var console = new PodConsole(hasInput ? session.Input : null, session.Output, session.Errors, terminal ? session.Sizes : null)
        {
            OnConnected = session.ConnectedAsync,
        };
        string refusal;
        try
        {
            if (question is ForwardQuestion && Interlocked.Increment(ref connections) > ConnectionsMax)
                throw new PodAccessException($"the pod's node already relays {ConnectionsMax} connections: try again later");
            await session.DoneAsync(await PerformAsync(question, console, cancel).ConfigureAwait(false)).ConfigureAwait(false);
            return;
        }
        catch (PodAccessException cannot)
        {
            refusal = cannot.Message;
        }
        catch (Exception fault) when (!cancel.IsCancellationRequested) // a runtime that breaks breaks this answer, not the node
        {
            refusal = $"the pod's runtime failed: {fault.Message}";
        }
        finally
        {
            if (question is ForwardQuestion) Interlocked.Decrement(ref connections);
        }
        await session.RefuseAsync(refusal).ConfigureAwait(false);
    }

    IPodRuntime Of(PodPlace place) =>
        runtimeOf(place.Runtime) ?? throw new PodAccessException($"the pod's node has no runtime {place.Runtime} any more");
}
