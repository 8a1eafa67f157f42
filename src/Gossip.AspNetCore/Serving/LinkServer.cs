using System.Diagnostics;
using Gossip.Node.Instances;
using Gossip.Node.Links;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Options;

namespace Gossip.AspNetCore;

/// <summary>Runs the app's pipeline for requests that come over links. This host's own web server never sees them.</summary>
sealed class LinkServer(GossipNode node, IServiceProvider services, RoutingErrors errors, Func<ArrivedRequest, Task> pipeline)
{
    readonly IHttpContextFactory contexts = services.GetRequiredService<IHttpContextFactory>();
    readonly CancellationToken stopping = services.GetService<IHostApplicationLifetime>()?.ApplicationStopping ?? default;
    readonly RequestTracing tracing = new(services, node.App.LoggerOf("Microsoft.AspNetCore.Hosting.Diagnostics"));

    readonly KestrelServerOptions? kestrel = services.GetService<IServer>()?.GetType().Assembly == typeof(KestrelServerOptions).Assembly
        ? services.GetRequiredService<IOptions<KestrelServerOptions>>().Value
        : null;

    public async Task ServeAsync(LinkStream stream, byte[] message)
    {
        InstanceRequest? instance = null;
        try
        {
            var head = RequestHead.Decode(message);
            if (head.Hop.KeyProbe is { } probe) services.GetRequiredService<KeyRingCheck>().Check(probe);
            if (node.Current is { } running) instance = new InstanceRequest(running.Features.Get<LocalInstances>());
            if (instance is not null && Accepts(head.Hop, instance)) await RunAsync(stream, head, instance);
            else stream.Refuse();
        }
        catch (Exception error)
        {
            errors.LogUnhandled(error);
        }
        finally
        {
            instance?.Leave();
            stream.Dispose();
        }
    }

    bool Accepts(Hop hop, InstanceRequest instance) => hop.Reason switch
    {
        HopReason.Running => instance.TryEnter(hop.Id, RequestKind.New),
        HopReason.Gateway => instance.TryEnter(hop.Id, RequestKind.Counted),
        HopReason.Starting => !stopping.IsCancellationRequested,
        _ => true,
    };

    async Task RunAsync(LinkStream stream, RequestHead head, InstanceRequest instance)
    {
        var forwarded = new ForwardedRequest(stream, head, kestrel);
        var http = contexts.Create(forwarded.CreateFeatures());
        var request = new ArrivedRequest(http, forwarded) { Instance = instance, IsCounted = head.Hop.Reason == HopReason.Gateway };
        forwarded.Response.Arrived = request;
        using var span = tracing.StartSpan(http, head);
        using var scope = tracing.BeginScope(head);
        try
        {
            await pipeline(request);
            await forwarded.Response.EndAsync(errors);
        }
        catch (Exception error)
        {
            var isFromAbort = stream.State != StreamState.Open && error is OperationCanceledException or IOException;
            if (!isFromAbort) errors.LogUnhandled(error);
            span?.SetStatus(ActivityStatusCode.Error);
            span?.SetTag(MetricsTags.ErrorType, error.GetType().FullName);
            span?.AddException(error);
            forwarded.Response.Fail(error);
        }
        await forwarded.Response.RunOnCompletedAsync(errors);
        contexts.Dispose(http);
    }
}
