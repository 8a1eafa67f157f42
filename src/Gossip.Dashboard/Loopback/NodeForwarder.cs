using System.Net;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Proxying;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;
using Yarp.ReverseProxy.Forwarder;

namespace Gossip.Dashboard.Loopback;

/// <summary>Passes one request on to a node as the user, and streams the response back.</summary>
sealed class NodeForwarder(NodeLink link, PathString path, IEnumerable<KeyValuePair<string, StringValues>> headers) : HttpTransformer
{
    /// <summary>Null if the node's response was sent.</summary>
    public async Task<ApiAnswer?> SendAsync(HttpContext context) =>
        await Forwarder.ForwardAsync(context, link.Invoker, this) is { } cause
            ? Statuses.Unavailable($"Cannot reach the node at {link.Server.GetLeftPart(UriPartial.Authority)}: {cause}")
            : null;

    public override ValueTask TransformRequestAsync(
        HttpContext httpContext, HttpRequestMessage proxyRequest, string destinationPrefix, CancellationToken cancellationToken)
    {
        var request = httpContext.Request;
        proxyRequest.RequestUri = RequestUtilities.MakeDestinationAddress(link.Server.AbsoluteUri, path, request.QueryString);
        foreach (var (name, values) in headers) proxyRequest.Headers.TryAddWithoutValidation(name, (IEnumerable<string?>)values);
        proxyRequest.Headers.Authorization = link.Authorization;
        proxyRequest.Headers.TryAddWithoutValidation("User-Agent", "gossip-dashboard");
        if (proxyRequest.Content is { } body)
        {
            body.Headers.TryAddWithoutValidation("Content-Type", request.ContentType);
            body.Headers.ContentLength = request.ContentLength;
        }
        return ValueTask.CompletedTask;
    }

    public override async ValueTask<bool> TransformResponseAsync(
        HttpContext httpContext, HttpResponseMessage? proxyResponse, CancellationToken cancellationToken)
    {
        var hasBody = await base.TransformResponseAsync(httpContext, proxyResponse, cancellationToken);
        httpContext.Response.Headers.CacheControl = "no-store";
        // A log may be silent for long, and the page waits for the headers.
        if (proxyResponse is { StatusCode: HttpStatusCode.OK, Content.Headers.ContentLength: null })
            await httpContext.Response.Body.FlushAsync(cancellationToken);
        return hasBody;
    }
}
