using System.CommandLine;
using Gossip.Bench.Baseline;

namespace Gossip.Bench.Membership;

/// <summary>Nodes start a millisecond apart and join through one seed: virtual time until each knows all, against memberlist.</summary>
static class JoinBench
{
    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100), Limit = TimeSpan.FromMinutes(15);

    public static Command Create()
    {
        var nodes = Options.Between("--nodes", "Cluster size", 2000, 2, 5000);
        var seed = new Option<ulong>("--seed") { Description = "Seed of the simulation", DefaultValueFactory = _ => 1 };
        var command = new Command("join", "Virtual time until nodes that join through one seed agree, against memberlist") { nodes, seed };
        command.SetAction(parsed =>
        {
            Console.WriteLine($"{parsed.GetValue(nodes)} nodes. Traffic is what a node sent until all agreed.");
            Console.WriteLine($"{"",-12}{"half agree, s",16}{"all agree, s",16}{"messages",12}{"kB",10}{"kB, seed",12}{"deaths",8}");
            Run("Gossip", null, parsed.GetValue(nodes), parsed.GetValue(seed));
            Run("memberlist", BaselineOptions.Memberlist, parsed.GetValue(nodes), parsed.GetValue(seed));
        });
        return command;
    }

    static void Run(string name, BaselineOptions? baseline, int nodes, ulong seed)
    {
        var run = MemberRun.Start(baseline, nodes, seed, joins: true);
        var (deaths, agreeing, half) = (0, 0, double.PositiveInfinity);
        run.Died = (_, _) => deaths++;
        while (agreeing < nodes && run.Elapsed < Limit)
        {
            run.RunFor(Step);
            agreeing = Enumerable.Range(0, nodes).Count(node => run.LiveAt(node) == nodes);
            if (2 * agreeing >= nodes) half = Math.Min(half, run.Elapsed.TotalSeconds);
            if (!Console.IsErrorRedirected) Console.Error.Write($"{run.Elapsed.TotalSeconds:0.0} s: {agreeing} agree   \r");
        }
        var all = agreeing == nodes ? run.Elapsed.TotalSeconds : double.PositiveInfinity;
        Console.WriteLine($"{name,-12}{half,16:0.0}{all,16:0.0}{run.Network.SentByAll.Messages / nodes,12}{run.Bytes / nodes / 1000,10}"
            + $"{run.Network.Sent[0].Payload / 1000,12}{deaths,8}");
    }
}
