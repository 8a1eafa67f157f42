using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Security.Access;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Dashboard.Streaming;

/// <summary>
/// Sends one client the cluster's summary, and then what changes in it. Each frame is the difference between the view that the client has
/// and the newest one, so changes coalesce while it pauses or the client is slow, and nothing queues up.
/// </summary>
sealed class SummaryStream(HttpContext context, ClusterAccess node, Authorizer authorizer, Visitor visitor, UsageSampler usage)
{
    /// <summary>With one frame of at most 30 kB on top, no second exceeds 100 kB.</summary>
    const int BytesPerSecond = 64_000;

    /// <summary>A row takes at most about 250 bytes, or 15 compressed.</summary>
    const int PlainRows = 120, CompressedRows = 2000;

    /// <summary>The pause after a frame is this many times the work on it, so a stream takes at most a fifth of a core.</summary>
    const int PauseShare = 4;

    static readonly TimeSpan MinPause = TimeSpan.FromMilliseconds(100), Heartbeat = TimeSpan.FromSeconds(1);

    /// <summary>Then the client reconnects, and so is authenticated again.</summary>
    static readonly TimeSpan Lifetime = TimeSpan.FromMinutes(30);

    Task<ClusterIndex>? change;

    public async Task RunAsync()
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        var summary = new Summary(visitor, await node.LookAsync(end.Token));
        using var writer = new FrameWriter(context.Response, node.Histories.ReadWithin);
        usage.Join();
        try
        {
            await FollowAsync(summary, writer, end.Token);
            await writer.EndAsync(end.Token);
        }
        catch (TimeoutException)
        {
            context.Abort();
        }
        catch (OperationCanceledException)
        {
            // The client is gone.
        }
        finally
        {
            await end.CancelAsync();
            usage.Leave();
            node.ReleaseView();
        }
    }

    async Task FollowAsync(Summary summary, FrameWriter writer, CancellationToken cancel)
    {
        var (opened, maxRows) = (Stopwatch.GetTimestamp(), writer.IsCompressed ? CompressedRows : PlainRows);
        for (var cluster = summary.Shown; Stopwatch.GetElapsedTime(opened) < Lifetime;)
        {
            var (began, now) = (Stopwatch.GetTimestamp(), node.Clock.GetUtcNow().ToUnixTimeMilliseconds());
            var frame = summary.Next(cluster, usage, now, maxRows);
            var work = Stopwatch.GetElapsedTime(began);
            var bytes = await writer.WriteAsync(frame, cancel);
            if (frame.ContainsKey("changed") && !frame.ContainsKey("reset")) await PauseAsync(writer, bytes, work, cancel);
            try
            {
                if (!summary.HasMore) cluster = await NextViewAsync(cluster, cancel);
                if (visitor.Update(await authorizer.LookAsync(cancel))) summary = new Summary(visitor, cluster);
            }
            catch (Exception stopped) when (stopped is NodeAway or InvalidOperationException)
            {
                return;
            }
        }
    }

    async Task PauseAsync(FrameWriter writer, int bytes, TimeSpan work, CancellationToken cancel)
    {
        var pause = ((TimeSpan[])[MinPause, work * PauseShare, TimeSpan.FromSeconds((double)bytes / BytesPerSecond)]).Max();
        for (; pause > Heartbeat; pause -= Heartbeat)
        {
            await Task.Delay(Heartbeat, cancel);
            await writer.WriteAsync(new JsonObject { ["now"] = node.Clock.GetUtcNow().ToUnixTimeMilliseconds() }, cancel);
        }
        await Task.Delay(pause, cancel);
    }

    /// <summary>The same view if there is no newer one within a heartbeat.</summary>
    async Task<ClusterIndex> NextViewAsync(ClusterIndex known, CancellationToken cancel)
    {
        change ??= WaitAsync(known.View.Version, cancel);
        await ((Task)change).WaitAsync(Heartbeat, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        if (!change.IsCompleted) return known;
        (var changed, change) = (change, null);
        return await changed;
    }

    async Task<ClusterIndex> WaitAsync(ulong version, CancellationToken cancel)
    {
        while (true)
            if (await node.ChangedAsync(version, cancel) is var cluster && cluster.View.Version != version) return cluster;
    }
}
