using System.Collections.Concurrent;
using System.Diagnostics;
using System.Diagnostics.Metrics;

namespace Gossip.Testing.Tests;

/// <summary>Listeners see every cluster of the process, so nothing else may run meanwhile.</summary>
[CollectionDefinition(nameof(LockTelemetryTests), DisableParallelization = true)]
[Collection(nameof(LockTelemetryTests))]
public class LockTelemetryTests
{
    [Fact]
    public async Task Lock_waits_losses_ticks_and_voters_are_measured_and_traced()
    {
        var measured = new ConcurrentQueue<(string Name, double Value, string Tags)>();
        var spans = new ConcurrentQueue<string>();
        using var meters = new MeterListener();
        meters.InstrumentPublished = (instrument, listener) =>
        {
            if (instrument.Meter.Name == "Gossip") listener.EnableMeasurementEvents(instrument);
        };
        meters.SetMeasurementEventCallback<int>((instrument, value, tags, _) => Record(instrument, value, tags));
        meters.SetMeasurementEventCallback<long>((instrument, value, tags, _) => Record(instrument, value, tags));
        meters.SetMeasurementEventCallback<double>((instrument, value, tags, _) => Record(instrument, value, tags));
        meters.Start();
        using var traces = new ActivityListener
        {
            ShouldListenTo = source => source.Name == "Gossip",
            Sample = (ref ActivityCreationOptions<ActivityContext> _) => ActivitySamplingResult.AllData,
            ActivityStopped = span => spans.Enqueue($"{span.OperationName} {span.Status}"),
        };
        ActivitySource.AddActivityListener(traces);
        await using var cluster = await Clusters.StartAsync(
            gossip => gossip.AddSchedule("report", TimeSpan.FromSeconds(10), (_, _) => throw new IOException()));

        await cluster.RunAsync(cluster.Hosts[0].Get<IGossipLocks>().AcquireAsync("invoice"));
        await cluster.PartitionAsync(cluster.Hosts[0]);
        await cluster.RunAsync(cluster.Hosts[1].Get<IGossipLocks>().AcquireAsync("invoice"));
        meters.RecordObservableInstruments();

        Assert.Contains(measured, one => one is ("gossip.lock.wait.duration", > 10 and < 20, "acquired"));
        Assert.Contains(("gossip.lock.losses", 1, ""), measured);
        Assert.Contains(("gossip.run.failures", 1, "schedule report"), measured);
        Assert.Contains(measured, one => one is ("gossip.schedule.delay", _, "report"));
        Assert.Contains(("gossip.voters", 3, ""), measured);
        Assert.Contains(("gossip.voters.live", 2, ""), measured);
        Assert.Contains("gossip.lock.acquire Unset", spans);
        Assert.Contains("gossip.schedule.run Error", spans);

        void Record(Instrument instrument, double value, ReadOnlySpan<KeyValuePair<string, object?>> tags) =>
            measured.Enqueue((instrument.Name, value, string.Join(' ', tags.ToArray().Select(tag => tag.Value))));
    }
}
