using System.Net;
using System.Text;
using Gossip.Core.Tables.Instances;
using Gossip.Node;
using Gossip.Node.Calls;
using Gossip.Node.Cluster;
using Gossip.Node.Instances;
using Microsoft.AspNetCore.Antiforgery;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore;

/// <summary>Serves a routed request here if its instance runs here, and otherwise has it forwarded.</summary>
sealed partial class InstanceDispatcher(ClusterNames names, InstanceForwarder forwarder)
{
    readonly GossipInstances instances = new(names.Node);
    readonly ILogger logger = names.Node.App.LoggerOf("Gossip.AspNetCore");

    public async Task DispatchAsync(HttpContext http, InstanceRouteOptions route, string? key, RequestDelegate endpoint)
    {
        if (string.IsNullOrEmpty(key) || Encoding.UTF8.GetByteCount(key) > Instance.MaxKeyBytes)
        {
            http.Response.StatusCode = StatusCodes.Status400BadRequest;
            await http.Response.WriteAsync($"The request needs one '{route.RouteKey}' of 1 to {Instance.MaxKeyBytes} bytes.");
            return;
        }
        // That middleware only records its verdict, and leaves the rejection to the endpoint.
        if (http.Features.Get<IAntiforgeryValidationFeature>() is { IsValid: false })
        {
            http.Response.StatusCode = StatusCodes.Status400BadRequest;
            await http.Response.WriteAsync("The request needs a valid antiforgery token.");
            return;
        }
        var id = InstanceIds.Of(route.Name, key);
        var node = await names.Node.StartedAsync(http.RequestAborted);
        var local = node.Features.Get<LocalInstances>();
        var original = http.Features.Get<OriginalRequest>();

        // A run that drains waits for such a request, which therefore must not wait for the next run.
        var isCounted = original is null || http.Request.Headers[InstanceTarget.Header] is [var signature]
            && HeaderSignature.IsValid(names.Node.Keyring, InstanceTarget.Header, id.Hash, signature);
        if (isCounted && local.TryAccept(id) is { } run) await new LocalRequest(http, run, target: null).ServeAsync(endpoint);
        else if (original is null)
        {
            // The sender reads no response before it has sent the whole body.
            await http.Request.Body.CopyToAsync(Stream.Null, http.RequestAborted);
            http.Response.StatusCode = StatusCodes.Status421MisdirectedRequest;
        }
        else if (original.IsGrpc) RejectGrpc(http.Response, hasJustLeft: isCounted);
        else
        {
            var target = new InstanceTarget(instances, node, id, key, HttpPorts.Default)
            {
                DefaultPort = forwarder.OwnPort,
                Start = route.Start is { } start ? () => start(instances, key, http) : null,
            };
            using var call = names.Call(target, route.Name, HttpPorts.Default);
            if (await TryCallAsync(http, call, target, local) is { } here) await new LocalRequest(http, here, target).ServeAsync(endpoint);
        }
    }

    /// <summary>On any host, so that the result does not depend on where the instance runs.</summary>
    static void RejectGrpc(HttpResponse response, bool hasJustLeft)
    {
        const string Unimplemented = "12", Unavailable = "14";
        response.ContentType = "application/grpc";
        response.Headers.GrpcStatus = hasJustLeft ? Unavailable : Unimplemented;
        response.Headers.GrpcMessage = hasJustLeft
            ? "The instance has just left this host. Try again."
            : "RouteToInstance forwards over HTTP/1.1, which cannot carry gRPC. Use gRPC-Web, or call with WithInstanceKey.";
    }

    /// <returns>The run on this host that has accepted the request; null if the request has been dealt with.</returns>
    async ValueTask<InstanceRun?> TryCallAsync(HttpContext http, ServiceCall call, InstanceTarget target, LocalInstances local)
    {
        try
        {
            // Waiting must not use up the shutdown, which the web server holds up for every open request.
            using var cancel = CancellationTokenSource.CreateLinkedTokenSource(http.RequestAborted, local.OutOfTime);
            Destination? destination;
            while ((destination = await call.NextAsync(cancel.Token))?.Node == names.Node.Id)
            {
                if (local.TryAccept(target.Id) is { } run) return run;
                call.OnFailed(null);
            }
            if (destination is null) Fail(http, target, new HttpRequestException(HttpRequestError.ConnectionError, call.Failure));
            else if (destination.At is IPEndPoint { Port: 0 })
                throw new InvalidOperationException("Cannot forward the request to its instance: this host listens only for HTTPS. "
                    + "Have every host listen for plain HTTP at its node's address too, and set HttpPort to that port.");
            else if (await forwarder.ForwardAsync(http, call, target, cancel.Token) is { } error) Fail(http, target, error);
        }
        catch (Exception error) when (error is OperationCanceledException or GossipRefusedException
            or HttpRequestException { StatusCode: HttpStatusCode.NotFound })
        {
            Fail(http, target, error);
        }
        catch (InvalidOperationException error) when (target.IsWaiting && local.OutOfTime.IsCancellationRequested)
        {
            Fail(http, target, new OperationCanceledException("this host's node has stopped", error));
        }
        return null;
    }

    /// <summary>The cause may quote the app's exceptions, so only the log has it.</summary>
    void Fail(HttpContext http, InstanceTarget target, Exception error)
    {
        if (http.Response.HasStarted) return;
        var status = http.Response.StatusCode = error switch
        {
            _ when http.RequestAborted.IsCancellationRequested => StatusCodes.Status499ClientClosedRequest,
            _ when error.GetBaseException() is BadHttpRequestException bad => bad.StatusCode,
            HttpRequestException { StatusCode: HttpStatusCode.NotFound } => StatusCodes.Status404NotFound,
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } or GossipRefusedException =>
                StatusCodes.Status503ServiceUnavailable,
            OperationCanceledException when target.IsWaiting => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status502BadGateway,
        };
        if (status >= StatusCodes.Status500InternalServerError) LogFailed(target.Id.Set, status, error);
    }

    [LoggerMessage(304, LogLevel.Warning, "a request for an instance of {Name} failed with status {Status}")]
    partial void LogFailed(string name, int status, Exception error);
}
