using System.Collections.Concurrent;
using System.Diagnostics.Metrics;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Testing.Tests;

/// <summary>Where workloads run, and what their runs are told.</summary>
public sealed class WorkloadPlacementTests
{
    static readonly TimeSpan Settling = TimeSpan.FromSeconds(30);

    readonly ConcurrentQueue<WorkloadContext> runs = [];

    [Fact]
    public async Task Labels_requests_and_affinity_decide_where_replicas_run()
    {
        await using var cluster = await TestCluster.StartAsync(3, (host, services) => services.AddGossip(gossip =>
        {
            gossip.Labels["disk"] = host.Index == 1 ? "ssd" : "hdd";
            gossip.Labels["rack"] = $"r{host.Index}";
            gossip.Resources = gossip.Resources with { Cpu = new MilliCpu(host.Index == 2 ? 4000 : 1000) };
            gossip.AddWorkload("db", 2, RunAsync, workload => workload.Requests(cpu: "100m", memory: "1Mi").OnHostsWith("disk", "ssd"))
                .AddWorkload("cache", 1, RunAsync, workload => workload.NextTo("db"))
                .AddWorkload("batch", 3, RunAsync, workload => workload.ApartFrom("batch").OnHostsWith("disk", "hdd"))
                .AddWorkload("big", 2, RunAsync, workload => workload.Requests(cpu: "3"))
                .AddWorkload("shy", 2, RunAsync, workload => workload.NextTo("agent").ApartFrom("db")
                    .OnHostsWith("disk", "hdd").OnHostsWith("rack"))
                .AddWorkload("fussy", 1, RunAsync, workload => workload.PreferHostsWith("rack", "r0"))
                .AddOnEveryHost("agent", RunAsync, workload => workload.OnHostsWith("rack", "r0", "r1"));
        }));

        Assert.Equal(["agent batch fussy shy shy", "agent cache db db", "batch big"],
            cluster.Hosts.Select(host => string.Join(' ', host.Running)));
        var state = await cluster.RunAsync(cluster.Hosts[0].Get<IGossip>().LookAsync());
        Assert.Contains("cpu", state.Workloads.Single(one => one.Name == "big").Running.Single(copy => !copy.IsReady).Waiting);
    }

    [Fact]
    public async Task Every_host_that_registers_the_name_runs_one_and_a_later_deployment_can_change_that()
    {
        var isEveryHost = false;
        await using var cluster = await TestCluster.StartAsync(3, (host, services) => services.AddGossip(gossip =>
        {
            if (host.Index == 2) gossip.AddWorkload("unrelated", 0, RunAsync);
            else if (isEveryHost) gossip.AddOnEveryHost("warm", RunAsync);
            else gossip.AddWorkload("warm", 5, RunAsync);
        }));

        isEveryHost = true;
        await DeployAsync(cluster);
        var added = await cluster.AddHostAsync();
        await cluster.AdvanceAsync(Settling);

        Assert.Equal([cluster.Hosts[0], cluster.Hosts[1], added], cluster.HostsRunning("warm"));
        Assert.Equal((0, 3), (runs.Last().Ordinal, runs.Last().Copies));
        var gossip = added.Get<IGossip>();
        Assert.Equal(3, (await cluster.RunAsync(gossip.LookAsync())).Workloads.Single(one => one.Name == "warm").Copies);
        var refused = await Assert.ThrowsAsync<GossipRefusedException>(() => cluster.RunAsync(gossip.ScaleAsync("warm", 5)));
        Assert.Equal("warm runs on every host, so it cannot be scaled", refused.Message);

        isEveryHost = false;
        await DeployAsync(cluster);
        Assert.Equal(5, cluster.HostsRunning("warm").Count);
    }

