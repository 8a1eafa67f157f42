using System.Text;
using Gossip.Node.Features;
using Gossip.Node.Instances;
using Microsoft.Extensions.Logging;

namespace Gossip.Node.Links;

/// <summary>Serves the links that other hosts open. Thread-safe.</summary>
sealed partial class IncomingLinks(FeatureContext context, LocalInstances instances) : IHostFeature
{
    /// <summary>For the last responses to arrive. A client that does not close its link by then is probably gone.</summary>
    static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    readonly HashSet<CallLink> links = [];
    readonly PendingCount requests = new();
    bool isStopping;

    /// <summary>The app still works on a request, although its response may be complete or its client gone.</summary>
    public bool HasRequests => requests.Count > 0;

    public async Task ServeAsync(ILinkConnection connection)
    {
        using var owned = connection;
        var app = context.App.Web;
        var mayYetServeHttp = app is null && context.App.Started is { IsCancellationRequested: false };
        if (mayYetServeHttp) return;

        var link = new CallLink(connection, context.App.Time, Serve);
        lock (links)
        {
            if (isStopping) return;
            link.Writer.Write(new(0, PacketType.Welcome), Encoding.UTF8.GetBytes(app?.Identity() ?? ""));
            links.Add(link);
        }
        await link.RunAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (links) links.Remove(link);
    }

    /// <summary>Waits for the app's work as the web server does for its own requests. That server does not know of these.</summary>
    /// <param name="timeout">The host's shutdown timeout.</param>
    public async Task FinishRequestsAsync(CancellationToken timeout)
    {
        var finished = requests.WaitForZeroAsync();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout, instances.OutOfTime);
        await finished.WaitAsync(deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await finished.WaitAsync(CloseTimeout, context.App.Time, timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

        // A handler that runs until its request is aborted must not use up the time for the handover.
        if (!finished.IsCompleted) CloseLinks();
        await finished.WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public async Task StopAsync(CancellationToken timeout)
    {
        var open = StopAccepting();
        foreach (var link in open) link.Drain();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout, instances.OutOfTime);
        await Task.WhenAll(open.Select(link => link.Drained)).WaitAsync(deadline.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(open.Select(link => link.Closed)).WaitAsync(CloseTimeout, context.App.Time, timeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await requests.WaitForZeroAsync().WaitAsync(timeout).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (requests.Count is > 0 and var count) LogAbandoned(context.App.Logger, count);
    }

    /// <summary>Makes the clients open new links, which tell them the app's new identity. Running requests finish.</summary>
    public void Reconnect()
    {
        CallLink[] open;
        lock (links) open = [.. links];
        foreach (var link in open) link.Drain();
    }

    public void OnLoopEnded() => CloseLinks();

    void CloseLinks()
    {
        foreach (var link in StopAccepting()) link.Close("this host has stopped");
    }

    CallLink[] StopAccepting()
    {
        lock (links)
        {
            isStopping = true;
            return [.. links];
        }
    }

    void Serve(LinkStream stream, LinkMessage request)
    {
        if (request.Kind == (byte)LinkService.Http && context.App.Web is { } app) _ = ServeHttpAsync(app, stream, request.Body);
        else if (request.Kind == (byte)LinkService.Hold) _ = RunHold.ServeAsync(stream, request.Body, instances);
        else stream.Refuse();
    }

    async Task ServeHttpAsync(LinkedApp app, LinkStream stream, byte[] head)
    {
        requests.Increment();
        await app.ServeAsync(stream, head).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        requests.Decrement();
    }

    [LoggerMessage(307, LogLevel.Warning,
        "this host stops although {Count} forwarded requests are still running. End them sooner, or raise HostOptions.ShutdownTimeout")]
    static partial void LogAbandoned(ILogger logger, int count);
}
