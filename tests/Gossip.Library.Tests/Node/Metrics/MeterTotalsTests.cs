using System.Text;
using Gossip.Core.Ports;
using Gossip.Core.Turns;
using Gossip.Node.Metrics;

namespace Gossip.Node.Tests.Metrics;

public sealed class MeterTotalsTests
{
    [Fact]
    public async Task What_happened_before_the_first_scrape_is_counted_for_its_own_node_alone()
    {
        using NodeMeter meter = new("a"), other = new("b");
        foreach (var seconds in (double[])[0.25, 0.5, 100]) meter.Measured(NodeMeasure.Auction, TimeSpan.FromSeconds(seconds));
        meter.Ran("schedule", "say \"hi\"", failed: true);
        meter.DatagramIn(70);

        await ScrapeAsync(meter);
        var lines = await ScrapeAsync(meter);

        Assert.Contains("gossip_auction_duration_seconds_bucket{le=\"0.1\"} 0", lines);
        Assert.Contains("gossip_auction_duration_seconds_bucket{le=\"0.5\"} 2", lines);
        Assert.Contains("gossip_auction_duration_seconds_bucket{le=\"+Inf\"} 3", lines);
        Assert.Contains("gossip_auction_duration_seconds_sum 100.75", lines);
        Assert.Contains("gossip_run_failures_total{kind=\"schedule\",name=\"say \\\"hi\\\"\"} 1", lines);
        Assert.Contains("gossip_bytes_received_total 70", lines);
        Assert.Contains("gossip_auction_duration_seconds_count 0", await ScrapeAsync(other));
    }

    [Fact]
    public async Task A_health_problem_is_a_series_at_once_and_a_condition_if_it_lasts()
    {
        using var meter = new NodeMeter("a");
        List<NodeCondition> conditions = [];
        var sampler = new HealthSampler(meter, conditions.Add);
        List<HealthProblem> problems = [new("ShardsUnowned", "why"), new("DiskFull", "free some space")];

        sampler.Publish(problems);
        Assert.Contains("gossip_health_problems{type=\"DiskFull\"} 1", await ScrapeAsync(meter));
        Assert.Empty(conditions);

        sampler.Publish(problems);
        Assert.Equal(new NodeCondition("ShardsUnowned", "True", "ShardsUnowned", "why"), Assert.Single(conditions));

        sampler.Publish([]);
        Assert.Equal("", conditions.FindLast(condition => condition.Type == "ShardsUnowned")!.Message);
        Assert.DoesNotContain(await ScrapeAsync(meter), line => line.StartsWith("gossip_health_problems{", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Series_are_bounded_and_counting_a_known_one_allocates_nothing()
    {
        using var meter = new NodeMeter("a");
        for (var i = 0; i <= MeterTotals.MaxSeries; i++) meter.Ran("workload", $"w{i}", failed: false);
        meter.Ran("workload", "w1", failed: false);

        var before = GC.GetAllocatedBytesForCurrentThread();
        meter.Ran("workload", "w1", failed: false);
        Assert.Equal(before, GC.GetAllocatedBytesForCurrentThread());

        var lines = await ScrapeAsync(meter);
        Assert.Equal(MeterTotals.MaxSeries, lines.Count(line => line.StartsWith("gossip_runs_total", StringComparison.Ordinal)));
        Assert.Contains("gossip_runs_total{kind=\"workload\",name=\"w1\"} 3", lines);
    }

    static async Task<string[]> ScrapeAsync(NodeMeter meter)
    {
        using var output = new MemoryStream();
        var text = new MetricsText(output);
        meter.Totals.Write(text);
        await text.FlushAsync(default);
        return Encoding.UTF8.GetString(output.ToArray()).Split('\n');
    }
}
