using Gossip.Core.View;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public sealed class RevisionHistoryTests
{
    const string Deployment = "Deployment/d";

    [SystemTest]
    [Theory, InlineData("Deployment/d"), InlineData("StatefulSet/d"), InlineData("DaemonSet/d")]
    public void The_limit_applies_when_it_is_lowered_and_when_a_rollout_completes(string name)
    {
        var cluster = Sides.Connected(3);
        void RollOut(int version) =>
            cluster.Apply(name, Workloads.Spec("\"minReadySeconds\":0", $"\"command\":[\"v{version}\"]")).For(15.Seconds());
        string Kept() => string.Join(' ', cluster.ObjectOn(1, name)!.Revisions.Select(revision => revision.Number));
        for (var version = 1; version <= 3; version++) RollOut(version);
        var pods = cluster.Launches().Select(launch => launch.Pod).ToArray();

        cluster.Apply(name, """{"revisionHistoryLimit":1}""").For(2.Seconds());
        Assert.Equal("2 3", Kept());
        cluster.Apply(name, """{"revisionHistoryLimit":0}""").For(2.Seconds());
        Assert.Equal("3", Kept());
        Assert.Equal(pods, cluster.Launches().Select(launch => launch.Pod));
        RollOut(4);
        Assert.Equal("4", Kept());
        cluster.FailStarts(..);
        RollOut(5);
        Assert.Equal("4 5", Kept());
    }

    [Fact]
    public void A_revision_keeps_the_time_at_which_it_was_first_rolled_out()
    {
        var cluster = Sides.Connected(3);
        foreach (var version in (int[])[1, 2, 3, 2]) cluster.Apply(Deployment, Version(version)).For(10.Seconds());
        var workload = ViewBuilder.View(cluster.ObjectOn(1, Deployment)!);
        var delays = workload.Revisions.Select(one => Math.Max(0, one.CreatedAt.UnixMilliseconds - workload.CreatedAt.UnixMilliseconds));
        Assert.Equal([0, 2, 1], delays.Select(delay => Math.Round(delay / 10_000.0)));
    }

    [Fact]
    public void A_rollback_survives_the_pruning_of_its_revision_on_another_node()
    {
        var cluster = Sides.Connected(3).Apply(Deployment, Version(1)).For(10.Seconds()).Apply(Deployment, Version(2)).For(10.Seconds());
        var first = cluster.ObjectOn(0, Deployment)!.Revisions[0].Template.Hash;
        cluster.Partition(2..).For(20.Seconds()).ApplyOn(2, Deployment, Version(1)).For(5.Seconds());
        cluster.ApplyOn(0, Deployment, """{"revisionHistoryLimit":0}""").For(5.Seconds()).Heal().For(60.Seconds());
        var present = cluster.ObjectOn(0, Deployment)!.Revisions[^1];
        Assert.Equal((3u, first), (present.Number, present.Template.Hash));
        Assert.Equal(first, Assert.Single(cluster.Launches()).Pod.Pod.Template);

        cluster.Apply(Deployment, Version(3)).For(15.Seconds());
        Assert.Equal(4u, Assert.Single(cluster.ObjectOn(1, Deployment)!.Revisions).Number);
    }

    static string Version(int number) => Workloads.Spec("\"replicas\":1", $"\"command\":[\"v{number}\"]");
}
