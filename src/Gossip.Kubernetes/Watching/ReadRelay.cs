using Gossip.Core.Membership;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Watching;

/// <summary>
/// Lets a client go on from one node's list at any other node. Only the first node knows which changes came after its list, so the watch or
/// the next page is relayed to it. If it is gone, the client gets 410 and lists again. Thread-safe.
/// </summary>
/// <param name="serve">This node's API.</param>
sealed class ReadRelay(ClusterAccess node, RequestDelegate serve)
{
    /// <summary>Each takes a stream between two nodes, of which a node accepts 1,024 for all purposes.</summary>
    public const int MaxServed = 512;

    /// <summary>A node that has just died is still listed as live.</summary>
    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(5);

    int served;

    /// <summary>A host app may have a second API for its dashboard, and only one gets the requests of other nodes.</summary>
    public bool ServesPeers => node.Pods.Api?.Target == this;

    /// <summary>Called once the node has started.</summary>
    public void ServePeers() => node.Pods.Api = ServeAsync;

    /// <summary>True if another node has answered the request, and the response is over.</summary>
    /// <param name="life">Of this node's history of the kind.</param>
    /// <exception cref="RequestRejected">The request was relayed here, and its version is not from here either.</exception>
    public async Task<bool> TryRelayAsync(ApiCall call, KindLife life)
    {
        if (!node.HasPodAccess) return false;
        var version = call.Query["continue"].ToString() is { Length: > 0 } token ? token.Split('-')[0] : $"{call.Query["resourceVersion"]}";
        if (!life.TryRead(version, out var number) || number is not null) return false;
        if (call.Context.Features.Get<RelayedRequest>() is not null)
            throw new RequestRejected(ReadOptions.Foreign(version) with { Code = StatusCodes.Status421MisdirectedRequest });
        foreach (var peer in (await node.LookAsync(call.Gone)).View.Nodes.Select(one => one.Member))
        {
            var canServe = peer.IsLive && peer.Id != node.Self;
            if (canServe && KindLife.MayBeOf(peer.Id, version) && await TryRelayToAsync(peer, call)) return true;
        }
        return false;
    }

    async Task<bool> TryRelayToAsync(Member peer, ApiCall call)
    {
        var response = call.Context.Response;
        using var connecting = CancellationTokenSource.CreateLinkedTokenSource(call.Gone);
        connecting.CancelAfter(ConnectTimeout);
        try
        {
            await using var session = await node.Pods.OpenApiAsync(peer, connecting.Token);
            await RelayedRequest.Of(call.Context).WriteAsync(session.Input, connecting.Token);
            var head = await RelayedRequest.ReadHeadAsync(session.Output, connecting.Token);
            var code = (int)(head["code"].AsInteger() ?? 0);
            if (code == StatusCodes.Status421MisdirectedRequest) return false;
            response.StatusCode = code;
            response.ContentType = head["type"].AsText();
            response.Headers.CacheControl = "no-cache, private";
            await response.StartAsync(call.Gone);
            await CopyAsync(session.Output, call);
            await session.Result;
            return true;
        }
        catch (Exception lost) when (lost is IOException or OperationCanceledException or TimeoutException)
        {
            // The last event may be incomplete, so the client must not see a regular end.
            if (response.HasStarted) call.Context.Abort();
            return response.HasStarted;
        }
    }

    async Task CopyAsync(Stream from, ApiCall call)
    {
        var body = call.Context.Response.BodyWriter;
        while (!(await body.FlushAsync(call.Gone).AsTask().WaitAsync(node.Histories.ReadWithin, call.Gone)).IsCompleted)
        {
            var read = await from.ReadAsync(body.GetMemory(), call.Gone);
            if (read == 0) return;
            body.Advance(read);
        }
        throw new OperationCanceledException();
    }

    /// <summary>Beyond the limit it sends nothing, and the other node has its client list again.</summary>
    public async Task ServeAsync(Stream input, Stream output, CancellationToken ct)
    {
        try
        {
            if (Interlocked.Increment(ref served) > MaxServed) return;
            var context = (await RelayedRequest.ReadAsync(input, ct)).ToContext(output, ct);
            await serve(context);
            await context.Response.CompleteAsync();
        }
        finally
        {
            Interlocked.Decrement(ref served);
        }
    }
}
