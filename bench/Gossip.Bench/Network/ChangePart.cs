using System.Diagnostics;
using System.Globalization;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Rules;

namespace Gossip.Bench.Network;

/// <summary>One endpoint comes or goes among a hundred, and among ten thousand: from what the node knows to the kernel's rules.</summary>
static class ChangePart
{
    const int Each = 10, Changes = 31;
    const ushort Port = 8080;

    public static async Task RunAsync()
    {
        foreach (var services in (int[])[10, 1000])
        {
            static IEnumerable<Ipv4> Endpoints(int service) =>
                Enumerable.Range(0, Each).Select(i => ClusterRanges.Legacy.Pods[(service * Each) + i]);
            var known = new PretendView().Services(services, Port, Endpoints);
            var planner = new NetworkPlanner();
            var rules = await Rules.ReplaceAsync(planner.Plan(known.View));
            List<double> planning = [], comparing = [], writing = [], all = [];
            for (var i = 0; i < Changes; i++)
            {
                known.Lead(i / 2, Port, Endpoints(i / 2).Skip(1 - (i % 2)));
                var view = known.View;
                var clock = Stopwatch.StartNew();
                var plan = planner.Plan(view);
                planning.Add(clock.Elapsed.TotalMilliseconds);
                clock.Restart();
                var next = RuleSet.Of(plan, rules);
                var script = next.Since(rules);
                comparing.Add(clock.Elapsed.TotalMilliseconds);
                clock.Restart();
                await Rules.WriteAsync(script);
                writing.Add(clock.Elapsed.TotalMilliseconds);
                all.Add(planning[^1] + comparing[^1] + writing[^1]);
                rules = next;
            }
            var (least, whole) = (all.Min(), NetworkBench.Median(all));
            Console.WriteLine(string.Create(CultureInfo.InvariantCulture,
                $"{$"a change among {services * Each} endpoints",-34} plan {NetworkBench.Median(planning):F1} ms, "
                + $"rules {NetworkBench.Median(comparing):F1} ms, nft {NetworkBench.Median(writing):F1} ms: "
                + $"{whole:F0} ms (at best {least:F0})"));
        }
        await NetworkBench.RunAsync("nft", "delete", "table", "ip", "gossip");
    }
}
