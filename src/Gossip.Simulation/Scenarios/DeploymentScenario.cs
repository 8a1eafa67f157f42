using System.Globalization;
using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Faults;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Network;
using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Scenarios;

/// <summary>How a cluster of host apps is deployed.</summary>
/// <param name="StartsFirst">A new host starts before the old one stops. A single host has no other choice.</param>
/// <param name="Leaves">Hosts leave the cluster when they stop, as those without a data directory do.</param>
/// <param name="MaxPause">Between two steps of the deployment.</param>
internal sealed record DeploymentPlan(int Hosts, bool StartsFirst, bool Leaves, TimeSpan MaxPause)
{
    /// <summary>The hosts set <see cref="NodeConfig.ExpectedHosts"/>. Otherwise the first has no seeds.</summary>
    public bool ExpectsHosts { get; init; }

    /// <summary>Partitions, pauses and crashes may cost the majority. Only safety is then required.</summary>
    public bool HasFaults { get; init; }

    public static DeploymentPlan Draw(RandomStream random)
    {
        var hosts = ((int[])[1, 2, 3, 3, 5])[random.Below(5)];
        var pause = TimeSpan.FromSeconds(((int[])[0, 1, 5, 20])[random.Below(4)]);
        return new DeploymentPlan(hosts, hosts == 1 || random.Chance(0.5), random.Chance(0.6), pause)
        {
            ExpectsHosts = random.Chance(0.5),
            HasFaults = random.Chance(0.5),
        };
    }
}

/// <summary>
/// Hosts find each other through a DNS name that resolves late. One restarts without its disk. Then each is replaced by a host with a
/// new name and no data, three times over, while singletons run and clients elect a leader.
/// </summary>
/// <remarks>
/// Invariants beside those of <see cref="CheckerSet"/>: C3, two electors never lead at once; S3, without faults no singleton loses its
/// lease and the Lease's version never falls; S4, afterwards the voters are live hosts, singletons run, and an elector leads.
/// </remarks>
internal sealed class DeploymentScenario : IScenario
{
    public const int UsualHosts = 3;
    const int Rounds = 3, Singletons = 3;

    static readonly TimeSpan Step = TimeSpan.FromMilliseconds(100), SettlesWithin = TimeSpan.FromMinutes(2);

    readonly DeploymentPlan plan;
    readonly RandomStream random;
    readonly Elector[] electors;
    readonly List<SimNode> hosts = [];
    int started;

    /// <param name="given">Null to draw one from the seed.</param>
    public DeploymentScenario(ulong seed, DeploymentPlan? given = null, string? replay = null)
    {
        random = new RandomStream(StableHash.Mix(seed, 2));
        plan = given ?? DeploymentPlan.Draw(random);
        var faults = new WorldFaults(0.001, TimeSpan.Zero) { Seeds = 0, KeepsVoters = true };
        replay ??= given?.ToString() ?? string.Create(CultureInfo.InvariantCulture, $"gossip sim --deployments --seed {seed}");
        World = new World(plan.Hosts * (Rounds + 1), seed, NodeTimings.Lan, index => Manifests.Node(index, 8), () => replay, faults);
        World.Check([.. CheckerSet.For(World), new HealthChecker(World)]);
        electors = [.. Enumerable.Range(0, 3).Select(index => new Elector(World, $"e{index}", World.RandomStream.For($"e{index}"))
        {
            Hosts = hosts,
            Changed = CheckLeaders,
        })];
    }

    public World World { get; }

    public bool HasFaults => plan.HasFaults;

    public TimeSpan? ConvergedAfter { get; private set; }

