using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Checkers;
using Gossip.Simulation.Faults;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Network;
using Gossip.Simulation.Scenarios;

namespace Gossip.Simulation.Registers;

/// <summary>
/// One seed's run of clients that elect a leader, and of others who read and write registers, while networks split, processes die and disks
/// are lost. Either the voters' list keeps itself and changes meanwhile, or three voters are named by hand and may lose their disks: a list
/// that changes while somebody has forgotten what it said is two faults at once.
/// </summary>
/// <remarks>
/// Laws: C1 each register is linearizable; C2 a version is of one value; C3 two electors never lead at once; C4 after the heal every node
/// shows what the registers hold, and deleted ones are forgotten.
/// </remarks>
internal sealed class RegisterScenario : IScenario
{
    public const int Nodes = 5;
    const int Registers = 3, ClientsEach = 3;

    static readonly TimeSpan Begin = TimeSpan.FromSeconds(5), Unsafe = TimeSpan.FromSeconds(90), SettlesWithin = TimeSpan.FromMinutes(3);

    readonly RandomStream random;
    readonly Fleet fleet;
    readonly bool keepsVoters;
    readonly Elector[] electors;
    readonly Dictionary<ObjectName, List<Call>> histories = [];
    TimeSpan diskLostAt = TimeSpan.MinValue;

    public RegisterScenario(ulong seed, string? replay = null)
    {
        keepsVoters = seed % 2 == 0;
        var faults = new WorldFaults(0.001, TimeSpan.Zero) { Seeds = 1, KeepsVoters = keepsVoters };
        World = new World(Nodes, seed, NodeTimings.Lan, index => Manifests.Node(index, 4), () => replay ?? Replay(seed), faults);
        World.Check([.. CheckerSet.For(World), new HealthChecker(World)]);
        random = World.RandomStream.For("scenario");
        fleet = new Fleet(World, null);
        electors = [.. Enumerable.Range(0, 4).Select(index => new Elector(World, $"e{index}", World.RandomStream.For($"e{index}"))
        {
            Changed = CheckLeaders,
        })];
    }

    public World World { get; }

    public TimeSpan? ConvergedAfter { get; private set; }

    public static string Replay(ulong seed) => string.Create(CultureInfo.InvariantCulture, $"gossip sim --registers --seed {seed}");

    public void Run()
    {
        foreach (var node in World.Nodes) World.After(TimeSpan.FromMilliseconds(100 * node.Index), node.Start);
        if (!keepsVoters)
            World.After(TimeSpan.FromSeconds(3), () => World.Nodes[0].Ask(new ChangeVoters(["n00", "n01", "n02"], []), _ => { }));
        World.After(Begin, StartClients);
        ClockFaults.Begin(World);
        PlanFaults();
        World.RunFor(Begin + Unsafe);
        World.Network.Heal();
        foreach (var node in World.Nodes)
        {
            node.Resume();
            node.Start();
        }
        World.IsHealed = true;
        var healed = World.Elapsed;
        World.RunFor(TimeSpan.FromSeconds(10)); // calls that are open end
        foreach (var (register, calls) in histories)
            if (History.Check(calls) is { } order) World.Violate("C1", null, $"no order explains what was done to {register}:\n{order}");
        if (!World.RunUntil(() => WhyNot() is null, SettlesWithin, TimeSpan.FromSeconds(1)) && World.Violations.Count == 0)
            World.Violate("C4", null, $"{SettlesWithin.TotalMinutes:0} minutes after the heal {WhyNot()}");
        else ConvergedAfter = World.Elapsed - healed;
        if (electors.Any(elector => elector.Leads)) World.Sometimes.Count("somebody leads after the heal");
        World.Health.ExpectNoFalseReport();
        if (!LastingLinkFaults.TryBegin(World)) return;
        var written = 0;
        foreach (var node in World.Nodes)
            node.Ask(
                new CreateObject(new ObjectName(LeaseKind.Kind, "default", node.Config.Card.Name), "coordination.k8s.io/v1", []),
                reply => written += reply is ObjectStored ? 1 : 0);
        LastingLinkFaults.Expect(World, () => written < Nodes ? $"only {written} nodes could write a register" : WhyNot());
    }

