using System.CommandLine;
using BenchmarkDotNet.Running;
using Gossip.Bench.Api;
using Gossip.Bench.Churn;
using Gossip.Bench.Convergence;
using Gossip.Bench.Cron;
using Gossip.Bench.Dashboard;
using Gossip.Bench.Disk;
using Gossip.Bench.Door;
using Gossip.Bench.Idle;
using Gossip.Bench.Images;
using Gossip.Bench.Lease;
using Gossip.Bench.Membership;
using Gossip.Bench.Metrics;
using Gossip.Bench.Network;
using Gossip.Bench.Openb;
using Gossip.Bench.Placement;
using Gossip.Bench.PodStart;
using Gossip.Bench.ProcessPods;
using Gossip.Bench.Rollouts;
using Gossip.Bench.Scale;
using Gossip.Bench.Size;
using Gossip.Bench.Transports;

var verbs = new RootCommand("What Gossip costs, verb by verb. Without a verb: BenchmarkDotNet's own options, such as --filter '*'.")
{
    ConvergenceCommand.Create(), RepairBench.Create(),
    IdleBench.Create(), ProcessPodsBench.Create(), PodStartBench.Create(), OpenbBench.Create(), PlacementBench.Create(),
    ScaleBench.Create(), Chatter.Create(), RolloutBench.Create(), CronBench.Create(), SizeBench.Create(),
    DiskBench.Create(), ChurnBench.Create(), DoorBench.Create(), LeaseBench.Create(), ApiBench.Create(), NetworkBench.Create(),
    LifeguardBench.Create(), JoinBench.Create(), TransportBench.Create(), ImagesBench.Create(), ScrapeBench.Create(),
    StreamBench.Create(), BrowserBench.Create(),
};
if (args is ["-h" or "--help"] || args is [var verb, ..] && verbs.Subcommands.Any(known => known.Name == verb))
    return await verbs.Parse(args).InvokeAsync();
BenchmarkSwitcher.FromAssembly(typeof(IdleBench).Assembly).Run(args);
return 0;
