using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Tests.Tables;
using Gossip.Core.Turns;
using Gossip.Core.Workloads;
using static Gossip.Core.Tests.Tables.TestCluster;

namespace Gossip.Core.Tests.Workloads;

/// <summary>Jobs and the Jobs of CronJobs; the test says how pods end.</summary>
public class JobTests
{
    static readonly ObjectName Pi = new(JobKind.Kind, "default", "pi");
    static readonly ObjectName Nightly = new(CronJobKind.Kind, "default", "nightly");
    static readonly string Once = Template.Replace("\"spec\":{", "\"spec\":{\"restartPolicy\":\"Never\",", StringComparison.Ordinal);

    readonly TestCluster cluster = new(1);
    readonly WorkloadKeeper keeper;

    public JobTests()
    {
        var card = cluster.Members.Find(NodeId.Of("n0"))!.Card;
        keeper = new WorkloadKeeper(
            new NodeConfig(card, [], NodeTimings.Lan, 1, 1), cluster.Slots, cluster.Members, cluster.Tables, cluster.Tables,
            new StartQuorum(NodeTimings.Lan, cluster.Members, cluster.Slots, cluster.Tables, (_, _) => { }, new Outbox(card.Id)));
        keeper.Start(Turn);
        keeper.OnSynced(Turn);
        cluster.Pass(TimeSpan.FromMinutes(1));
    }

    Turn Turn => new(cluster.Now, cluster.Effects);

    CatalogObject[] Jobs => [.. cluster.Slots.Objects.All.Where(held => held.Name.Kind == JobKind.Kind && !held.IsDeleting)];

    int[] Ordinals => [.. cluster.Wanted.Where(slot => !slot.Succeeded).Select(slot => slot.Id.Ordinal)];

    void Tell(Slot slot, string fact)
    {
        var row = slot.FactsRow
            ?? cluster.Tables.Create(RowKind.Slot, [(Core.Replication.Fields.Birth, PodCodec.SlotBirth(slot.Id))], Turn);
        cluster.Settle();
        cluster.Tables.Edit(row, [(fact, "1"u8.ToArray())], Turn);
        cluster.Settle();
    }

    /// <summary>The keeper looks until it has nothing to write.</summary>
    void Look()
    {
        for (var quiet = 0; quiet < 3;)
        {
            foreach (var held in cluster.Slots.Objects.All.ToArray())
                keeper.OnRow(new RowChange(held.Uid, RowKind.Object, held.Row, held.Row), Turn);
            cluster.Pass(TimeSpan.FromMilliseconds(100));
            keeper.OnSettled(Turn);
            quiet = cluster.Tables.IsIdle ? quiet + 1 : 0;
            cluster.Settle();
        }
    }

    [Fact]
    public void A_long_job_reads_only_the_completions_that_have_begun_also_when_their_pods_are_gone()
    {
        cluster.Create(Pi, Field("spec.completions", "10000"), Field("spec.template", Once));
        for (var done = 0; done < 3; done++) Tell(cluster.Wanted[^1], Gossip.Core.Replication.Fields.Succeeded);
        Assert.Equal([3], Ordinals);
        Assert.Equal(4, cluster.Slots.CountBegun(Jobs[0]));

        cluster.Do(new ReplaceObject(Pi, 0, [.. cluster.View.ObjectIndex.Find(Pi)!.Fields, Field("spec.suspend", "true")]));
        cluster.Pass(TimeSpan.FromSeconds(1));
        foreach (var slot in cluster.Wanted) cluster.Do(new DeleteObject(new ObjectName("Pod", "default", slot.Name), null));
        Assert.Empty(cluster.Wanted);
        Assert.Equal("0-2", cluster.View.ObjectIndex.Find(Pi)!.Job!.CompletedIndexes);
    }

    [Fact]
    public void As_many_pods_run_as_may_until_all_completions_are_there()
    {
        cluster.Create(Pi, Field("spec.completions", "4"), Field("spec.parallelism", "2"), Field("spec.template", Once));
        Assert.Equal([0, 1], Ordinals);
        Tell(cluster.Wanted[1], Core.Replication.Fields.Succeeded);
        Assert.Equal([0, 2], Ordinals);
        foreach (var ordinal in (int[])[0, 2, 3])
        {
            Look();
            Assert.Null(Jobs[0].End);
            Tell(cluster.Wanted.Single(slot => slot.Id.Ordinal == ordinal), Core.Replication.Fields.Succeeded);
        }
        Look();
        Assert.Equal("", Jobs[0].End!.Failure);
        Assert.Equal([], Ordinals);
        Assert.Equal(4, cluster.Wanted.Length); // for people to see
    }

