using Gossip.Core.Pods.Access;
using Gossip.Core.Primitives;
using Gossip.Node.Metrics;

namespace Gossip.Node.Tests.Metrics;

public sealed class UsageSeriesTests
{
    readonly UsageSeries series = new();

    [Theory]
    [InlineData(3)]
    [InlineData(15)]
    [InlineData(120)]
    public void It_keeps_an_hour_however_often_it_is_sampled(int seconds)
    {
        for (var at = 0; at <= 86_400; at += seconds) Add(at, cpu: at / 2.0);

        var points = series.PointsAt(TimeSpan.FromDays(1));

        Assert.InRange(points[0].Age.TotalMinutes, 59, 60);
        Assert.Equal(TimeSpan.Zero, points[^1].Age);
        Assert.All(points, point => Assert.Equal(500, point.Cpu.Value));
        Assert.Equal(points, UsagePoint.Read(UsagePoint.Write(points)));
    }

    [Fact]
    public void A_restart_gives_no_negative_use()
    {
        Add(0, cpu: 100);
        Add(15, cpu: 1);
        Add(30, cpu: 16);

        Assert.Equal(1000, Assert.Single(series.PointsAt(TimeSpan.FromSeconds(30))).Cpu.Value);
    }

    void Add(int at, double cpu) => series.Add(new MachineUsage(TimeSpan.FromSeconds(cpu), new Bytes(at), TimeSpan.FromSeconds(at)));
}
