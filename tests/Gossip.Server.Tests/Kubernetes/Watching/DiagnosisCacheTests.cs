using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Tests.Fakes;
using Gossip.Kubernetes.Watching;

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

    [Theory]
    [InlineData(DiagnosisCache.MinWaiting - 1, 3)]
    [InlineData(DiagnosisCache.MinWaiting, 1)]
    public async Task Many_waiting_pods_change_once_for_several_placements_and_end_with_the_latest_message(int pods, int changes)
    {
        var cluster = new FakeCluster().WithNode("n1", "process");
        await cluster.AskAsync(new CreateObject(new ObjectName("Deployment", "default", "big"), "apps/v1",
        [
            new("spec.replicas", System.Text.Encoding.UTF8.GetBytes($"{pods}")),
            new("spec.template", """
                {"spec":{"runtimeClassName":"process","containers":[{"name":"c","resources":{"requests":{"cpu":"9"}}}]}}
                """u8.ToArray()),
        ]), default);
        var view = cluster.View();
        view = view with { Pods = [.. view.Pods.Select(pod => pod with { Standing = null, Admissions = [], Phase = PodPhase.Pending })] };
        var node = new ClusterAccess((_, _) => Task.FromResult<Reply>(new Seen(view)), clock, null, async (_, cancel) =>
        {
            await Task.Delay(Timeout.Infinite, cancel);
            return view;
        });
        var history = new KindHistory(PodKind.Instance);
        var name = PodKind.Instance.Name("default", view.Pods[0].Name);
        var first = await FreeAsync(4000);
        first.Find(name);
        await FreeAsync(3000);
        await FreeAsync(2000);
        var last = await FreeAsync(1000);

        clock.Now += DiagnosisCache.MaxReuse;
        if (last.Cluster.Diagnoses.IsStale) last = history.Advance(await node.ChangedAsync(last.Cluster));
        Assert.Equal(pods * changes, history.Since(first.Number)!.Length);
        Assert.Contains("lacks 8 cpu", last.Find(name)!.Parse().ToJsonString(), StringComparison.Ordinal);

        async Task<KindSnapshot> FreeAsync(long cpu)
        {
            var member = view.Nodes[0].Member;
            member = member with { Capacity = member.Capacity with { Free = member.Card.Allocatable with { Cpu = new(cpu) } } };
            view = view with { Version = view.Version + 1, Nodes = [view.Nodes[0] with { Member = member }] };
            return history.Advance(await node.LookAsync(default));
        }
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