    void StartClients()
    {
        foreach (var elector in electors) elector.Start();
        for (var register = 0; register < Registers; register++)
        {
            var name = new ObjectName(LeaseKind.Kind, "default", $"register-{register}");
            var (calls, versions) = (histories[name] = [], new SortedDictionary<ulong, string>());
            for (var client = 0; client < ClientsEach; client++)
                new RegisterClient(World, name, calls, versions, World.RandomStream.For($"{name}.{client}")).Start();
        }
    }

    void PlanFaults()
    {
        World.Network.Faults = new LinkFaults(
            random.Unit() * 0.1, random.Unit() * 0.05, TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(1 + random.Below(20)),
            random.Unit() * 0.02, TimeSpan.FromMilliseconds(800));
        foreach (var node in World.Nodes)
            node.SyncDelay = random.Between(TimeSpan.FromMicroseconds(100), TimeSpan.FromMilliseconds(random.Chance(0.5) ? 200 : 5));
        FaultKind[] kinds =
        [
            .. new NetworkFaults(World, fleet).Kinds,
            new("a process is killed", 3, own => Down(fleet.Anyone(own), own, hasPower: true)),
            fleet.ShortenedShutdown,
            new("a machine loses power", 3, own => Down(fleet.Anyone(own), own, hasPower: false)),
            .. new BootFaults(World, World.Nodes, _ => MayLoseData()).Kinds,
            new("a process is given no time", 3, own =>
            {
                var node = fleet.Anyone(own);
                node.Pause();
                World.After(own.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(20)), node.Resume);
            }),
        ];
        for (var i = 6 + random.Below(10); i > 0; i--)
        {
            var (kind, own) = (kinds[random.Below(kinds.Length)], random.For(i.ToString(CultureInfo.InvariantCulture)));
            World.After(random.Between(Begin, Begin + Unsafe), () =>
            {
                World.Sometimes.Count(kind.Name);
                if (!World.IsHealed) kind.Happens(own);
            });
        }
    }

    void Down(SimNode node, RandomStream own, bool hasPower)
    {
        if (hasPower) node.Kill();
        else node.LosePower();
        if (!keepsVoters && !hasPower && own.Chance(0.5) && MayLoseData()) node.LoseDisk();
        fleet.StartAfter(node, own.Between(TimeSpan.FromMilliseconds(100), TimeSpan.FromSeconds(15)));
    }

    /// <summary>One disk a minute: by then the node has what the others know.</summary>
    bool MayLoseData()
    {
        if (World.Elapsed <= diskLostAt + TimeSpan.FromMinutes(1)) return false;
        diskLostAt = World.Elapsed;
        return true;
    }

    void CheckLeaders()
    {
        var leaders = electors.Where(elector => elector.Leads).ToArray();
        if (leaders.Length > 1) World.Violate("C3", null, $"{leaders[0].Name} and {leaders[1].Name} lead at once");
        else if (leaders.Length == 1) World.Sometimes.Count($"{leaders[0].Name} leads");
    }

    string? WhyNot()
    {
        if (World.Nodes[0].Machine!.Voters.List is not { } list) return "nobody is a voter";
        if (!electors.Any(elector => elector.Leads)) return "nobody leads";
        var voters = World.Nodes.Where(node => list.Has(node.Id)).ToArray();
        foreach (var name in histories.Keys)
        {
            var states = voters.Select(node => node.Machine!.Registers.Find(name)).ToArray();
            if (states.Any(state => state.State.IsEmpty && state.Accepted != default)) return $"{name} is deleted and not forgotten";
            var versions = states.Select(state => state.State.IsEmpty ? 0 : state.State.Version).ToArray();
            // A write that too few took, and nobody asked about since, is decided by whoever asks next: either is right.
            var decided = versions.Where(version => versions.Count(other => other == version) >= list.Majority).ToArray();
            foreach (var node in World.Nodes)
            {
                var shown = Shown(node, name)?.Count ?? 0;
                if (!(decided.Length > 0 ? decided : versions).Contains(shown))
                    return $"{node.Config.Card.Name} shows version {shown} of {name}, and voters have {string.Join(", ", versions)}";
            }
        }
        return null;
    }

    static ObjectView? Shown(SimNode node, ObjectName name) =>
        node.Machine!.View(node.Now).Objects.FirstOrDefault(held => held.Name == name && !held.NameConflict);
}
