using Gossip.Core.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Queues;
using Gossip.Simulation.Library;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Tests.Library;

/// <summary>What jobs do when hosts are cut off or die. The cluster's checkers report every overlap, and every needless repeat.</summary>
public sealed class JobPartitionTests
{
    const double Forever = 100_000;

    [Fact]
    [SystemTest]
    public void Random_partitions_neither_repeat_the_backlog_nor_overlap_keys()
    {
        for (var seed = 1UL; seed <= 24; seed++)
        {
            var scenario = LibraryScenarios.ByName["jobs"](seed);
            scenario.Run();
            Assert.Empty(scenario.World.Violations);
        }
    }

    [Theory]
    [InlineData(3, 0)]
    [InlineData(5, 1)]
    public void An_owner_that_is_cut_off_leaves_the_backlog_to_the_majority(int hosts, int companions)
    {
        var cluster = Start(hosts, concurrency: 1);
        cluster.Seconds = _ => 0.2;
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 200);
        var owner = cluster.Owner;
        cluster.CutOff([owner, .. cluster.Nodes.Except(cluster.Hosts.Holders).Take(companions)]);
        cluster.Run(40);

        Assert.Equal(200, cluster.Ended.Distinct().Count());
        Assert.InRange(cluster.Started.Count, 200, 200 + hosts);
        Assert.Contains(PartitionHealth.Type, cluster.Hosts.Problems(owner));
    }

    [Fact]
    public void A_minority_runs_the_plain_jobs_that_it_accepts_and_the_rest_after_the_grace()
    {
        var cluster = Start(3, served: 0);
        Enqueue(cluster, cluster.Nodes[0], "shared");
        var owner = cluster.Owner;
        foreach (var other in cluster.Nodes.Except([owner])) other.LosePower();
        cluster.Serve(owner);
        cluster.Run(0.01);
        Enqueue(cluster, owner, "early");
        cluster.Run(20);
        Enqueue(cluster, owner, "keyed", "a");
        Enqueue(cluster, owner, "late");
        cluster.Run(140);
        Assert.Equal(["early", "late"], cluster.Started);
        Assert.Equal(QueueObstacle.Outnumbered, Why(cluster, owner, "shared"));

        cluster.Run(40);
        Assert.Equal(["early", "late", "shared"], cluster.Started);
        Assert.Equal(QueueObstacle.NoMajority, Why(cluster, owner, "keyed"));

        foreach (var other in cluster.Nodes.Except([owner])) Remove(cluster, owner, other);
        Assert.Contains("keyed", cluster.Started);
    }

    [Fact]
    public void A_guest_that_is_cut_off_waits_for_the_network()
    {
        var cluster = Start(2, served: 0, guests: 1);
        var guest = cluster.Nodes[1];
        Enqueue(cluster, guest, "shared");
        cluster.CutOff(guest);
        cluster.Run(20);
        cluster.Serve(guest);
        Enqueue(cluster, guest, "keyed", "a");
        Enqueue(cluster, guest, "own");
        cluster.Run(240);
        Assert.Equal(["own"], cluster.Started);

        cluster.Heal();
        cluster.Run(30);
        Assert.Equal(["keyed", "own", "shared"], cluster.Started.Order());
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_key_stays_taken_until_its_silent_host_is_removed(bool runsOnOwner)
    {
        var (cluster, runner) = StartLongRun(3, runsOnOwner);
        var other = cluster.Nodes.First(node => node != runner);
        cluster.CutOff(runner);
        Enqueue(cluster, other, "other key", "b");
        cluster.Run(240);
        Assert.Equal(["long", "other key"], cluster.Started);
        Assert.Equal(QueueObstacle.SilentHost, Why(cluster, other, "next"));
        var problem = cluster.Nodes.Except([runner]).SelectMany(node => node.Machine!.CheckHealth(node.Now))
            .Single(one => one.Type == PartitionHealth.Type);
        Assert.Contains($"wait for {runner.Config.Card.Name}", problem.Message);

        runner.LosePower();
        Remove(cluster, other, runner);
        Assert.Equal(["long", "other key", "long", "next"], cluster.Started);
        Assert.DoesNotContain(PartitionHealth.Type, cluster.Problems);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void A_key_is_free_at_once_when_its_process_is_killed(bool runsOnOwner)
    {
        var (cluster, runner) = StartLongRun(3, runsOnOwner);
        runner.Kill();
        cluster.Run(3);
        Assert.Equal(["long", "long", "next"], cluster.Started);
    }

    [Fact]
    public void A_key_is_free_when_its_host_is_back_without_the_handler()
    {
        var (cluster, runner) = StartLongRun(3, runsOnOwner: false);
        runner.LosePower();
        cluster.Run(20);
        runner.Start();
        cluster.Run(15);
        Assert.Equal(["long", "long", "next"], cluster.Started);
    }

    [Fact]
    public void A_cancelled_job_keeps_its_key_on_a_silent_owner()
    {
        var (cluster, runner) = StartLongRun(3, runsOnOwner: true);
        cluster.Call(runner, QueueOperation.Cancel, "long");
        cluster.CutOff(runner);
        cluster.Run(40);
        Assert.Equal(["long"], cluster.Started);
    }

    [Fact]
    public void A_cancelled_job_whose_handler_has_returned_frees_its_key_also_when_its_host_is_lost()
    {
        var cluster = Start(3, served: 0);
        cluster.Seconds = run => run.Item.Id == "long" ? 5 : 0.01;
        Enqueue(cluster, cluster.Nodes[0], "long", "a");
        var runner = cluster.Owner;
        cluster.Serve(runner);
        cluster.Run(1);
        cluster.Serve([.. cluster.Nodes.Except([runner])]);
        cluster.Call(runner, QueueOperation.Cancel, "long");
        cluster.Run(10);

        runner.LosePower();
        cluster.Run(20);
        Enqueue(cluster, cluster.Nodes.First(node => node != runner), "next", "a");
        cluster.Run(5);

        Assert.Equal(["long", "next"], cluster.Started);
    }

    [Fact]
    public void A_run_on_a_silent_host_keeps_its_place_in_the_limit()
    {
        var (cluster, runner) = StartLongRun(3, runsOnOwner: true, QueuePolicy.Default with { MaxRunning = 1 }, key: "");
        cluster.CutOff(runner);
        cluster.Run(40);
        Assert.Equal(["long"], cluster.Started);
    }

    [Fact]
    public void A_majority_without_any_home_does_not_know_which_keys_are_taken()
    {
        var (cluster, _) = StartLongRun(5, runsOnOwner: true);
        var homes = cluster.Hosts.Holders;
        var other = cluster.Nodes.Except(homes).First();
        cluster.CutOff(homes);
        Enqueue(cluster, other, "same key", "a");
        Enqueue(cluster, other, "plain");
        cluster.Run(40);
        Assert.Equal(["long", "plain"], cluster.Started);
        Assert.Equal(QueueObstacle.HomesMissing, Why(cluster, other, "same key"));
    }

    [Fact]
    public void A_majority_with_one_home_goes_on_with_other_keys()
    {
        var (cluster, owner) = StartLongRun(5, runsOnOwner: true);
        var others = cluster.Nodes.Except(cluster.Hosts.Holders).ToArray();
        cluster.CutOff(owner, others[0]);
        Enqueue(cluster, others[1], "other key", "b");
        cluster.Run(20);
        Assert.Equal(["long", "other key"], cluster.Started);
    }

    [Fact]
    public void A_queue_that_needs_no_majority_goes_on_everywhere()
    {
        var (cluster, runner) = StartLongRun(3, runsOnOwner: true, QueuePolicy.Default with { RequiresMajority = false });
        cluster.CutOff(runner);
        Enqueue(cluster, runner, "other key", "b");
        cluster.Run(30);
        Assert.Equal(["long", "long", "next", "other key"], cluster.Started.Order());
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void Of_two_hosts_either_runs_plain_jobs_and_the_voter_runs_keys(bool voterSurvives, bool isKilled)
    {
        var cluster = Start(2, served: 0, hasVoters: true);
        var survivor = cluster.Nodes.Single(node => node.Machine!.Voters.List!.Has(node.Id) == voterSurvives);
        var lost = cluster.Nodes.Single(node => node != survivor);
        Enqueue(cluster, survivor, "keyed", "a");
        Enqueue(cluster, survivor, "plain");
        if (isKilled) lost.Kill();
        else lost.LosePower();
        cluster.Serve(survivor);
        cluster.Run(20);
        Assert.Equal(voterSurvives ? ["keyed", "plain"] : ["plain"], cluster.Started.Order());

        Remove(cluster, survivor, lost);
        Assert.Equal(["keyed", "plain"], cluster.Started.Order());
    }

    [Fact]
    public void Of_two_hosts_without_voters_either_runs_keys_when_the_other_is_killed()
    {
        var (cluster, runner) = StartLongRun(2, runsOnOwner: true);
        runner.Kill();
        cluster.Run(9); // The last host is spared a job that may crash it for 5 s.
        Assert.Equal(["long", "long", "next"], cluster.Started);
    }

    /// <summary>The last two hosts come in both orders, so that in one of them the owner has seen no exit.</summary>
    [Theory]
    [InlineData(2, 3)]
    [InlineData(3, 2)]
    public void A_new_owner_learns_from_its_peer_which_hosts_have_exited(int third, int fourth)
    {
        var cluster = new JobCluster(4, absent: 4);
        var hosts = cluster.Nodes;
        foreach (var host in hosts) host.Config = host.Config with { Seeds = [.. hosts.Select(seed => seed.Config.Card.Address)] };
        cluster.Serve(hosts[..2]);
        cluster.Run(20);
        Enqueue(cluster, hosts[0], "first", "a");

        foreach (var (killed, replacement) in new[] { (0, third), (1, fourth) })
        {
            cluster.Run(5);
            hosts[killed].Kill();
            cluster.Run(20);
            cluster.Serve(hosts[replacement]);
            cluster.Run(20);
            Enqueue(cluster, hosts[replacement], $"after-{killed}", "a");
        }

        cluster.Run(5);
        Assert.Equal(["first", "after-0", "after-1"], cluster.Started);
    }

    [Fact]
    public void A_new_host_that_expects_others_runs_no_keys_until_it_has_met_one()
    {
        var cluster = new JobCluster(2, absent: 2);
        foreach (var node in cluster.Nodes) node.Config = node.Config with { ExpectedHosts = 2 };
        cluster.Serve(cluster.Nodes[0]);
        cluster.Run(5);
        Enqueue(cluster, cluster.Nodes[0], "plain");
        Enqueue(cluster, cluster.Nodes[0], "keyed", "a");
        cluster.Run(300);
        Assert.Equal(["plain"], cluster.Started);
        Assert.Equal(QueueObstacle.NeverJoined, Why(cluster, cluster.Nodes[0], "keyed"));

        cluster.Serve(cluster.Nodes[1]);
        cluster.Run(20);
        Assert.Equal(["plain", "keyed"], cluster.Started);
    }

    [Fact]
    public void A_host_without_voters_remembers_that_its_peer_was_killed()
    {
        var cluster = Start(2);
        var survivor = cluster.Nodes[0];
        Enqueue(cluster, survivor, "first", "a");
        cluster.Run(1);
        cluster.Nodes[1].Kill();
        cluster.Run(15);
        cluster.Stop(survivor);
        cluster.Serve(survivor);
        cluster.Run(30);

        Enqueue(cluster, survivor, "restarted", "a");
        cluster.Run(5);
        Assert.Equal(["first", "restarted"], cluster.Started);
    }

    [Theory]
    [InlineData(30, true)]
    [InlineData(0, false)]
    public void Hosts_that_were_lost_one_at_a_time_hide_no_run_after_a_restart(int secondsApart, bool runs)
    {
        var cluster = Start(5, hasVoters: true);
        foreach (var lost in cluster.Nodes[3..])
        {
            lost.LosePower();
            cluster.Run(secondsApart);
        }
        cluster.Run(30);
        foreach (var node in cluster.Nodes[..3]) node.LosePower();
        cluster.Serve(cluster.Nodes[..3]);
        cluster.Run(30);

        Enqueue(cluster, cluster.Nodes[0], "keyed", "a");
        cluster.Run(5);
        Assert.Equal(runs, cluster.Started.Contains("keyed"));
    }

    [Fact]
    public void A_run_on_a_silent_host_is_not_reported_as_one_to_cancel()
    {
        var (cluster, runner) = StartLongRun(3, runsOnOwner: false);
        runner.LosePower();
        cluster.Run(330);

        Assert.Contains(PartitionHealth.Type, cluster.Hosts.Problems(cluster.Owner));
        Assert.DoesNotContain(DispatchHealth.Stalled, cluster.Hosts.Problems(cluster.Owner));
    }

    [Fact]
    public void The_last_of_three_hosts_runs_keys_and_those_that_return_elsewhere_do_not()
    {
        var cluster = Start(3, hasVoters: true);
        var (last, others) = (cluster.Nodes[2], cluster.Nodes[..2]);
        Enqueue(cluster, last, "first", "a");
        foreach (var node in others) cluster.Stop(node);
        Enqueue(cluster, last, "alone", "a");
        cluster.Run(1);
        cluster.Stop(last);
        cluster.Serve(last);
        cluster.Seconds = _ => Forever;
        Enqueue(cluster, last, "restarted", "a");
        cluster.Run(30);
        Assert.Equal(["first", "alone", "restarted"], cluster.Started);

        cluster.CutOff(last);
        cluster.Serve(others);
        cluster.Run(40);
        Enqueue(cluster, others[0], "elsewhere", "a");
        cluster.Run(10);
        Assert.Equal(QueueObstacle.HomesMissing, Why(cluster, others[0], "elsewhere"));
    }

    static JobCluster Start(
        int hosts, int? served = null, int concurrency = 16, bool hasVoters = false, int guests = 0, QueuePolicy? policy = null)
    {
        var cluster = new JobCluster(hosts, hasVoters, guests)
        {
            Handlers = [new ServeQueue(HostCluster.Queue, concurrency, policy ?? QueuePolicy.Default)],
        };
        cluster.Serve(cluster.Nodes[..(served ?? hosts)]);
        cluster.Run(1);
        return cluster;
    }

    /// <summary>The job "long" runs for ever in its first run, and "next" waits for it.</summary>
    static (JobCluster Cluster, SimNode Runner) StartLongRun(int hosts, bool runsOnOwner, QueuePolicy? policy = null, string key = "a")
    {
        var cluster = Start(hosts, served: 0, policy: policy);
        cluster.Seconds = _ => cluster.Started.Count == 1 ? Forever : 0.01;
        Enqueue(cluster, cluster.Nodes[0], "long", key);
        Enqueue(cluster, cluster.Nodes[0], "next", key);
        var runner = runsOnOwner ? cluster.Owner : cluster.Nodes.Except(cluster.Hosts.Holders).First();
        cluster.Serve(runner);
        cluster.Run(1);
        cluster.Serve([.. cluster.Nodes.Except([runner])]);
        cluster.Run(1);
        Assert.Equal(runner, Assert.Single(cluster.Runs).Node);
        return (cluster, runner);
    }

    static void Enqueue(JobCluster cluster, SimNode node, string id, string key = "") => Assert.Equal(
        QueueStatus.Done, cluster.Hosts.Call(node, HostCluster.Item(id, 0) with { Details = new JobDetails { OrderKey = key } }).Status);

    static QueueObstacle Why(JobCluster cluster, SimNode node, string id) => cluster.Call(node, QueueOperation.Find, id).Obstacle;

    static void Remove(JobCluster cluster, SimNode on, SimNode lost)
    {
        Assert.IsNotType<Refused>(cluster.Hosts.Ask(on, new RemoveNode(lost.Config.Card.Name)));
        cluster.Run(5);
    }
}