    [Fact]
    public void A_pod_that_failed_stands_for_the_end_and_other_pods_go()
    {
        cluster.Create(Pi, Field("spec.completions", "2"), Field("spec.parallelism", "2"), Field("spec.template", Once));
        var failed = cluster.Admit(cluster.Wanted[0], "n0", ready: false, status => status with { Phase = PodPhase.Failed });
        Look();
        Assert.Equal("BackoffLimitExceeded", Jobs[0].End!.Failure);
        Assert.Equal([0], Ordinals);
        cluster.Withdraw(failed);
        Assert.Equal([], Ordinals); // it would run again
    }

    /// <summary>An index that failed for good leaves its place to others, and its pod tells how it ended.</summary>
    [Fact]
    public void Other_indexes_go_on_after_one_has_failed()
    {
        cluster.Create(
            Pi, Field("spec.completions", "3"), Field("spec.parallelism", "1"), Field("spec.completionMode", "\"Indexed\""),
            Field("spec.backoffLimitPerIndex", "1"), Field("spec.template", Once));
        var failed = cluster.Admit(cluster.Wanted[0], "n0", ready: false, status => status with { Phase = PodPhase.Failed });
        Tell(cluster.Wanted[0], Core.Replication.Fields.Lost);
        Assert.Equal([0, 1], Ordinals);
        Look();
        Assert.Null(Jobs[0].End);
        cluster.Withdraw(failed);
        Assert.Equal([1], Ordinals); // it does not run again
        Tell(cluster.Wanted.Single(slot => slot.Id.Ordinal == 1), Core.Replication.Fields.Succeeded);
        Tell(cluster.Wanted.Single(slot => slot.Id.Ordinal == 2), Core.Replication.Fields.Succeeded);
        Look();
        Assert.Equal("FailedIndexes", Jobs[0].End!.Failure);
    }

    [Fact]
    public void A_job_ends_at_its_deadline_and_goes_when_its_time_has_come()
    {
        cluster.Create(
            Pi, Field("spec.template", Once), Field("spec.activeDeadlineSeconds", "4000"), Field("spec.ttlSecondsAfterFinished", "50"));
        Look();
        Assert.Null(Jobs[0].End);
        cluster.Pass(TimeSpan.FromSeconds(500));
        Look();
        Assert.Equal("DeadlineExceeded", Jobs[0].End!.Failure);
        Assert.Equal([], Ordinals);
        cluster.Pass(TimeSpan.FromSeconds(51));
        Look();
        Assert.Empty(Jobs);
    }

    void Schedule(string schedule, params ObjectField[] more) => cluster.Create(
        Nightly,
        [Field("spec.schedule", $"\"{schedule}\""), Field("spec.jobTemplate", $$$"""{"spec":{"template":{{{Once}}} } }"""), .. more]);

    [Fact]
    public void Each_tick_makes_one_job_and_of_those_missed_the_last_is_made_up_for()
    {
        Schedule("*/10 * * * *");
        Look();
        var first = Assert.Single(Jobs); // these tables say that the schedule is from 1970
        cluster.Pass(TimeSpan.FromMinutes(10));
        Look();
        Look();
        Assert.Equal(2, Jobs.Length);
        cluster.Pass(TimeSpan.FromMinutes(35));
        Look();
        Assert.Equal(3, Jobs.Length);
        Assert.All(Jobs, job => Assert.Equal(0, int.Parse(job.Name.Name.Split('-')[1]) % 10));
        Assert.NotEqual(first.Name, Jobs[1].Name);
    }

    [Theory]
    [InlineData("*:*:5/20"), InlineData("+5s/20s")]
    public void A_calendar_annotation_makes_one_job_for_each_of_its_seconds(string calendar)
    {
        Schedule("0 0 30 2 *", Field("metadata.annotations", $$"""{"gossip.dev/calendar":"{{calendar}}"}"""));
        Look();
        for (var look = 0; look < 40; look++)
        {
            cluster.Pass(TimeSpan.FromSeconds(1));
            Look();
        }
        long[] ticks =
            [.. Jobs.Select(job => job.Name.Name.Split('-')).Select(name => long.Parse(name[1]) * 60 + long.Parse(name[2])).Order()];
        Assert.Equal(Enumerable.Range(0, Math.Max(3, ticks.Length)).Select(index => ticks[0] / 20 * 20 + 5 + 20 * index), ticks);
    }

    static ObjectField FromEnd(string calendar) =>
        Field("metadata.annotations", $$"""{"gossip.dev/calendar":"{{calendar}}","gossip.dev/repeat-from-end":"true"}""");