    public void Run()
    {
        if (!Found()) return;
        if (plan.Hosts > 1 && random.Chance(0.5)) RestartWithoutDisk(hosts[random.Below(hosts.Count)]);
        if (plan is { Hosts: >= 3, HasFaults: true }) RollBackDisk();
        if (plan.HasFaults) StartFaults();
        if (plan.HasFaults) ClockFaults.Begin(World);
        var lostBefore = World.Sometimes[PodReasons.LeaseLost];
        for (var round = 0; round < Rounds; round++)
            foreach (var old in hosts.ToArray().OrderBy(_ => random.Next()).ToArray()) Replace(old);
        World.Network.Heal();
        World.IsHealed = true;
        if (!plan.HasFaults && World.Sometimes[PodReasons.LeaseLost] > lostBefore) World.Violate("S3", null, "a singleton lost its lease");
        if (plan.HasFaults)
        {
            World.RunFor(TimeSpan.FromSeconds(45)); // paused and crashed hosts are back, and have met
            if (hosts.Any(host => !HasMajority(host)))
            {
                World.Sometimes.Count("faults during a deployment cost the majority");
                return;
            }
        }
        var deployed = World.Elapsed;
        if (Settle("after the deployment")) ConvergedAfter = World.Elapsed - deployed;
        World.Health.ExpectNoFalseReport();
        if (LastingLinkFaults.TryBegin(World)) Settle("into a lasting link fault");
    }

    bool Found()
    {
        for (var i = 0; i < plan.Hosts; i++) Start(resolvesAfter: random.Between(TimeSpan.Zero, TimeSpan.FromSeconds(15)));
        World.RunUntil(() => hosts.All(host => host.Machine!.Voters.List is not null), SettlesWithin, Step);
        for (var i = 0; i < Singletons; i++)
            hosts[0].Ask(Manifests.Annotated($"only-{i}", 100, """ "gossip.dev/singleton":"true" """), _ => { });
        foreach (var elector in electors) elector.Start();
        return Settle("after the first start");
    }

    void Start(TimeSpan resolvesAfter)
    {
        var host = World.Nodes[started++];
        var hasSeeds = plan.ExpectsHosts || host.Index > 0;
        host.Config = host.Config with
        {
            HasUnresolvedSeeds = hasSeeds,
            ExpectedHosts = plan.ExpectsHosts && plan.Hosts > 1 ? plan.Hosts / 2 + 1 : 0,
        };
        hosts.Add(host);
        if (hasSeeds && resolvesAfter == TimeSpan.Zero) host.Config = host.Config with { Seeds = [.. Dns()], HasUnresolvedSeeds = false };
        host.Start();
        if (hasSeeds) World.After(resolvesAfter, () => Resolve(host));
    }

    IEnumerable<NodeAddress> Dns() => hosts.Select(host => host.Address);

    void Resolve(SimNode host)
    {
        if (!hosts.Contains(host)) return;
        if (host.IsUp && !host.IsPaused) World.Handle(host, NodeInput.SeedsReported(new SeedReport([.. Dns()], "")));
        World.After(host.Machine is { LiveMembers: > 1 } ? World.Timings.DeadRetry : World.Timings.JoinRetry, () => Resolve(host));
    }

