using Gossip.Core.Primitives;
using Gossip.Formats.Applying;

namespace Gossip.Formats.Tests;

public sealed class FailureDetectorTests
{
    static readonly ObjectName App = new("Deployment", "shop", "app"), Database = new("Deployment", "shop", "db");
    static readonly Readiness Ready = new(ReadyState.Ready, ""), Held = new(ReadyState.Waiting, "");

    FailureDetector detector = new([App, Database]);

    static Readiness In(TroubleKind kind, int starts = 1) => Held with { Trouble = new(kind, "pod", "main", starts, GraceSeconds: 30) };

    bool Fails(int second, Readiness app, Readiness database) =>
        detector.Judge(new() { [App] = app, [Database] = database }, TimeSpan.FromSeconds(second))[App].State == ReadyState.Failed;

    [Fact]
    public void Two_crashes_are_no_failure_and_a_third_is_even_while_a_dependent_waits()
    {
        Assert.False(Fails(60, In(TroubleKind.Exited, 2), Held));
        Assert.True(Fails(61, In(TroubleKind.Crashing, 3), Held));
    }

    [Fact]
    public void Quick_restarts_get_ten_seconds()
    {
        Assert.False(Fails(9, In(TroubleKind.Crashing, 9), Ready));
        Assert.True(Fails(10, In(TroubleKind.Crashing, 10), Ready));
    }

    [Fact]
    public void Only_a_start_after_the_database_is_up_counts()
    {
        Assert.False(Fails(35, In(TroubleKind.Crashing, 4), In(TroubleKind.Starting)));
        Assert.False(Fails(69, In(TroubleKind.Crashing, 4), Ready));
        Assert.True(Fails(71, In(TroubleKind.Crashing, 5), Ready));
    }

    [Fact]
    public void Two_that_crash_do_not_excuse_each_other() =>
        Assert.True(Fails(30, In(TroubleKind.Crashing, 3), In(TroubleKind.Starting, 4)));

    [Fact]
    public void A_failing_probe_gets_its_grace_after_the_database_is_up()
    {
        Assert.False(Fails(0, In(TroubleKind.Unhealthy), In(TroubleKind.Starting)));
        Assert.False(Fails(40, In(TroubleKind.Unhealthy), In(TroubleKind.Starting)));
        Assert.False(Fails(69, In(TroubleKind.Unhealthy), Ready));
        Assert.True(Fails(70, In(TroubleKind.Unhealthy), Ready));
    }

    [Fact]
    public void Two_that_are_unhealthy_excuse_each_other_only_for_their_grace()
    {
        Assert.False(Fails(0, In(TroubleKind.Unhealthy), In(TroubleKind.Unhealthy)));
        Assert.False(Fails(29, In(TroubleKind.Unhealthy), In(TroubleKind.Unhealthy)));
        Assert.True(Fails(59, In(TroubleKind.Unhealthy), In(TroubleKind.Unhealthy)));
    }

    [Fact]
    public void A_readiness_probe_of_a_Kubernetes_manifest_may_fail_until_the_timeout()
    {
        detector = new([]);
        Assert.False(Fails(0, In(TroubleKind.Unhealthy), Ready));
        Assert.False(Fails(600, In(TroubleKind.Unhealthy), Ready));
    }
}
