using Gossip.Simulation.Checkers;

namespace Gossip.Simulation.Scenarios;

/// <summary>Ends a run that has converged: replicas are added that fit nowhere, and then the logs must stop growing.</summary>
internal static class RestPhase
{
    /// <summary>More than retry on their own, so that some wait for the others.</summary>
    const int Replicas = 20, MilliCpu = 100_000_000;

    /// <summary>Too little to make a node look dead, but rounds differ in who responds, as they do on a busy machine.</summary>
    const double Loss = 0.02;

    /// <summary>Rebalancing, graces and the replacement of voters may go on for a while.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromMinutes(6);

    /// <summary>The long one outlasts the longest back-off, and every other period of a node. Most runs cannot afford it.</summary>
    static readonly TimeSpan Short = TimeSpan.FromSeconds(5), Long = TimeSpan.FromSeconds(80);

    public static void Run(World world, ulong seed)
    {
        var checker = new RestChecker(world);
        world.Add(checker);
        world.Network.Faults = world.Network.Faults with { Loss = Loss };
        var client = new ClusterClient(world, world.RandomStream.For("rest"));
        client.Ask(Manifests.Deployment("too-large", Replicas, MilliCpu), (_, _) => { }, 20);
        var quiet = seed % 16 == 0 ? Long : Short;
        if (!world.RunUntil(() => checker.IsQuietFor(quiet), Timeout, TimeSpan.FromMilliseconds(500)) && world.Violations.Count == 0)
            checker.Fail(Timeout);
    }
}
