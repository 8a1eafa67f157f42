using System.Collections.Concurrent;
using System.Net;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore;

/// <summary>Turns a failure to reach an instance into a status. The cause may quote the app's exceptions, so only the log has it.</summary>
sealed partial class RoutingErrors(GossipNode node)
{
    readonly ILogger logger = node.App.LoggerOf("Gossip.AspNetCore");
    readonly ConcurrentDictionary<string, bool> unmappedRoutes = [];

    /// <summary>The request has not reached its endpoint.</summary>
    public static RoutingException Unavailable(string cause) => new(StatusCodes.Status503ServiceUnavailable, cause);

    public static bool IsExpected(Exception error) => error
        is RoutingException or OperationCanceledException or GossipRefusedException
        or HttpRequestException { StatusCode: HttpStatusCode.NotFound };

    public void Fail(ArrivedRequest request, string name, Exception error)
    {
        if (request.Http.Response.HasStarted) return;
        if (error is HostStoppingException && request.CanHandBack)
        {
            request.HandBack();
            return;
        }
        var status = error switch
        {
            _ when request.Http.RequestAborted.IsCancellationRequested => StatusCodes.Status499ClientClosedRequest,
            _ when error.GetBaseException() is BadHttpRequestException bad => bad.StatusCode,
            RoutingException routing => routing.Status,
            HttpRequestException { StatusCode: HttpStatusCode.NotFound } => StatusCodes.Status404NotFound,
            HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError } => StatusCodes.Status503ServiceUnavailable,
            OperationCanceledException or GossipRefusedException => StatusCodes.Status503ServiceUnavailable,
            _ => StatusCodes.Status502BadGateway,
        };
        if (GrpcStatus.ResponseFor(request.Original, status) is { } grpc) request.SetResponse(grpc);
        else if (request.Response.IsMuted) request.SetResponse(new ResponseHead(status, null, []) { KeepsFirstPass = true });
        else request.Http.Response.StatusCode = status;
        if (status >= StatusCodes.Status500InternalServerError) LogFailed(name, status, error);
    }

    /// <summary>Once for each route.</summary>
    public void WarnUnmapped(ArrivedRequest request, string host)
    {
        var route = (request.Http.GetEndpoint() as RouteEndpoint)?.RoutePattern.RawText ?? "";
        if (unmappedRoutes.TryAdd(route, true)) LogUnmapped(host, route);
    }

    [LoggerMessage(308, LogLevel.Warning,
        "the instance's host {Host} has no endpoint for the route {Route}, so clients get 404. Map it on every host that runs instances")]
    partial void LogUnmapped(string host, string route);

    [LoggerMessage(304, LogLevel.Warning, "a request for an instance of {Name} failed with status {Status}")]
    partial void LogFailed(string name, int status, Exception error);

    [LoggerMessage(305, LogLevel.Error, "the app has thrown an unhandled exception for a request that another host forwarded")]
    public partial void LogUnhandled(Exception error);

    [LoggerMessage(306, LogLevel.Warning,
        "middleware has failed on the empty 307 response that stands for a forwarded request. The request is still forwarded")]
    public partial void LogFirstPassFailed(Exception error);
}

class RoutingException(int status, string message, Exception? inner = null) : Exception(message, inner)
{
    public int Status => status;
}

/// <summary>This host can no longer wait for the instance of a request, whose handler has not run.</summary>
sealed class HostStoppingException(string cause) : RoutingException(StatusCodes.Status503ServiceUnavailable, cause);