    [Fact]
    public async Task A_class_that_returns_on_every_host_runs_again_only_when_its_host_restarts()
    {
        await using var cluster = await TestCluster.StartAsync(2, (_, services) => services.AddSingleton(runs)
            .AddGossip(gossip => gossip.AddOnEveryHost<WarmUp>(configure: workload => workload.RestartPolicy = RestartPolicy.OnFailure)));
        Assert.Equal(["warm-up", "warm-up"], runs.Select(run => run.Workload));

        await cluster.Hosts[1].KillAsync();
        await cluster.Hosts[1].RestartAsync();
        await cluster.AdvanceAsync(Settling);

        Assert.Equal([cluster.Hosts[1].Name], runs.Skip(2).Select(run => run.Node));
    }

    [Fact]
    public async Task Ordinals_stay_below_the_count_and_replicas_even_when_scaling_up_and_down()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddWorkload("mailer", 3, RunAsync));

        foreach (var copies in (int[])[5, 3, 9, 2, 3])
        {
            runs.Clear();
            await cluster.RunAsync(cluster.Hosts[0].Get<IGossip>().ScaleAsync("mailer", copies));
            await cluster.AdvanceAsync(Settling);

            Assert.All(runs, run => Assert.Equal(copies, run.Copies));
            Assert.Equal(Enumerable.Range(0, copies), cluster.Hosts.SelectMany(host => host.IndexesOf("mailer")).Order());
            Assert.All(cluster.Hosts, host => Assert.InRange(host.Running.Count, copies / 3, (copies + 2) / 3));
        }
    }

    [Fact]
    public async Task A_partition_repeats_the_run_number_but_not_its_id()
    {
        await using var cluster = await Clusters.StartAsync(gossip => gossip.AddWorkload("mailer", 1, RunAsync));
        var first = cluster.HostsRunning("mailer").Single();

        await first.KillAsync();
        await cluster.PartitionAsync(cluster.Hosts.First(host => host != first));
        await cluster.AdvanceUntilAsync(() => runs.Count == 3);

        Assert.Equal([1, 2, 2], runs.Select(run => run.Run));
        Assert.Equal(3, runs.Select(run => run.RunId).Distinct().Count());
    }

    [Fact]
    public async Task A_run_that_throws_once_is_counted_and_stays_failed_when_its_host_is_gone()
    {
        var failures = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "gossip.run.failures") listener.EnableMeasurementEvents(instrument);
        };
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) =>
            Interlocked.Add(ref failures, tags.ToArray().Any(tag => "migrate".Equals(tag.Value)) ? count : 0));
        listener.Start();
        await using var cluster = await Clusters.StartAsync(gossip => gossip
            .AddWorkload("migrate", 1, (_, _) => throw new IOException("no table"), workload => workload.RestartPolicy = RestartPolicy.Once)
            .AddWorkload("seed", 1, (_, _) => Task.CompletedTask, workload => workload.RestartPolicy = RestartPolicy.Once));

        await AssertFailedAsync();
        await DeployAsync(cluster);
        await AssertFailedAsync();

        async Task AssertFailedAsync()
        {
            var state = await cluster.RunAsync(cluster.Hosts[0].Get<IGossip>().LookAsync());
            Assert.Equal([(true, true, "IOException: no table"), (true, false, null)],
                state.Workloads.Select(workload => workload.Running.Single()).Select(copy => (copy.IsDone, copy.IsFailed, copy.Error)));
            var view = await cluster.RunAsync(cluster.Hosts[0].Get<GossipNode>().LookAsync());
            Assert.Equal([PodPhase.Failed, PodPhase.Succeeded], view.Pods.Select(pod => pod.Phase));
            Assert.Equal(1, Volatile.Read(ref failures));
        }
    }

    static async Task DeployAsync(TestCluster cluster)
    {
        foreach (var host in cluster.Hosts)
        {
            await host.StopAsync();
            await host.RestartAsync();
            await cluster.AdvanceAsync(Settling / 2);
        }
    }

    Task RunAsync(WorkloadContext context, CancellationToken stop)
    {
        runs.Enqueue(context);
        return Clusters.Idle(stop);
    }

    sealed class WarmUp(ConcurrentQueue<WorkloadContext> runs) : IWorkload
    {
        public Task RunAsync(WorkloadContext context, CancellationToken stop)
        {
            runs.Enqueue(context);
            return Task.CompletedTask;
        }
    }
}
