using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Sleep;
using Gossip.Core.Tables;
using Gossip.Simulation.Runs;
using Gossip.Simulation.Sleep;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public class SleepTests
{
    const string Web = "Deployment/web";

    readonly Cluster cluster = Sides.Connected(3);
    readonly SimTraffic traffic;
    readonly SleepChecker checker;

    public SleepTests()
    {
        traffic = new SimTraffic(cluster.World);
        cluster.World.Add(checker = new SleepChecker(cluster.World, traffic) { IsConnected = true });
    }

    [Fact]
    [SystemTest]
    public void Under_all_faults_calls_are_served_and_idle_workloads_sleep()
    {
        var report = SimulationRun.Run(new SimOptions(4, 4, Seeds: 2) { Sleep = true }, cancel: TestContext.Current.CancellationToken);
        Assert.Empty(report.Violations);
        Assert.True(report.Sometimes["a workload falls asleep"] > 10);
    }

    [Theory]
    [InlineData(Web)]
    [InlineData("StatefulSet/web")]
    public void An_idle_workload_stops_and_any_node_wakes_it(string name)
    {
        Deploy(name, spec: "\"replicas\":2,");
        for (var node = 0; node < 3; node++)
        {
            UntilAsleep(name);
            Assert.Equal("2"u8, cluster.Object(name)[Fields.Replicas]!.Value.Span);
            var call = Call(node);
            Assert.InRange(call.ServedAt!.Value - call.ArrivedAt, TimeSpan.Zero, 500.Milliseconds());
            cluster.Until(() => cluster.Launches().Count() == 2);
        }
    }

    [Fact]
    public void An_open_connection_keeps_it_awake_and_the_timeout_begins_at_its_end()
    {
        Deploy();
        Call(1, 60.Seconds());
        cluster.Watch(63.Seconds(), _ => Assert.Equal(SleepPhase.Awake, State(0).Phase));
        Assert.True(cluster.For(6.Seconds()).Object(Web).IsAsleep);
    }

    [Fact]
    public void No_connection_is_cut_whenever_it_arrives()
    {
        Deploy();
        cluster.SlowDisk(0, 40.Milliseconds()).SlowDisk(1, 40.Milliseconds()).SlowDisk(2, 40.Milliseconds());
        for (var delay = 0; delay < 400; delay += 10)
        {
            cluster.Until(() => Enumerable.Range(0, 3).Any(node => State(node).Phase == SleepPhase.Draining)).For(delay.Milliseconds());
            var call = Call(delay / 10 % 3, 3.Seconds());
            cluster.Watch(3.Seconds(), pods => Assert.Contains(pods, pod => pod.Pod == call.Pod));
        }
        Assert.True(cluster.Sometimes("a connection is held: Draining") > 0);
        Assert.True(cluster.Sometimes("a connection is held: Asleep") > 0);
    }

    [Theory]
    [InlineData(Web, "", 2)] // the old version is there in case the new one fails
    [InlineData(Web, """ "strategy":{"type":"Recreate"}, """, 1)]
    [InlineData("StatefulSet/web", "", 1)]
    public void A_new_version_is_started_once_and_checked(string name, string spec, int runs)
    {
        Deploy(name, spec);
        UntilAsleep(name);
        Deploy(name, spec);
        Assert.Equal(0, cluster.RunsWithin(10.Seconds()));

        Deploy(name, spec, container: """ "args":["2"], """);
        Assert.False(cluster.Object(name).IsAsleep);
        Assert.Equal(runs, cluster.RunsWithin(30.Seconds()));
        Assert.True(cluster.Object(name).IsAsleep);
    }

    [Fact]
    public void A_new_version_that_fits_nowhere_leaves_the_old_one_serving()
    {
        Deploy();
        UntilAsleep();
        Deploy(container: """ "resources":{"requests":{"cpu":"1000"}}, """);
        Assert.False(cluster.For(60.Seconds()).Object(Web).IsAsleep);
        Assert.NotEqual(cluster.Object(Web).TemplateHash, Call(2).Pod!.Value.Pod.Template);
    }

    [Theory]
    [InlineData("ErrImagePull")]
    [InlineData("Unschedulable")]
    public void A_workload_that_cannot_start_says_why_within_seconds(string reason)
    {
        Deploy();
        UntilAsleep();
        if (reason == "ErrImagePull") cluster.FailStarts(..);
        else cluster.Taint(0).Taint(1).Taint(2).For(5.Seconds());
        var call = traffic.Connect(cluster.World.Nodes[1], Workloads.NameOf("Service/web"), TimeSpan.Zero);

        cluster.For(4.Seconds());
        Assert.NotNull(call.Failure);
        Assert.Contains(cluster.View().Events, one => one.Reason == "FailedWake" && one.Message.Contains(reason, StringComparison.Ordinal));
    }

    [Fact]
    public void An_ordered_set_holds_callers_for_its_second_pod_while_the_first_ones_volume_is_on_a_dead_node()
    {
        const string Set = "StatefulSet/web";
        const string SlowStart = """ "readinessProbe":{"exec":{"command":["true"]},"initialDelaySeconds":4}, """;
        var cpu = cluster.World.Nodes[0].Config.Card.Allocatable.Cpu.Value;
        Deploy(
            Set, spec: """ "replicas":2,"volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{}}], """,
            container: $$""" {{SlowStart}} "resources":{"requests":{"cpu":"{{cpu}}m"} }, """,
            pod: """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}], """);
        var first = cluster.Until(() => cluster.Running("web-1").Any()).Running("web-0").Single();
        UntilAsleep(Set);
        cluster.LoseMachine(first).For(30.Seconds());

        Assert.Null(Call((first + 1) % 3).Failure);
    }

    [Fact]
    public void A_probe_that_comes_too_early_does_not_delay_the_wake_by_its_period()
    {
        Deploy(container: """ "readinessProbe":{"tcpSocket":{"port":80}}, "startupProbe":{"tcpSocket":{"port":80}}, """);
        UntilAsleep();
        FailProbes(1);
        cluster.World.After(1.Seconds(), () => FailProbes(0));
        var call = Call(0);
        Assert.InRange(call.ServedAt!.Value - call.ArrivedAt, 1.Seconds(), 2.Seconds());

        void FailProbes(double share)
        {
            foreach (var node in cluster.World.Nodes) node.Runtime.Faults = node.Runtime.Faults with { ActionFails = share };
        }
    }

    [Fact]
    public void A_slow_starter_is_not_ready_before_the_called_port_is_open_although_it_declares_none()
    {
        Deploy(podAnnotations: """ "start-check.gossip.dev/main":"" """);
        UntilAsleep();
        foreach (var node in cluster.World.Nodes) node.Runtime.Faults = node.Runtime.Faults with { ActionFails = 1 };
        for (var second = 0; second < 90; second++)
            cluster.For(1.Seconds()).Send<WakeStatus>(1, new WakeService(Workloads.NameOf("Service/web")) { Ports = [80] });
        Assert.False(Assert.Single(cluster.View().Pods).Ready);

        foreach (var node in cluster.World.Nodes) node.Runtime.Faults = node.Runtime.Faults with { ActionFails = 0 };
        Assert.NotNull(Call(1).Pod);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    [InlineData(2)]
    public void It_wakes_and_sleeps_after_the_loss_of_any_node(int lost)
    {
        Deploy();
        UntilAsleep();
        cluster.LoseMachine(lost);
        Call((lost + 1) % 3);
        Assert.True(cluster.For(30.Seconds()).Object(Web).IsAsleep);
    }

    [Fact]
    public void A_minority_wakes_it_and_does_not_put_it_to_sleep()
    {
        checker.IsConnected = false;
        Deploy();
        UntilAsleep();
        cluster.Partition(2..3).For(30.Seconds());
        Call(2);
        cluster.Watch(60.Seconds(), pods => Assert.Single(pods)).Heal();
        UntilAsleep();
    }

    [Fact]
    public void It_sleeps_through_a_restart_of_all_nodes()
    {
        Deploy();
        UntilAsleep();
        cluster.Kill(0).Kill(1).Kill(2).Restart(0).Restart(1).Restart(2);
        Assert.Equal(0, cluster.RunsWithin(40.Seconds()));
        Call(1);
    }

    [Theory]
    [InlineData("""{"selector":{"app":"other"}}""", "", "add a Service")]
    [InlineData("""{"ports":[{"port":53,"protocol":"UDP"}]}""", "", "a TCP port")]
    [InlineData("""{"internalTrafficPolicy":"Local"}""", "", "traffic policies")]
    [InlineData("{}", """ "ports":[{"containerPort":80,"hostPort":80}], """, "host port")]
    public void What_could_not_be_woken_stays_awake(string service, string container, string because)
    {
        Deploy(container: container);
        cluster.ApplyOn(0, "Service/web", service).For(90.Seconds());
        Assert.Single(cluster.Launches());
        Assert.Contains(because, cluster.Object(Web).StaysAwakeBecause, StringComparison.Ordinal);
    }

    [Fact]
    public void Removing_the_timeout_wakes_it_and_no_replicas_stay_none()
    {
        Deploy();
        UntilAsleep();
        cluster.ApplyOn(0, Web, "{}", new ObjectField(Fields.Annotations, "{}"u8.ToArray()));
        Assert.Single(cluster.For(30.Seconds()).Launches());

        Deploy();
        UntilAsleep();
        cluster.ApplyOn(0, Web, """{"replicas":0}""").For(2.Seconds());
        Assert.True(cluster.View().Sleepers.IsEmpty);
    }

    [Fact]
    public void A_pod_that_depends_on_a_sleeping_service_starts_and_keeps_running()
    {
        Deploy();
        UntilAsleep();
        cluster.Annotated("client", """ "gossip.dev/depends-on":"svc/web","gossip.dev/on-dependency-loss":"restart" """).For(15.Seconds());
        cluster.Watch(30.Seconds(), pods => Assert.Equal("client", Assert.Single(pods).Name));
    }

    [Fact]
    public void A_pod_that_must_run_next_to_it_wakes_it()
    {
        Deploy();
        UntilAsleep();
        cluster.Apply("Deployment/cache", Workloads.Spec("\"replicas\":1", pod: """
            "affinity":{"podAffinity":{"requiredDuringSchedulingIgnoredDuringExecution":[
              {"topologyKey":"kubernetes.io/hostname","labelSelector":{"matchLabels":{"app":"web"}}}]}},
            """));
        Assert.Equal(2, cluster.For(60.Seconds()).Launches().Count());
        cluster.Apply("Deployment/cache", """{"replicas":0}""");
        UntilAsleep();
    }

    [Fact]
    public void A_database_that_wakes_at_once_waits_for_its_last_run()
    {
        Deploy(spec: """ "strategy":{"type":"Recreate"}, """);
        cluster.SlowToStop(0, 10.Seconds()).SlowToStop(1, 10.Seconds()).SlowToStop(2, 10.Seconds());
        cluster.Until(() => cluster.Object(Web).IsAsleep);
        var call = traffic.Connect(cluster.World.Nodes[0], Workloads.NameOf("Service/web"), TimeSpan.Zero);
        cluster.Watch(15.Seconds(), pods => Assert.True(pods.Length <= 1));
        Assert.NotNull(call.Pod);
    }

    [Fact]
    public void The_claim_of_a_sleeping_workload_is_protected_from_deletion()
    {
        var claim = Workloads.NameOf("PersistentVolumeClaim/data");
        cluster.ApplyOn(0, claim, """{"accessModes":["ReadWriteOnce"]}""");
        Deploy(pod: """ "volumes":[{"name":"data","persistentVolumeClaim":{"claimName":"data"}}], """);
        UntilAsleep();
        cluster.Send<Deleted>(0, new DeleteObject(claim, null));
        Assert.NotNull(cluster.For(30.Seconds()).ObjectsOn(0).FindEvenTerminating(claim));
        Assert.Null(cluster.ApplyOn(0, Web, """{"replicas":0}""").For(30.Seconds()).ObjectsOn(0).FindEvenTerminating(claim));
    }

    [Fact]
    public void A_service_that_publishes_unready_pods_leads_to_them()
    {
        foreach (var node in cluster.World.Nodes) node.Runtime.Faults = node.Runtime.Faults with { ActionFails = 1 };
        Deploy(container: """ "readinessProbe":{"tcpSocket":{"port":80}}, """);
        cluster.ApplyOn(0, "Service/web", """{"publishNotReadyAddresses":true}""");
        Assert.NotNull(Call(0).Pod);
    }

    [Fact]
    public void A_version_that_has_run_wakes_without_its_migration_job()
    {
        const string AfterJob = """ "gossip.dev/after-jobs":"migrate" """;
        cluster.Apply("Job/migrate", Workloads.Job("once", "\"completions\":1"));
        Deploy(podAnnotations: AfterJob);
        UntilAsleep();
        var proven = cluster.Object(Web).TemplateHash;
        cluster.Send<Deleted>(0, new DeleteObject(Workloads.NameOf("Job/migrate"), null));
        Call(1);

        UntilAsleep();
        Deploy(container: """ "args":["2"], """, podAnnotations: AfterJob);
        cluster.For(30.Seconds());
        Assert.Equal(proven, Call(1).Pod!.Value.Pod.Template);
    }

    [Fact]
    public void Without_its_service_account_it_wakes_and_stays_awake_until_that_is_back()
    {
        foreach (var node in cluster.World.Nodes)
        {
            node.Config = node.Config with { Credentials = new Tokens() };
            cluster.Stop(node.Index).For(1.Seconds()).Restart(node.Index).For(5.Seconds());
        }
        cluster.ApplyOn(0, "ServiceAccount/web", "{}");
        Deploy(pod: """ "serviceAccountName":"web", "automountServiceAccountToken":true, """);
        UntilAsleep();

        cluster.Send<Deleted>(0, new DeleteObject(Workloads.NameOf("ServiceAccount/web"), null));

        Assert.Contains("ServiceAccount web", cluster.For(30.Seconds()).Object(Web).StaysAwakeBecause, StringComparison.Ordinal);
        Assert.Single(cluster.Launches());
        Call(1);
        cluster.ApplyOn(0, "ServiceAccount/web", "{}");
        UntilAsleep();
        Call(2);
    }

    void Deploy(string name = Web, string spec = "", string container = "", string pod = "", string podAnnotations = "")
    {
        var annotations = new ObjectField(Fields.Annotations, Encoding.UTF8.GetBytes($$"""{"{{IdleTimeout.Annotation}}":"5s"}"""));
        cluster.ApplyOn(0, "Service/web", """{"selector":{"app":"web"},"ports":[{"port":80}]}""");
        cluster.ApplyOn(0, name, $$"""
            { {{spec}} "template":{"metadata":{"labels":{"app":"web"},"annotations":{ {{podAnnotations}} } },
              "spec":{ {{pod}} "runtimeClassName":"process","containers":[{ {{container}} "name":"main","image":"i"}]} } }
            """, annotations);
    }

    SleepState State(int node) => cluster.ObjectOn(node, Web)?.Sleep ?? SleepState.Initial;

    void UntilAsleep(string name = Web) => cluster.Until(() => cluster.Object(name).IsAsleep && !cluster.Launches().Any()).For(1.Seconds());

    SimConnection Call(int node, TimeSpan length = default)
    {
        var call = traffic.Connect(cluster.World.Nodes[node], Workloads.NameOf("Service/web"), length);
        cluster.Until(() => call.Pod is not null);
        return call;
    }

    sealed class Tokens : IPodCredentials
    {
        public (string Host, int Port) Server => ("127.0.0.1", 8080);
        public ReadOnlyMemory<byte> Authority => "authority"u8.ToArray();
        public string Sign(in PodTokenClaims claims) => claims.AccountUid;
        public string SignForSecret(ObjectName secret, Uid secretUid, string account, string accountUid) => accountUid;
    }
}
