using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Simulation.Machines;
using Gossip.Simulation.Tests.Identity;
using Gossip.Simulation.Time;

namespace Gossip.Simulation.Tests;

/// <summary>
/// One cut at a random moment and place, under clients that never pause, so that it also catches writes in progress. The run knows which
/// side leads from the cut itself, and not from what the nodes believe.
/// </summary>
sealed class RandomCut
{
    const int Objects = 4;
    const string Data = "data.v";

    readonly Site site;
    readonly RandomStream random;
    readonly int nodes;
    readonly SimNode[] leading, others;
    readonly Dictionary<ObjectName, string> expected = [];
    readonly HashSet<(ObjectName, int)> increments = [];
    readonly HashSet<ObjectName> incrementedInCut = [];
    bool isCut, isOver;
    int serial;

    public RandomCut(int nodes, ulong seed)
    {
        this.nodes = nodes;
        random = new RandomStream(seed);
        site = new Site(nodes, isOneCluster: false, seed).Start(.., seconds: 30);
        var at = 1 + random.Below(nodes - 1);
        var left = World.Nodes[..at];
        var right = World.Nodes[at..];
        var voters = site.Voters(0).Names;
        var leftHasVoters = 2 * left.Count(node => voters.Contains(node.Config.Card.Name)) > voters.Length;
        var leftLeads = 2 * at > nodes || (2 * at == nodes && leftHasVoters);
        leading = leftLeads ? left : right;
        others = leftLeads ? right : left;
    }

    World World => site.World;

    /// <summary>MAJORITY and UPDATES of protocols/writes-through-several-nodes.md.</summary>
    public void Run()
    {
        foreach (var name in Names("counter", "contested", "labelled", "alone", "deleted")) site.Ask(0, Create(name, "0"));
        site.Run(1);
        foreach (var name in Names("counter"))
            foreach (var node in (SimNode[])[Any(leading), Any(leading), Any(others)]) Increment(node, name);
        foreach (var name in Names("contested", "labelled")) KeepWriting(Any(others), name);
        World.RunFor(random.Between(50.Milliseconds(), 100.Milliseconds()));

        World.Cut(..(leading[0].Index == 0 ? leading.Length : others.Length));
        isCut = true;
        var length = random.Between(8.Seconds(), 25.Seconds());
        void Sometime(Action write) => World.After(random.Between(10.Milliseconds(), random.Chance(0.5) ? 2.Seconds() : length), write);
        foreach (var name in Names("contested", "labelled", "deleted")) Sometime(() => Expect(Any(leading), name, Edit));
        foreach (var name in Names("alone")) Sometime(() => Expect(Any(others), name, Edit));
        foreach (var name in Names("deleted")) Sometime(() => Any(others).Ask(new DeleteObject(name, null), _ => { }));
        foreach (var name in Names("new"))
        {
            Sometime(() => Expect(Any(leading), name, Create));
            Sometime(() => Any(others).Ask(Create(name, "minority"), _ => { }));
        }
        World.RunFor(length + 6.Seconds());
        isOver = true;
        site.Run(5).Heal();

        Assert.True(World.RunUntil(AllAgree, 2.Minutes(), 500.Milliseconds()), "the nodes do not converge");
        Assert.Equal(Names("contested", "labelled", "deleted", "alone", "new").Order(), expected.Keys.Order());
        Assert.All(expected, one => Assert.Equal((one.Key, one.Value), (one.Key, ValueOf(Stored(World.Nodes[0], one.Key)))));
        Assert.Equal(Objects, incrementedInCut.Count);
    }

    static IEnumerable<ObjectName> Names(params string[] prefixes) =>
        from prefix in prefixes
        from number in Enumerable.Range(0, Objects)
        select new ObjectName("ConfigMap", "default", $"{prefix}-{number}");

    static bool UsesLabel(ObjectName name) => name.Name.StartsWith("labelled", StringComparison.Ordinal);

    static ObjectField Field(ObjectName name, string value) => UsesLabel(name)
        ? new(Fields.Labels, Encoding.UTF8.GetBytes($$"""{"v":"{{value}}"}"""))
        : new(Data, Encoding.UTF8.GetBytes($"\"{value}\""));

    static string? ValueOf(CatalogObject? stored) =>
        stored is null ? null : Encoding.UTF8.GetString(stored.Json(UsesLabel(stored.Name) ? Fields.Labels : Data).Span).Split('"')[^2];

    static CatalogObject? Stored(SimNode node, ObjectName name) => node.Machine!.Slots.Objects.Find(name);

    static Request Create(ObjectName name, string value) => new CreateObject(name, "v1", [Field(name, value)]);

    static Request Edit(ObjectName name, string value) => new ReplaceObject(name, 0, [Field(name, value)]);

    SimNode Any(SimNode[] side) => side[random.Below(side.Length)];

    bool AllAgree() => World.Nodes.All(node => node.Machine!.Members.Live.Length == nodes
        && node.Machine.Tables.Table.RootHash == World.Nodes[0].Machine!.Tables.Table.RootHash);

    void Expect(SimNode node, ObjectName name, Func<ObjectName, string, Request> write)
    {
        var value = $"once{++serial}";
        node.Ask(write(name, value), reply =>
        {
            if (reply is ObjectStored) expected.Add(name, value);
        });
    }

    /// <summary>Clients slow down in the cut only to keep the run short.</summary>
    void Again(Action write)
    {
        if (!isOver) World.After(isCut ? random.Between(500.Milliseconds(), 2.Seconds()) : TimeSpan.Zero, write);
    }

    void KeepWriting(SimNode node, ObjectName name) => node.Ask(Edit(name, $"often{++serial}"), _ => Again(() => KeepWriting(node, name)));

    void Increment(SimNode node, ObjectName name)
    {
        var read = Stored(node, name)!;
        var next = int.Parse(ValueOf(read)!) + 1;
        var beganInCut = isCut;
        node.Ask(new ReplaceObject(name, read.Version, [Field(name, $"{next}")]) { HasPrecondition = true }, reply =>
        {
            if (reply is ObjectStored)
            {
                Assert.True(increments.Add((name, next)), $"two writes set {name} to {next}");
                if (beganInCut) incrementedInCut.Add(name);
            }
            Again(() => Increment(node, name));
        });
    }
}
