using System.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore;

/// <summary>Gives a forwarded request the span and the log scope that ASP.NET gives a direct one. Metrics stay with the receiver.</summary>
sealed class RequestTracing(IServiceProvider services, ILogger logger)
{
    const string SpanName = "forwarded request";

    static readonly Func<ILogger, string, string, IDisposable?> Scope =
        LoggerMessage.DefineScope<string, string>("RequestPath:{RequestPath} RequestId:{RequestId}");

    /// <summary>ASP.NET's own, so that the span is exported whenever its parent is.</summary>
    readonly ActivitySource? source = services.GetService<ActivitySource>();

    readonly DistributedContextPropagator propagator =
        services.GetService<DistributedContextPropagator>() ?? DistributedContextPropagator.Current;

    public Activity? StartSpan(HttpContext http, RequestHead head)
    {
        if (head.ParentSpan is not { } parent) return null;
        // Without a listener, logs and outgoing calls still need the trace's id.
        var span = source?.CreateActivity(SpanName, ActivityKind.Internal, parent) ?? new Activity(SpanName).SetParentId(parent);
        propagator.ExtractTraceIdAndState(http.Request.Headers, ReadHeader, out _, out var traceState);
        span.TraceStateString = traceState;
        foreach (var (name, value) in propagator.ExtractBaggage(http.Request.Headers, ReadHeader) ?? []) span.AddBaggage(name, value);
        http.Features.Set<IHttpActivityFeature>(new ActivityFeature { Activity = span });
        return span.Start();
    }

    public IDisposable? BeginScope(RequestHead head) => logger.IsEnabled(LogLevel.Critical)
        ? Scope(logger, new PathString(head.Request.PathBase + head.Request.Path).ToString(), head.TraceIdentifier)
        : null;

    static void ReadHeader(object? headers, string name, out string? value, out IEnumerable<string>? values)
    {
        value = ((IHeaderDictionary)headers!)[name];
        values = null;
    }

    sealed class ActivityFeature : IHttpActivityFeature
    {
        public required Activity Activity { get; set; }
    }
}
