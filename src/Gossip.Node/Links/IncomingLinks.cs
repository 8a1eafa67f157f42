using System.Text;
using Gossip.Node.Features;
using Gossip.Node.Instances;

namespace Gossip.Node.Links;

/// <summary>Serves the links that other hosts open. Thread-safe.</summary>
sealed class IncomingLinks(FeatureContext context, LocalInstances instances) : IHostFeature
{
    /// <summary>For the last responses to arrive. A client that does not close its link by then is probably gone.</summary>
    static readonly TimeSpan CloseTimeout = TimeSpan.FromSeconds(1);

    readonly HashSet<CallLink> links = [];
    bool isStopping;

    public async Task ServeAsync(ILinkConnection connection)
    {
        using var owned = connection;
        var app = context.App.Web;
        var mayYetServeHttp = app is null && context.App.Started is { IsCancellationRequested: false };
        if (mayYetServeHttp) return;

        var identity = Encoding.UTF8.GetBytes(app?.Identity.Value ?? "");
        var link = new CallLink(connection, context.App.Time, Serve);
        lock (links)
        {
            if (isStopping) return;
            link.Writer.Write(new(0, PacketType.Welcome), identity);
            links.Add(link);
        }
        await link.RunAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (links) links.Remove(link);
    }

    /// <summary>The web server does not know of these requests, and so has not waited for them.</summary>
    public async Task StopAsync(CancellationToken timeout)
    {
        var open = StopAccepting();
        foreach (var link in open) link.Drain();
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(timeout, instances.OutOfTime);
        await Task.WhenAll(open.Select(link => link.Drained)).WaitAsync(deadline.Token)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Task.WhenAll(open.Select(link => link.Closed)).WaitAsync(CloseTimeout, context.App.Time, timeout)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void OnLoopEnded()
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
        if (request.Kind == (byte)LinkService.Http && context.App.Web is { } app) _ = app.ServeAsync(stream, request.Body);
        else if (request.Kind == (byte)LinkService.Hold) _ = RunHold.ServeAsync(stream, request.Body, instances);
        else stream.Refuse();
    }
}