    /// <summary>A host that crashes may be the only voter unless there are three.</summary>
    void RestartWithoutDisk(SimNode host)
    {
        World.Sometimes.Count("a host restarts without its disk");
        if (plan.Hosts >= 3 && random.Chance(0.5)) host.LosePower();
        else Stop(host);
        host.LoseDisk();
        World.RunFor(random.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30)));
        host.Start();
        World.RunFor(TimeSpan.FromSeconds(20));
        Settle("after a restart without a disk");
    }

    /// <summary>During the deployment, a host is often replaced before its disk can go back.</summary>
    void RollBackDisk()
    {
        new BootFaults(World, hosts, _ => true).RollBack.Happens(World.RandomStream.For("rollback"));
        World.RunFor(TimeSpan.FromSeconds(35));
        Settle("after a disk was rolled back");
    }

    void Replace(SimNode old)
    {
        World.Sometimes.Count("a host is replaced");
        if (plan.StartsFirst) StartAndPause();
        if (plan.HasFaults && random.Chance(0.15)) SimShutdown.CutShort(old, random);
        Stop(old);
        hosts.Remove(old);
        World.RunFor(random.Between(TimeSpan.Zero, plan.MaxPause));
        if (!plan.StartsFirst) StartAndPause();
    }

    void StartAndPause()
    {
        Start(resolvesAfter: TimeSpan.Zero);

        // With faults the deployment waits for readiness. A host that never met the others could not know that they existed.
        var newest = hosts[^1];
        World.RunUntil(
            () => plan.HasFaults ? newest.Machine?.Voters.List is not null : newest.Machine!.LiveMembers > 1,
            SettlesWithin, TimeSpan.FromMilliseconds(5));
        World.RunFor(random.Between(TimeSpan.Zero, plan.MaxPause));
    }

    void Stop(SimNode host)
    {
        SimShutdown.Begin(host, plan.Leaves);
        World.RunUntil(() => !host.IsUp, SettlesWithin, Step);
        host.LosePower();
    }

    void StartFaults()
    {
        World.Network.Faults = new LinkFaults(
            random.Unit() * 0.1, random.Unit() * 0.05, TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(1 + random.Below(20)),
            random.Unit() * 0.02, TimeSpan.FromMilliseconds(800));
        FaultKind[] kinds =
        [
            .. new NetworkFaults(World, new Fleet(World, null)).LinkKinds,
            new("a host is paused during a deployment", 1, own => Interrupt(own, host => host.Pause(), host => host.Resume())),
            new("a host crashes during a deployment", 1, own => Interrupt(own, host => host.Kill(), host => host.Start())),
            .. new BootFaults(World, hosts, _ => true).Kinds,
        ];
        var faults = World.RandomStream.For("faults");
        void Next() => World.After(faults.Between(TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(30)), () =>
        {
            if (World.IsHealed) return;
            var kind = kinds[faults.Below(kinds.Length)];
            World.Sometimes.Count(kind.Name);
            kind.Happens(faults);
            Next();
        });
        Next();
    }

    void Interrupt(RandomStream own, Action<SimNode> begin, Action<SimNode> end)
    {
        var host = hosts[own.Below(hosts.Count)];
        begin(host);
        World.After(own.Between(Step, TimeSpan.FromSeconds(20)), () =>
        {
            if (hosts.Contains(host)) end(host);
        });
    }

    void CheckLeaders()
    {
        if (electors.Where(elector => elector.Leads).ToArray() is [var one, var other, ..])
            World.Violate("C3", null, $"{one.Name} and {other.Name} lead at once");
        if (electors.FirstOrDefault(elector => elector.SawVersionFall) is { } witness)
            World.Violate("S3", null, $"{witness.Name} wrote a version of the Lease that was not above the last");
    }

    /// <summary>A voter whose disk was rolled back counts only when it has caught up.</summary>
    bool HasMajority(SimNode host) =>
        host.Machine?.Voters.List is { } list && (list.Ids.All(id => hosts.Exists(other => other.Id == id))
            || list.WhyNoMajority(id => hosts.Exists(other => other.Id == id && other.Machine?.Registers.IsRolledBack != true)) is null);

    bool Settle(string when)
    {
        if (!World.RunUntil(() => WhyNot() is null, SettlesWithin, 5 * Step) && World.Violations.Count == 0)
            World.Violate("S4", null, $"{SettlesWithin.TotalMinutes:0} minutes {when}: {WhyNot()}");
        return World.Violations.Count == 0;
    }

    string? WhyNot()
    {
        if (hosts[0].Machine?.Voters.List is not { } list) return "there are no voters";
        var voters = $"the voters are {string.Join(", ", list.Names)}";
        if (hosts.Any(host => host.Machine?.Voters.List?.Says(list) != true)) return $"not all hosts know that {voters}";
        var live = hosts.Count(host => list.Has(host.Id));
        if (live < VoterList.SizeFor(plan.Hosts)) return $"{voters}, of which {live} are alive";

        // A host that is only away may come back, and keeps its vote while no other host can take it.
        if (plan is { Leaves: true, HasFaults: false } && list.Names.Length != VoterList.SizeFor(plan.Hosts)) return voters;
        var running = hosts.Sum(host => host.Runtime.Pods.Values.Count(pod => pod.Runs && pod.Launch.Template.IsSingleton));
        if (running != Singletons) return $"{running} of {Singletons} singletons run; {voters}";
        return electors.Any(elector => elector.Leads) ? null : $"nobody leads; {voters}";
    }
}