    int JobsAfter(int seconds)
    {
        cluster.Pass(TimeSpan.FromSeconds(seconds));
        Look();
        return Jobs.Length;
    }

    [Theory]
    [InlineData(100, true), InlineData(1000, true), InlineData(1000, false)]
    public void An_interval_can_count_from_the_end_of_the_last_job(int runSeconds, bool succeeds)
    {
        Schedule("0 0 30 2 *", FromEnd("+5s/300s"), Field("spec.concurrencyPolicy", "\"Forbid\""));
        Assert.Equal(1, JobsAfter(0));
        Assert.Equal(1, JobsAfter(runSeconds));
        if (succeeds) Tell(cluster.Wanted[0], Core.Replication.Fields.Succeeded);
        else cluster.Admit(cluster.Wanted[0], "n0", ready: false, status => status with { Phase = PodPhase.Failed });
        Look();
        var end = Assert.Single(Jobs).End!.At.ToDateTimeOffset();

        Assert.Equal(1, JobsAfter(270));
        Assert.Equal(2, JobsAfter(30));
        Assert.InRange((cluster.View.ObjectIndex.Find(Nightly)!.LastTick!.Value.ToDateTimeOffset() - end).TotalSeconds, 300, 301);
    }

    [Fact]
    public void An_interval_from_the_end_goes_on_after_a_deleted_job_and_a_missed_tick()
    {
        Schedule("0 0 30 2 *", FromEnd("+5s/300s"), Field("spec.startingDeadlineSeconds", "60"));
        for (var look = 0; look < 30 && Jobs.Length == 0; look++) JobsAfter(10);
        cluster.Do(new Core.Requests.DeleteObject(Assert.Single(Jobs).Name, null));

        Assert.Equal(0, JobsAfter(0));
        Assert.Equal(0, JobsAfter(450));
        Assert.Equal(1, JobsAfter(150));
    }

    [Fact]
    public void A_clock_that_is_behind_the_last_tick_waits_for_the_next()
    {
        var terms = CronTerms.Read(field => field == "spec.schedule" ? "\"* * * * *\""u8.ToArray() : default, out _)!;
        var last = DateTimeOffset.UnixEpoch.AddHours(1);
        Assert.Null(terms.LastWithin(last, last));
        Assert.Null(terms.LastWithin(last, last.AddMinutes(-5)));
        Assert.Equal(last.AddMinutes(2), terms.LastWithin(last, last.AddSeconds(150)));
    }

    [Fact]
    public void A_job_that_still_runs_holds_the_next_back_where_the_user_says_so()
    {
        Schedule("* * * * *", Field("spec.concurrencyPolicy", "\"Forbid\""));
        cluster.Pass(TimeSpan.FromMinutes(1));
        Look();
        cluster.Pass(TimeSpan.FromMinutes(5));
        Look();
        Tell(Assert.Single(cluster.Wanted), Core.Replication.Fields.Succeeded);
        Look();
        Assert.Equal(2, Jobs.Length);
    }

    [Fact]
    public void What_is_too_late_is_let_go_and_old_jobs_go_with_their_schedule()
    {
        Schedule("0 * * * *", Field("spec.startingDeadlineSeconds", "60"));
        cluster.Pass(TimeSpan.FromMinutes(90));
        Look();
        Assert.Empty(Jobs);
        cluster.Pass(TimeSpan.FromMinutes(60) - TimeSpan.FromMinutes(cluster.Now.Wall.UnixMilliseconds / 60_000 % 60));
        Look();
        Assert.Single(Jobs);
        cluster.Do(new Core.Requests.DeleteObject(Nightly, null));
        Look();
        Assert.Empty(Jobs);
    }

    [Fact]
    public void A_tick_within_a_minute_is_not_repeated_when_its_job_is_gone()
    {
        Schedule("@every 61m7s");
        cluster.Pass(TimeSpan.FromMinutes(62));
        Look();
        var job = Assert.Single(Jobs);
        Assert.Contains("cronjob-scheduled-timestamp", System.Text.Encoding.UTF8.GetString(job.Json("metadata.annotations").Span));
        cluster.Do(new Core.Requests.DeleteObject(job.Name, null));
        Look();
        Assert.Empty(Jobs);
    }

    [Fact]
    public void A_quota_on_jobs_holds_a_tick_back_until_it_is_lifted()
    {
        var quota = new ObjectName(ResourceQuotaKind.Kind, "default", "q");
        cluster.Create(quota, Field("spec.hard", """{"count/jobs.batch":0}"""));
        Schedule("0 * * * *");
        Look();
        Assert.Empty(Jobs);
        cluster.Do(new Core.Requests.DeleteObject(quota, null));
        Look();
        Assert.Single(Jobs);
    }
}
