using Gossip.Core.Queues;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests.Library;

/// <summary>A queue with a failing host works like one without that host. Jobs that fail everywhere still end on time.</summary>
public sealed class FailingHostTests
{
    readonly JobCluster cluster = new(3) { Seconds = _ => 5 };

    SimNode Bad => cluster.Nodes[2];

    QueueCount Count => HostCluster.StoreOf(cluster.Owner)!.Counts.In(QueueSlots.All);

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    [SystemTest]
    public void A_backlog_takes_as_long_as_without_the_host(int bad)
    {
        var twin = new JobCluster(3) { Seconds = cluster.Seconds };
        twin.Serve([.. twin.Nodes.Where(node => node.Index != bad)]);
        var expected = WorkOff(twin, 600);

        cluster.Throws = (node, _) => node.Index == bad;
        cluster.Serve(cluster.Nodes);

        Assert.InRange(WorkOff(cluster, 600), 0.9 * expected, 1.1 * expected);
        Assert.Equal(0, Count.Dead);
        Assert.InRange(cluster.Runs.Count(run => run.Node.Index == bad), 17, 60);
        Assert.All(cluster.Runs.TakeLast(100), run => Assert.Equal(0, run.Item.Failures));
    }

    [Fact]
    public void Health_names_the_host_until_a_job_succeeds_there()
    {
        cluster.Throws = (node, _) => node == Bad;
        cluster.Serve(cluster.Nodes);
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 900);
        cluster.Run(60);
        var problem = Assert.Single(cluster.Owner.Machine!.CheckHealth(cluster.Owner.Now));
        Assert.Equal(FailingHosts.Type, problem.Type);
        Assert.StartsWith($"host {Bad.Config.Card.Name} fails at the jobs of queue mail (IOException), ", problem.Message);

        cluster.Throws = (_, _) => false;
        cluster.Run(40);
        cluster.Runs.Clear();
        cluster.Run(5);

