using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Metrics;
using Gossip.Node.Tests.Streams;

namespace Gossip.Node.Tests.Metrics;

public sealed class UsageHistoryTests : IAsyncDisposable
{
    readonly List<PodPlace> pods = [Pod(0)];
    readonly PodStub runtime = new();
    readonly UsageHistory history;
    TimeSpan now;
    long memory = 100;
    bool isLow;

    public UsageHistoryTests()
    {
        runtime.Usage = _ =>
        {
            now += TimeSpan.FromSeconds(1); // so slow that rounds are five minutes apart
            return [new("main", now / 4, new Bytes(memory), 1)];
        };
        history = new UsageHistory([runtime], () => [.. pods])
        {
            Clock = () => now,
            ReadMachine = () => new MachineSample(now / 2, memory + 50, 1.5, 1000) { IsMemoryLow = isLow },
        };
    }

    public ValueTask DisposeAsync() => runtime.DisposeAsync();

    [Fact]
    public async Task Between_rounds_a_new_pod_is_reported_after_two_ticks_and_a_removed_one_is_not()
    {
        Assert.Null(await history.MeasureAsync(default));
        var first = await TickAsync(1);
        Assert.Equal((new Load(1500, 1000), new Load(500, 150)), (first.Size, first.Used));
        Assert.Equal(new Load(250, 100), first.Pods.Single().Used);

        pods[0] = Pod(1);

        Assert.Empty((await TickAsync(1)).Pods);
        Assert.Equal(new PodSample(Pod(1).Pod, new Load(250, 100)), (await TickAsync(1)).Pods.Single());
    }

    [Fact]
    public async Task Only_a_large_change_or_low_memory_brings_a_round_forward()
    {
        await TickAsync(2);
        memory = 110;
        Assert.Equal(110, (await TickAsync(4)).Pods.Single().Used.Memory); // The first round knew no CPU figure.
        memory = 120;
        Assert.Equal(110, (await TickAsync(6)).Pods.Single().Used.Memory);
        memory = 400;
        Assert.Equal(400, (await TickAsync(1)).Pods.Single().Used.Memory);

        memory = 401;
        isLow = true;
        pods.Add(Pod(1));
        var low = await TickAsync(1);
        Assert.True(low.IsMemoryLow);
        Assert.Equal([401, 401], low.Pods.Select(pod => pod.Used.Memory));

        runtime.Usage = _ => [];
        Assert.Empty((await TickAsync(1)).Pods);
    }

    [Fact]
    public async Task A_busy_machine_measures_its_pods_twice_a_minute_however_slow_a_round_is()
    {
        memory = 900;
        await TickAsync(8);
        memory = 910;

        var ticks = (int)Math.Ceiling(TimeSpan.FromSeconds(30) / UsageSeries.Interval);
        Assert.Equal(910, (await TickAsync(ticks)).Pods.Single().Used.Memory);
    }

    static PodPlace Pod(int ordinal) => new(new PodRun(new PodId(new Uid(1, 1), ordinal, 7), Epoch.First), PodStub.Class);

    async Task<LoadMeasured> TickAsync(int count)
    {
        LoadMeasured? load = null;
        for (var tick = 0; tick < count; tick++)
        {
            now += UsageSeries.Interval;
            load = await history.MeasureAsync(default);
        }
        return load!;
    }
}
