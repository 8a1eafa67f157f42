using Gossip.Bench.Baseline;
using Gossip.Bench.Membership;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>Small samples of <c>bench lifeguard</c>: faults that make plain SWIM declare healthy members dead.</summary>
public class FalseDeathTests
{
    [Theory]
    [InlineData(nameof(Anomaly.Blocked), 12, 0.016)]
    [InlineData(nameof(Anomaly.Deaf), 15, 10)]
    [InlineData(nameof(Anomaly.IngressLoss), 40, 0)]
    [InlineData(nameof(Anomaly.EgressLoss), 40, 0)]
    [SystemTest]
    public void No_healthy_member_is_declared_dead(string kind, double seconds, double between)
    {
        Outcome Of(BaselineOptions? baseline) => new Anomalies(baseline, Nodes: 20, Faulty: 4, Enum.Parse<Anomaly>(kind), Seed: 1)
            .Repeat(TimeSpan.FromSeconds(seconds), TimeSpan.FromSeconds(between), 40.Seconds());
        Assert.NotEqual(0, Of(BaselineOptions.PlainSwim).FalsePositives);
        Assert.Equal(0, Of(null).FalsePositives);
    }

    [Fact]
    public void Blocked_members_are_detected_no_later_than_by_plain_SWIM()
    {
        static double Mean(BaselineOptions? baseline) =>
            new Anomalies(baseline, Nodes: 20, Faulty: 4, Anomaly.Blocked, Seed: 1).Detect(60.Seconds()).Average(time => time.All);
        Assert.InRange(Mean(null), 4, Mean(BaselineOptions.PlainSwim));
    }
}
