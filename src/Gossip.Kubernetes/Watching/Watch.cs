using System.Buffers;
using System.IO.Pipelines;
using System.Text;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;

namespace Gossip.Kubernetes.Watching;

/// <summary>
/// Answers a watch: one connection that is told of the changes that its selectors choose, as long as it reads. It keeps a number, and no
/// events: one that reads too slowly finds that they are gone, and one that does not read at all is cut off.
/// </summary>
sealed class Watch(ApiCall call, KindHistory history, Choice choice, ShownForm form, WatchOptions options)
{
    /// <summary>More often than the minute that Kubernetes takes, for histories here are shorter.</summary>
    internal static readonly TimeSpan BookmarkEvery = TimeSpan.FromSeconds(30);

    /// <summary>Sent at once; more waits until the client has read it.</summary>
    const int FlushAt = 32 << 10;

    readonly PipeWriter body = call.Context.Response.BodyWriter;
    readonly string client = ClientOf(call);
    readonly bool awaitsDeletion = DeletionWait.Is(call, choice);
    ulong begun, told;
    long marked = call.Cluster.Clock.GetTimestamp();

    public static string ClientOf(ApiCall call) => $"{call.Context.Connection.RemoteIpAddress} {call.Request.Headers.UserAgent}";

    /// <summary>If so, that client has the changes up to this one in this node's order, and a further watch need repeat none.</summary>
    public bool HasSent(ulong change, string? to) => to == client && begun < change && change <= Volatile.Read(ref told);

    /// <summary>The number of the last change that it has read.</summary>
    public ulong Position => Volatile.Read(ref told);

    /// <summary>Always null: what refuses it is an event, too.</summary>
    public async Task<ApiAnswer?> AnswerAsync()
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(call.Gone);
        end.CancelAfter(options.Span);
        call.Cluster.Histories.Join(history);
        try
        {
            if (await TryBeginAsync(end.Token)) await FollowAsync(end.Token);
        }
        catch (OperationCanceledException)
        {
            // Its time is over, or the client is gone.
        }
        catch (RequestRejected unconverted)
        {
            await RefuseAsync(unconverted.Answer, call.Gone);
        }
        catch (TimeoutException)
        {
            call.Context.Abort();
        }
        finally
        {
            history.Close(this);
            call.Cluster.Histories.Leave(history);
        }
        return null;
    }

    /// <summary>A method of its own, so that a watch does not hold its first view for as long as it lasts.</summary>
    async Task<bool> TryBeginAsync(CancellationToken ct)
    {
        var state = history.Advance(await call.Cluster.LookAsync(ct));
        call.Context.Response.ContentType = "application/json";
        call.Context.Response.Headers.CacheControl = "no-cache, private";
        await call.Context.Response.StartAsync(ct);
        if (options.Version is not { } version) await RefuseAsync(ReadOptions.Foreign(options.Text), ct);
        else if (version > state.Number) await RefuseAsync(ReadOptions.TooOld(options.Text), ct);
        else await BeginAsync(state, version, ct);
        return options.Version <= state.Number;
    }

    async Task BeginAsync(KindSnapshot state, ulong version, CancellationToken ct)
    {
        begun = told = options.TellsState || version == 0 ? state.Number : version;
        history.Open(this);
        if (options.TellsState)
            foreach (var shown in await call.Cluster.ShowAsync(form.Kind, state.Choose(choice), ct))
                await WriteAsync("ADDED", form.Alone(shown, call.Cluster.Clock.GetUtcNow()), ct);
        if (options.MarksState) await WriteAsync("BOOKMARK", form.Bookmark(state.Version, endsInitial: true), ct);
        await FlushAsync(ct);
    }

    async Task FollowAsync(CancellationToken ct)
    {
        while (true)
        {
            var (changed, isLast) = (history.NextChange, history.IsRetired);
            if (history.Since(told) is not { } changes)
            {
                await RefuseAsync(ReadOptions.TooOld(history.Life.Text(told)), ct);
                return;
            }
            var hasSent = false;
            foreach (var change in changes)
            {
                told++;
                if (change.TypeFor(choice) is not { } type) continue;
                var hasLeft = type == "DELETED" && !change.IsEnd;
                var stored = hasLeft ? change.LeftSelection(history.Kind) : change.After;
                if (awaitsDeletion && !change.IsEnd && !DeletionWait.Awaits(stored)) continue;
                var shown = await call.Cluster.ShowAsync(form.Kind, stored, ct);
                var now = call.Cluster.Clock.GetUtcNow();
                var isShared = !hasLeft && ReferenceEquals(shown, stored);
                await WriteAsync(type, isShared ? change.In(form, stored, now) : form.Alone(shown, now), ct);
                hasSent = true;
            }
            // Another node knows an object's version too, but may have seen the changes in another order. It rejects a bookmark's.
            if (hasSent && options.Bookmarks && history.HasPeers)
                await WriteAsync("BOOKMARK", form.Bookmark(history.Life.Text(told), endsInitial: false), ct);
            await FlushAsync(ct);
            if (isLast) return;
            await WaitAsync(changed, ct);
        }
    }

    /// <summary>For the next change, or for the time of the next bookmark.</summary>
    async Task WaitAsync(Task changed, CancellationToken ct)
    {
        try
        {
            await changed.WaitAsync(options.Bookmarks ? BookmarkEvery : Timeout.InfiniteTimeSpan, ct);
        }
        catch (TimeoutException)
        {
            // Nothing has changed.
        }
        var clock = call.Cluster.Clock;
        if (!options.Bookmarks || clock.GetElapsedTime(marked) < BookmarkEvery) return;
        marked = clock.GetTimestamp();
        await WriteAsync("BOOKMARK", form.Bookmark(history.Life.Text(told), endsInitial: false), ct);
    }

    async Task RefuseAsync(ApiAnswer refusal, CancellationToken ct)
    {
        await WriteAsync("ERROR", Encoding.UTF8.GetBytes(refusal.Body.ToJsonString()), ct);
        await FlushAsync(ct);
    }

    async Task WriteAsync(string type, ReadOnlyMemory<byte> json, CancellationToken ct)
    {
        body.Write(Encoding.ASCII.GetBytes($"{{\"type\":\"{type}\",\"object\":"));
        body.Write(json.Span);
        body.Write("}\n"u8);
        if (body.UnflushedBytes <= FlushAt) return;
        await FlushAsync(ct);
        // A fast client never makes the flush wait, and a burst would keep this thread from all other requests.
        await Task.Yield();
    }

    async Task FlushAsync(CancellationToken ct)
    {
        var flushed = await body.FlushAsync(ct).AsTask().WaitAsync(call.Cluster.Histories.ReadWithin, ct);
        if (flushed.IsCompleted) throw new OperationCanceledException(ct);
    }
}
