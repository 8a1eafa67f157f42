using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Kubernetes.Tests.Watching;

public sealed class DiagnosisCacheTests
{
    readonly ManualClock clock = new();

    [Theory]
    [InlineData(DiagnosisCache.MinPods - 1, 100)]
    [InlineData(5000, 2)]
    public void Of_a_hundred_views_in_a_second_only_those_of_a_small_cluster_are_all_diagnosed(int pods, int diagnosed)
    {
        var cache = new DiagnosisCache(clock);
        var view = ViewWith(pods);
        var made = Enumerable.Range(1, 100).Select(version =>
        {
            clock.Now += TimeSpan.FromMilliseconds(10);
            return cache.For(view with { Version = (ulong)version }).Diagnoses;
        });
        Assert.Equal(diagnosed, made.Distinct().Count());
    }

    [Fact]
    public async Task The_last_view_gets_its_own_diagnoses_although_nothing_changes_any_more()
    {
        var view = ViewWith(DiagnosisCache.MinPods);
        var node = new ClusterAccess((_, _) => Task.FromResult<Reply>(new Seen(view)), clock, null, async (_, cancel) =>
        {
            await Task.Delay(Timeout.Infinite, cancel);
            return view;
        });
        await node.LookAsync(default);
        view = view with { Version = 2 };
        var behind = await node.LookAsync(default);
        Assert.Equal(1UL, behind.Diagnosed.Version);

        clock.Now += TimeSpan.FromSeconds(1);
        Assert.Same(view, (await node.ChangedAsync(behind)).Diagnosed);
    }

    static ClusterView ViewWith(int placedPods)
    {
        var pods = Enumerable.Range(0, placedPods).Select(ordinal =>
        {
            var run = new PodRun(new PodId(new Uid(1, 1), ordinal, 0), Epoch.First);
            var placed = new Admission(new Uid(2, 1), new AdmissionBirth(NodeId.Of("n"), run, default, ""), AdmissionStatus.Admitted);
            return new PodView(
                run.Pod, $"web-{ordinal}", "default", run.Uid, default, run.Pod.Workload, null!, default, 1, false, placed, "n",
                PodPhase.Pending, "", null, [placed]);
        });
        return new ClusterView(1, default, default, [], [], [.. pods], [], []);
    }

    /// <summary>Its timers are real ones.</summary>
    sealed class ManualClock : TimeProvider
    {
        public TimeSpan Now { get; set; }

        public override long TimestampFrequency => TimeSpan.TicksPerSecond;

        public override long GetTimestamp() => Now.Ticks;
    }
}
