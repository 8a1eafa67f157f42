using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Gossip.Testing.Tests;

[Collection(nameof(LockTelemetryTests))]
public sealed class WorkRunnerTests : IDisposable
{
    static readonly WorkKind[] Kinds = Enum.GetValues<WorkKind>();

    readonly WorkLog log = new();
    readonly ConcurrentQueue<string> telemetry = [];
    readonly MeterListener meters = new() { InstrumentPublished = (instrument, listener) => listener.EnableMeasurementEvents(instrument) };
    readonly ActivityListener traces = new() { ShouldListenTo = source => source.Name == "Gossip" };

    public WorkRunnerTests()
    {
        meters.SetMeasurementEventCallback<long>(Record);
        meters.SetMeasurementEventCallback<double>(Record);
        meters.Start();
        traces.Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData;
        traces.ActivityStopped = span => telemetry.Enqueue($"{span.OperationName} {span.Status}");
        ActivitySource.AddActivityListener(traces);

        void Record<T>(Instrument instrument, T value, ReadOnlySpan<KeyValuePair<string, object?>> tags, object? state)
        {
            if (tags is [{ Key: "kind" } kind, ..]) telemetry.Enqueue($"{instrument.Name} {kind.Value} {value}");
        }
    }

    public void Dispose()
    {
        meters.Dispose();
        traces.Dispose();
        log.Dispose();
    }

    static string NameOf(WorkKind kind) => kind.ToString().ToLowerInvariant();

    [Theory]
    [InlineData("throws", 3)]
    [InlineData("returns", 3)]
    [InlineData("ignores", 8)]
    public async Task A_timeout_is_a_failure_in_the_log_the_metrics_and_the_trace(string reaction, int seconds)
    {
        await using var cluster = await Clusters.StartAsync(gossip =>
        {
            foreach (var kind in Kinds)
                gossip.Add(kind, NameOf(kind), (_, stop) => reaction switch
                {
                    "throws" => Clusters.Idle(stop),
                    "returns" => Task.WhenAny(Clusters.Idle(stop)),
                    _ => Clusters.Idle(CancellationToken.None),
                }, TimeSpan.FromSeconds(3));
        }, hosts: 1, log.Options);

        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("queue", 1));
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipInstances>().StartAsync("instance", "key", 1));
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(70));

        Assert.All(Kinds.Select(NameOf), kind =>
        {
            Assert.True(log.Has($"[WorkKind, {kind}]", $"[WorkAttempt, {(kind == "schedule" ? 1 : 2)}]", "timed out after 00:00:03"));
            Assert.Equal(reaction == "ignores", log.Has($"[WorkName, {kind}]", "is abandoned"));
            Assert.Contains($"gossip.{kind}.run Error", telemetry);
            Assert.Contains($"gossip.run.failures {kind} 1", telemetry);
            Assert.Contains($"gossip.run.duration {kind} {seconds}", telemetry);
        });
    }

    [Fact]
    public async Task Middleware_runs_in_order_around_every_kind_and_shares_its_scope()
    {
        var seen = new ConcurrentDictionary<WorkKind, string>();
        await using var cluster = await TestCluster.StartAsync(1, (_, services) => services.AddScoped<Steps>().AddGossip(gossip =>
        {
            gossip.UseMiddleware(async (work, run, _) =>
            {
                await run();
                seen.TryAdd(work.Kind, $"{work.Name} {work.Attempt} {string.Join(' ', work.Services.GetRequiredService<Steps>())}");
            }).UseMiddleware<Bracket>();
            foreach (var kind in Kinds) gossip.Add(kind, NameOf(kind), async (scope, _) => scope.GetRequiredService<Steps>().Add("work"));
        }));

        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("queue", 1));
        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipInstances>().StartAsync("instance", "key", 1));
        await cluster.AdvanceUntilAsync(() => seen.Count == Kinds.Length, TimeSpan.FromMinutes(2));

        Assert.All(Kinds, kind => Assert.Equal($"{NameOf(kind)} 1 before work after", seen[kind]));
    }

    [Fact]
    public async Task Postponing_is_no_failure()
    {
        var runs = 0;
        await using var cluster = await Clusters.StartAsync(gossip => gossip.Add(WorkKind.Queue, "mail",
            (_, _) => ++runs == 1 ? throw new PostponeJobException(TimeSpan.FromSeconds(1)) : Task.CompletedTask), hosts: 1, log.Options);

        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipQueues>().EnqueueAsync("mail", 1));
        await cluster.AdvanceUntilAsync(() => runs == 2);

        Assert.False(log.Has("mail", "failed"));
        Assert.DoesNotContain(telemetry, line => line is "gossip.queue.run Error" or "gossip.run.failures queue 1");
    }

    [Fact]
    public void A_bad_timeout_is_named() => Assert.All(Kinds, kind => Assert.Contains(
        new GossipOptionsCheck()
            .Validate(Options.DefaultName, new GossipOptions().Add(kind, "w", (_, stop) => Clusters.Idle(stop), TimeSpan.Zero)).Failures!,
        failure => failure.Contains("Timeout: 00:00:00 must be positive")));

    sealed class Steps : List<string>;

    sealed class Bracket(Steps steps) : IWorkMiddleware
    {
        public async Task InvokeAsync(WorkContext work, Func<Task> run, CancellationToken stop)
        {
            steps.Add("before");
            await run();
            steps.Add("after");
        }
    }
}
