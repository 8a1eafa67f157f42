using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using System.Net;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests;

/// <summary>What only the receiving host's ports, connections, metrics and log show.</summary>
[SystemTest]
public sealed class ReceivingHostTests
{
    readonly TaskCompletionSource happened = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Theory, InlineData(true), InlineData(false)]
    public async Task An_HTTPS_redirect_names_its_port(bool ownerHasHttps)
    {
        await using var pair = new HostPair
        {
            Build = builder => builder.WebHost.ConfigureKestrel(kestrel =>
                kestrel.ConfigureHttpsDefaults(https => https.ServerCertificate = TestCertificates.Server)),
            Use = app => app.UseHttpsRedirection(),
        };
        await pair.StartAsync(room =>
        {
            room.MapGet("/", () => "");
            (pair.Receiver ?? (ownerHasHttps ? pair.Owner : null))?.Urls.Add("https://127.0.0.1:0");
        });
        using var response = await pair.GetAsync("/a?b=c");
        Assert.Equal($"{HostPair.UrlOf(pair.Receiver, "https")}/a?b=c", response.Headers.Location?.OriginalString);
    }

    [Fact]
    public async Task It_warns_once_of_a_route_that_the_instances_host_lacks()
    {
        await using var pair = new HostPair();
        await pair.StartAsync(room =>
        {
            room.MapGet("/not-found", () => Results.NotFound());
            if (pair.Receiver is not null) room.MapGet("/new", () => "");
        });
        foreach (var path in (string[])["/a/not-found", "/a/new", "/a/new"])
        {
            using var response = await pair.GetAsync(path);
            Assert.Equal(HttpStatusCode.NotFound, response.StatusCode);
        }
        var warning = Assert.Single(pair.Cluster.Warnings, line => line.Contains("has no endpoint"));
        Assert.StartsWith("receiver: the instance's host owner has no endpoint for the route /{id}/new", warning);
    }

    [Fact]
    public async Task Its_metrics_and_its_log_describe_the_apps_exception()
    {
        await using var pair = new HostPair();
        await pair.StartAsync(room => room.MapGet("/", http =>
        {
            var tags = http.Features.GetRequiredFeature<IHttpMetricsTagsFeature>().Tags;
            tags.Add(new("tenant", "acme"));
            tags.Add(new("shard", 7));
            throw new ArithmeticException("broken");
        }));
        ConcurrentQueue<KeyValuePair<string, object?>[]> measurements = [];
        using var meters = ListenToDurations(pair.Receiver, measurements);
        ConcurrentQueue<Activity> spans = [];
        using var tracing = ListenToSpans(pair.Owner, spans);

        using var response = await pair.GetAsync("/a");
        await WebCluster.UntilAsync("the measurement and the span", () => !measurements.IsEmpty && !spans.IsEmpty);
        var recorded = measurements.Single().ToDictionary();
        Assert.Equal(["acme", 7, "System.ArithmeticException"], [recorded["tenant"], recorded["shard"], recorded["error.type"]]);
        Assert.Equal("System.ArithmeticException", spans.Single().GetTagItem("error.type"));
        Assert.Equal("exception", spans.Single().Events.Single().Name);
        Assert.Contains(pair.Cluster.Warnings, line => line.Contains("has thrown System.ArithmeticException on the host owner"));
    }

    [Fact]
    public async Task Its_metrics_have_the_tags_of_OnCompleted_for_which_the_client_does_not_wait()
    {
        await using var pair = new HostPair();
        await pair.StartAsync(room => room.MapGet("/", (HttpContext http) =>
        {
            http.Response.OnCompleted(async () =>
            {
                await happened.Task;
                http.Features.GetRequiredFeature<IHttpMetricsTagsFeature>().Tags.Add(new("tenant", "acme"));
            });
            return "done";
        }));
        ConcurrentQueue<KeyValuePair<string, object?>[]> measurements = [];
        using var meters = ListenToDurations(pair.Receiver, measurements);
        using var client = WebCluster.ClientOf(HostPair.UrlOf(pair.Receiver));

        Assert.Equal("done", await client.GetStringAsync("/a"));
        happened.SetResult();

        await WebCluster.UntilAsync("the measurement", () => !measurements.IsEmpty);
        Assert.Equal("acme", measurements.Single().ToDictionary()["tenant"]);
    }

    [Fact]
    public async Task The_app_can_close_its_HTTP_2_connection()
    {
        await using var pair = new HostPair
        {
            Build = builder => builder.WebHost.ConfigureKestrel(kestrel => kestrel.ConfigureEndpointDefaults(port =>
            {
                port.Protocols = HttpProtocols.Http2;
                port.Use(next => connection =>
                {
                    var lifetime = connection.Features.GetRequiredFeature<IConnectionLifetimeNotificationFeature>();
                    lifetime.ConnectionClosedRequested.Register(() => happened.TrySetResult());
                    return next(connection);
                });
            })),
        };
        await pair.StartAsync(room => room.MapGet("/", (HttpContext http) => http.Connection.RequestClose()));
        using var response = await pair.GetAsync("/a", version: 2);
        Assert.True(happened.Task.IsCompleted);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task It_forwards_a_small_POST_whose_client_has_left(bool isLocated)
    {
        var entered = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        await using var pair = new HostPair
        {
            Use = app => app.Use(async (http, next) =>
            {
                if (HttpMethods.IsPost(http.Request.Method))
                {
                    entered.TrySetResult();
                    await Task.Delay(Timeout.Infinite, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                }
                await next(http);
            }).UseRouting(),
        };
        await pair.StartAsync(room =>
        {
            room.MapGet("/", () => "");
            room.MapPost("/", () => happened.SetResult());
        });
        using var first = isLocated ? await pair.GetAsync("/a") : null;
        await using var client = await pair.PostAsync("/a", "Content-Length: 2", "{}");
        await entered.Task.WaitAsync(WebCluster.Timeout);
        client.Close();
        await happened.Task.WaitAsync(WebCluster.Timeout);
    }

    static MeterListener ListenToDurations(WebApplication app, ConcurrentQueue<KeyValuePair<string, object?>[]> measurements)
    {
        var factory = app.Services.GetRequiredService<IMeterFactory>();
        var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            var isDuration = instrument.Meter.Scope == factory && instrument.Name == "http.server.request.duration";
            if (isDuration) listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<double>((_, _, tags, _) => measurements.Enqueue(tags.ToArray()));
        listener.Start();
        return listener;
    }

    static ActivityListener ListenToSpans(WebApplication app, ConcurrentQueue<Activity> spans)
    {
        var own = app.Services.GetRequiredService<ActivitySource>();
        var listener = new ActivityListener
        {
            ShouldListenTo = source => source == own,
            Sample = (ref _) => ActivitySamplingResult.AllDataAndRecorded,
            ActivityStopped = spans.Enqueue,
        };
        ActivitySource.AddActivityListener(listener);
        return listener;
    }
}