        Assert.Empty(cluster.Problems);
        Assert.Equal(16, cluster.Runs.Count(run => run.Node == Bad));
    }

    [Theory, InlineData(1, 2), InlineData(2, 0)]
    public void With_few_attempts_only_the_first_failures_count(int attempts, int deadLetters)
    {
        Serve(attempts);
        cluster.Throws = (node, _) => node == Bad;
        WorkOff(cluster, 200);

        Assert.Equal(deadLetters, Count.Dead);
    }

    [Fact]
    public void Two_failing_hosts_of_three_make_no_dead_letter()
    {
        cluster.Throws = (node, _) => node != Bad;
        cluster.Serve(cluster.Nodes);
        WorkOff(cluster, 200);

        Assert.Equal(0, Count.Dead);
        Assert.InRange(cluster.Runs.Count, 200, 300);
    }

    [Theory, InlineData(1, 2), InlineData(2, 0)]
    [SystemTest]
    public void Two_failing_hosts_are_found_under_light_load(int first, int second)
    {
        Serve(attempts: 2);
        cluster.Seconds = _ => 0.1;
        cluster.Throws = (node, _) => node.Index == first || node.Index == second;
        for (var job = 0; job < 100; job++)
        {
            cluster.Hosts.Enqueue(cluster.Nodes[0], $"{job}");
            cluster.Run(1);
        }

        Assert.InRange(Count.Dead, 0, 3);
        Assert.Equal(2, Assert.Single(cluster.Owner.Machine!.CheckHealth(cluster.Owner.Now)).Message.Split("; ").Length);
    }

    [Theory, InlineData(3, 6, 600), InlineData(2, 2, 600), InlineData(3, 1, 10), InlineData(2, 1, 10), InlineData(2, 1, 3)]
    [SystemTest]
    public void Bad_jobs_do_not_hide_a_failing_host(int hosts, int inARow, int every)
    {
        var badJobs = Enumerable.Range(0, 240).Count(IsBad);
        cluster.Seconds = _ => 30;
        cluster.Throws = (node, item) => node == Bad || IsBad(int.Parse(item.Id));
        cluster.Serve(cluster.Nodes[^hosts..]);
        cluster.Run(2);
        WorkOff(cluster, 240);

        Assert.Equal(badJobs, Count.Dead);

        bool IsBad(int job) => job % every < inARow;
    }

    [Theory, InlineData(3, false, false), InlineData(20, true, false), InlineData(3, false, true), InlineData(20, true, true)]
    [SystemTest]
    public void The_only_sound_host_may_restart(int after, bool crashes, bool isOwner)
    {
        cluster.Hosts.EnqueueMany(Bad, 400);
        var sound = cluster.Nodes.First(node => (node == cluster.Owner) == isOwner);
        var bad = cluster.Nodes.First(node => node != sound);
        cluster.Throws = (node, _) => node == bad;
        cluster.Serve(sound, bad);
        cluster.Run(after);
        if (crashes) sound.LosePower();
        else cluster.Stop(sound);
        cluster.Run(40);
        cluster.Serve(sound);
        cluster.Run(160);

        Assert.Equal(400, Count.Succeeded);
    }

    [Fact]
    [SystemTest]
    public void Bad_jobs_beside_a_host_with_a_long_job_delay_good_ones_by_seconds_and_end()
    {
        cluster.Handlers = [cluster.Handlers[0] with { Concurrency = 1 }];
        cluster.Seconds = run => run.Item.Id == "long" ? 600 : 0.1;
        cluster.Throws = (_, item) => int.TryParse(item.Id, out var job) && job < 20;
        cluster.Serve(cluster.Nodes[..2]);
        cluster.Hosts.Enqueue(cluster.Nodes[0], "long");
        cluster.Run(1);
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 70);
        cluster.Run(15);
        Assert.Equal(50, Count.Succeeded);
        Assert.DoesNotContain(FailingHosts.Type, cluster.Problems);

        cluster.Run(620);
        Assert.Equal(20, Count.Dead);
        Assert.DoesNotContain(FailingHosts.Type, cluster.Problems);
    }

    [Fact]
    public void A_last_attempt_waits_only_a_minute_for_a_busy_host()
    {
        cluster.Seconds = _ => 600;
        cluster.Serve(cluster.Nodes[0]);
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 16);
        cluster.Throws = (_, item) => item.Id == "bad";
        cluster.Serve(Bad);
        cluster.Hosts.Enqueue(Bad, "bad");
        cluster.Run(82);

        Assert.Equal(1, Count.Dead);
    }

    [Theory, InlineData(2), InlineData(3)]
    [SystemTest]
    public void Jobs_that_succeed_at_their_second_attempt_accuse_no_host(int hosts)
    {
        cluster.Seconds = _ => 0.1;
        cluster.Throws = (_, item) => item.Failures == 0;
        cluster.Serve(cluster.Nodes[..hosts]);
        for (var job = 0; job < 40; job++)
        {
            cluster.Hosts.Enqueue(cluster.Nodes[0], $"{job}");
            cluster.Run(10);
            Assert.Empty(cluster.Problems);
        }

        Assert.Equal(80, cluster.Runs.Count);
    }

    [Fact]
    [SystemTest]
    public void A_host_that_fails_at_only_some_jobs_makes_no_dead_letter()
    {
        cluster.Seconds = run => int.Parse(run.Item.Id) % 2 == 0 ? 20 : 0.1;
        cluster.Throws = (node, item) => node == Bad && int.Parse(item.Id) % 2 == 0;
        cluster.Serve(cluster.Nodes);
        WorkOff(cluster, 300);

        Assert.Equal(0, Count.Dead);
    }

    [Fact]
    public void A_single_job_keeps_its_last_attempt_for_a_busy_host_and_holds_up_no_other()
    {
        cluster.Seconds = run => run.Item.Id == "fine" ? 0.1 : 70;
        cluster.Serve(cluster.Nodes[0]);
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 16);
        cluster.Throws = (node, item) => node == Bad && item.Id == "unlucky";
        cluster.Serve(Bad);
        cluster.Hosts.Enqueue(Bad, "unlucky");
        cluster.Run(40);
        cluster.Hosts.Enqueue(Bad, "fine");
        cluster.Run(1);
        Assert.Contains("fine", cluster.Ended);

        cluster.Run(45);
        Assert.Equal([2, 2, 2, 2, 0], cluster.Runs.Where(run => run.Item.Id == "unlucky").Select(run => run.Node.Index));
    }

    [Fact]
    public void A_retry_goes_to_the_hosts_in_turn()
    {
        cluster.Throws = (_, _) => true;
        cluster.Serve(cluster.Nodes);
        cluster.Run(2);
        WorkOff(cluster, 1);

        var hosts = cluster.Runs.ConvertAll(run => run.Node);
        Assert.Equal(3, hosts[..3].Distinct().Count());
        Assert.Equal(hosts[..2], hosts[3..]);
    }

    [Theory, InlineData(5, 600, 20), InlineData(5, 4, 20), InlineData(1, 600, 1)]
    public void Jobs_that_fail_everywhere_end_after_their_attempts_and_delays(int attempts, int jobs, int seconds)
    {
        Serve(attempts);
        cluster.Throws = (_, _) => true;

        Assert.InRange(WorkOff(cluster, jobs), 0, seconds);
        Assert.Equal(jobs, Count.Dead);
        Assert.Equal(attempts * jobs, cluster.Runs.Count);
        Assert.DoesNotContain(FailingHosts.Type, cluster.Problems);
    }

    [Theory, InlineData(10), InlineData(3), InlineData(2)]
    [SystemTest]
    public void Bad_jobs_among_good_ones_use_their_attempts_and_accuse_no_host(int everyNth)
    {
        cluster.Seconds = run => 0.1 + (int.Parse(run.Item.Id) % 7 * 0.1);
        cluster.Throws = (_, item) => int.Parse(item.Id) % everyNth == 0;
        cluster.Serve(cluster.Nodes);
        WorkOff(cluster, 600);

        Assert.Equal(600 / everyNth, Count.Dead);
        Assert.Equal(600 + (4 * Count.Dead), cluster.Runs.Count);
    }

    [Theory, InlineData(0), InlineData(1), InlineData(2)]
    [SystemTest]
    public void A_host_that_restarts_before_its_jobs_end_sets_none_aside(int bad)
    {
        cluster.Seconds = _ => 40;
        cluster.Serve(cluster.Nodes);
        cluster.Run(2);
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 100);
        for (var restart = 0; restart < 50; restart++)
        {
            cluster.Nodes[bad].LosePower();
            cluster.Serve(cluster.Nodes[bad]);
            cluster.Run(4);
        }

        Assert.Equal(100, cluster.Ended.Distinct().Count());
    }

    [Fact]
    public void A_queue_leaves_an_owner_that_keeps_restarting_and_returns_when_it_stays_up()
    {
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 100);
        var owner = cluster.Owner;
        for (var restart = 1; restart <= 8; restart++)
        {
            owner.LosePower();
            owner.LoseDisk();
            owner.Start();
            cluster.Run(4);
            Assert.Equal(restart < 3, cluster.Owner == owner);
        }
        cluster.Run(35);

        Assert.Equal(owner, cluster.Owner);
        Assert.Equal(100, Count.Ready);
    }

    [Fact]
    public void Hosts_that_restart_in_turns_agree_on_the_owner()
    {
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], 10);
        var homes = cluster.Hosts.Holders;
        for (var restart = 0; restart < 12; restart++)
        {
            homes[restart % 2].LosePower();
            homes[restart % 2].Start();
            cluster.Run(1);
            Assert.Single(cluster.Nodes.Select(node => node.Machine!.Library.Queues.PlacementOf(HostCluster.Queue).OwnerOf(0)).Distinct());
            cluster.Run(2.3);
        }

        Assert.DoesNotContain(cluster.Owner, homes);
    }

    void Serve(int attempts)
    {
        cluster.Handlers = [cluster.Handlers[0] with { Policy = QueuePolicy.Default with { MaxAttempts = attempts } }];
        cluster.Serve(cluster.Nodes);
        cluster.Run(2);
    }

    /// <returns>The seconds until each job has succeeded or is a dead letter.</returns>
    static double WorkOff(JobCluster cluster, int jobs)
    {
        var world = cluster.Hosts.World;
        var start = world.Elapsed;
        cluster.Hosts.EnqueueMany(cluster.Nodes[0], jobs);
        var store = HostCluster.StoreOf(cluster.Owner)!;
        Assert.True(world.RunUntil(() => store.Backlog.Count == store.Dead.Count, 600.Seconds(), TimeSpan.FromMilliseconds(100)));
        return (world.Elapsed - start).TotalSeconds;
    }
}
