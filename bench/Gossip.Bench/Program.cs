using System.CommandLine;
using BenchmarkDotNet.Running;
using Gossip.Bench.Api;
using Gossip.Bench.Convergence;
using Gossip.Bench.Disk;
using Gossip.Bench.Images;
using Gossip.Bench.Lease;
using Gossip.Bench.Membership;
using Gossip.Bench.Network;
using Gossip.Bench.Openb;
using Gossip.Bench.Overload;
using Gossip.Bench.Placement;

var verbs = new RootCommand("What Gossip costs, verb by verb. Without a verb: BenchmarkDotNet's own options, such as --filter '*'.")
{
    ConvergenceCommand.Create(), LifeguardBench.Create(), JoinBench.Create(), OpenbBench.Create(), PlacementBench.Create(),
    DiskBench.Create(), LeaseBench.Create(), ApiBench.Create(), NetworkBench.Create(), ImagesBench.Create(), OverloadBench.Create(),
};
if (args is ["-h" or "--help"] || args is [var verb, ..] && verbs.Subcommands.Any(known => known.Name == verb))
    return await verbs.Parse(args).InvokeAsync();
BenchmarkSwitcher.FromAssembly(typeof(ApiBench).Assembly).Run(args);
return 0;
