using Gossip.Core.Primitives;
using Gossip.Core.Workloads;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Scenarios;

/// <summary>How the hosts of a cluster are configured to find each other.</summary>
internal enum SeedSetup
{
    /// <summary>The first host has no seeds, and is the seed of the others.</summary>
    FirstHasNone,

    /// <summary>The first host is the seed of every host, including itself.</summary>
    OneForAll,

    /// <summary>Every host has all hosts as seeds, and <c>ExpectedHosts</c> is set.</summary>
    Expected,
}

/// <summary>Starts nodes as host apps do: at about the same time, with the same workload in their code.</summary>
internal sealed class HostApps(World world, RandomStream random, int replicas)
{
    public const string Workload = "mailer";

    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(25);

    /// <summary>Processes that are launched together need different times until they listen.</summary>
    static readonly TimeSpan MaxStartDelay = TimeSpan.FromSeconds(3);

    /// <summary>Long enough for the first host to run every replica before the others come.</summary>
    static readonly TimeSpan MaxHeadStart = TimeSpan.FromSeconds(8);

    static readonly TimeSpan WarmUpTime = TimeSpan.FromSeconds(8), MaxStall = TimeSpan.FromSeconds(1.6);

    public void Start(SimNode[] hosts, SeedSetup setup)
    {
        var spread = random.Between(TimeSpan.Zero, MaxStartDelay);
        var headStart = random.Chance(0.4) ? random.Between(TimeSpan.Zero, MaxHeadStart) : TimeSpan.Zero;
        foreach (var host in hosts)
        {
            host.Config = setup switch
            {
                SeedSetup.Expected => host.Config with { Seeds = [.. hosts.Select(seed => seed.Address)], ExpectedHosts = hosts.Length },
                SeedSetup.FirstHasNone when host == hosts[0] => host.Config with { Seeds = [] },
                _ => host.Config with { Seeds = [hosts[0].Address] },
            };
            world.After((host == hosts[0] ? TimeSpan.Zero : headStart) + random.Between(TimeSpan.Zero, spread), () => Start(host));
        }
    }

    public void Start(SimNode host)
    {
        host.Start();
        if (random.Chance(0.7)) WarmUp(host);
        Declare(host, new DeclarationGate(!host.Config.Seeds.IsEmpty, host.Now.Monotonic));
    }

    /// <summary>A new process on a busy machine stalls while its code is compiled, and its first writes are slow.</summary>
    void WarmUp(SimNode host)
    {
        var usual = host.SyncDelay;
        host.SyncDelay = random.Between(usual, MaxStall);
        world.After(WarmUpTime, () => host.SyncDelay = usual);
        for (var at = random.Between(TimeSpan.Zero, 2 * MaxStall); at < WarmUpTime; at += random.Between(TimeSpan.Zero, 2 * MaxStall))
        {
            world.After(at, host.Pause);
            world.After(at += random.Between(TimeSpan.Zero, MaxStall), host.Resume);
        }
    }

    /// <summary>The live host with the lowest id creates the Deployment if its tables have none.</summary>
    void Declare(SimNode host, DeclarationGate gate)
    {
        var machine = host.Machine!;
        if (machine.Slots.Objects.Find(Manifests.NameOf(Workload)) is not null) return;
        if (!host.IsPaused && machine.HasSynced && gate.IsOpen(machine.Members.Live, host.Now.Monotonic)
            && machine.Members.Live[0].Id == host.Id)
            host.Ask(Manifests.Deployment(Workload, replicas, 1, shape: PodShape.Copies), _ => PollAgain());
        else PollAgain();

        void PollAgain() => world.After(PollInterval, () => Declare(host, gate));
    }
}
