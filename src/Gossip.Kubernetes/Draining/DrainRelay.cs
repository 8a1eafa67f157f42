using System.Text.Json;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Watching;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Draining;

/// <summary>Passes a request about a drain on to the drained node. That gives a drain one place, whichever nodes its clients use.</summary>
static class DrainRelay
{
    /// <summary>A node that has just died is still listed as live.</summary>
    static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(5);

    /// <summary>Null if this node must serve the request: the other is down, has no API, or is of an earlier release.</summary>
    public static async Task<DrainResponse?> TryAsync(HttpContext context, string body, string node, ClusterAccess cluster)
    {
        if (!cluster.HasPodAccess || context.Features.Get<RelayedRequest>() is not null) return null;
        var member = (await cluster.LookAsync(context.RequestAborted)).Node(NodeId.Of(node))?.Member;
        if (member is not { IsLive: true } || member.Id == cluster.Self && cluster.Relay!.ServesPeers) return null;
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted);
        timeout.CancelAfter(ResponseTimeout);
        var mayHaveArrived = false;
        try
        {
            await using var session = await cluster.Pods.OpenApiAsync(member, timeout.Token);
            mayHaveArrived = true;
            await (RelayedRequest.Of(context) with { Body = body }).WriteAsync(session.Input, timeout.Token);
            var head = await RelayedRequest.ReadHeadAsync(session.Output, timeout.Token);
            if (head["code"].AsInteger() != StatusCodes.Status200OK) return null;
            return await JsonSerializer.DeserializeAsync(session.Output, DrainJson.Default.DrainResponse, timeout.Token);
        }
        catch (Exception lost) when (lost is IOException or OperationCanceledException or TimeoutException or JsonException)
        {
            context.RequestAborted.ThrowIfCancellationRequested();
            // A second drain here would go on when the user stops the first.
            var isSlow = mayHaveArrived && timeout.IsCancellationRequested && HttpMethods.IsPost(context.Request.Method);
            if (isSlow) throw new RequestRejected(Statuses.Unavailable($"{node} did not respond in time, and may be draining: try again"));
            return null;
        }
    }
}
