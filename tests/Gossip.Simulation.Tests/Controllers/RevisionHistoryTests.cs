using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

public sealed class RevisionHistoryTests
{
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
}
