using System.IO.Compression;
using Gossip.Core.Membership;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Node.Metrics;
using Microsoft.AspNetCore.Http;

namespace Gossip.Kubernetes.Metrics;

/// <summary>Responses in Prometheus' text format.</summary>
static class Scrapes
{
    public static async Task<ApiAnswer?> OfNodeAsync(HttpContext context, ClusterAccess cluster, Member node, MetricSets sets)
    {
        try
        {
            var text = await cluster.Pods.ScrapeAsync(node, sets, context.RequestAborted);
            return await RespondAsync(context, body => body.WriteAsync(text, context.RequestAborted).AsTask());
        }
        catch (PodAccessException failed)
        {
            return Statuses.Unavailable(failed.Message);
        }
    }

    /// <summary>Streams what is written, compressed if the client accepts that. Returns null, as a route does that has responded.</summary>
    public static async Task<ApiAnswer?> RespondAsync(HttpContext context, Func<Stream, Task> write)
    {
        var response = context.Response;
        (response.ContentType, response.Headers.Vary) = (MetricsText.ContentType, "Accept-Encoding");
        response.Headers.CacheControl = "no-cache, private";
        response.Headers.XContentTypeOptions = "nosniff";
        if (HttpMethods.IsHead(context.Request.Method)) return null;
        var isCompressed = AnswerWriter.TakesGzip(context.Request);
        if (isCompressed) response.Headers.ContentEncoding = "gzip";
        await response.StartAsync(context.RequestAborted);
        await using var gzip = isCompressed ? new GZipStream(response.Body, CompressionLevel.Fastest, leaveOpen: true) : null;
        try
        {
            await write(gzip ?? response.Body);
        }
        catch
        {
            context.Abort(); // or Prometheus would take the part for the whole, and the rest for deleted
            throw;
        }
        return null;
    }
}
