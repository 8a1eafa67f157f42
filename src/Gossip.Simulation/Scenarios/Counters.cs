using System.Globalization;
using System.Text;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Scenarios;

/// <summary>
/// Clients that increment one counter: each reads through any node and writes through any other, on condition of the version it read.
/// UPDATES: of two writes that were acknowledged without a warning, the later one saw the earlier one.
/// </summary>
internal sealed class Counters(World world, RandomStream random)
{
    public const string Rule = "UPDATES";

    public static readonly ObjectName Name = new("ConfigMap", "default", "counter");

    const string Path = "data.n";

    readonly Dictionary<int, SimNode> written = [];

    /// <summary>Includes the create, which writes 0.</summary>
    public int Acknowledged { get; private set; }

    public int Conflicts { get; private set; }

    /// <summary>Writes that were acknowledged with a warning.</summary>
    public int Warnings { get; private set; }

    /// <summary>The clients all begin now, so each may try to create the counter.</summary>
    public void Begin(int clients, TimeSpan length)
    {
        var until = world.Elapsed + length;
        for (var i = 0; i < clients; i++) Increment(until);
    }

    public static int? ValueOn(SimNode node) => Read(node) is { } counter ? ValueOf(counter) : null;

    void Increment(TimeSpan until)
    {
        if (world.Elapsed >= until) return;
        var isDone = false;
        void Next()
        {
            if (isDone) return;
            isDone = true;
            world.After(random.Between(TimeSpan.Zero, TimeSpan.FromMilliseconds(20)), () => Increment(until));
        }
        world.After(TimeSpan.FromSeconds(5), Next); // a node that crashes never responds
        Get(Next, (_, read) => Get(Next, (node, current) =>
        {
            if (read?.SharedVersion == current?.SharedVersion) Write(node, current, Next);
            else
            {
                Conflicts++;
                Next();
            }
        }));
    }

    /// <summary>As the API server reads an object, also before it checks a precondition.</summary>
    void Get(Action otherwise, Action<SimNode, ObjectView?> then)
    {
        var node = world.Nodes[random.Below(world.Nodes.Length)];
        if (!node.IsUp || node.IsPaused) otherwise();
        else
            node.Ask(new RefreshObject(Name), _ => world.After(TimeSpan.Zero, () =>
            {
                if (node.IsUp && !node.IsPaused) then(node, Read(node));
            }));
    }

    void Write(SimNode node, ObjectView? current, Action then)
    {
        var value = current is null ? 0 : ValueOf(current) + 1;
        var field = new ObjectField(Path, Encoding.UTF8.GetBytes(value.ToString(CultureInfo.InvariantCulture)));
        Request write = current is null ? new CreateObject(Name, "v1", [field]) : new ReplaceObject(Name, current.Version, [field]);
        node.Ask(write, reply =>
        {
            if (reply is ObjectStored stored) OnAcknowledged(node, value, stored.Warning);
            else Conflicts++;
            then();
        });
    }

    void OnAcknowledged(SimNode node, int value, string warning)
    {
        Acknowledged++;
        if (warning.Length > 0)
        {
            Warnings++;
            return;
        }
        world.Sometimes.Count("a conditional write is acknowledged");
        if (!written.TryAdd(value, node))
            world.Violate(Rule, node, $"{Name} was set to {value} here and through {written[value].Config.Card.Name}, with no warning");
    }

    static ObjectView? Read(SimNode node) => node.Machine!.Slots.Objects.Find(Name) is { } stored ? ViewBuilder.View(stored) : null;

    static int ValueOf(ObjectView counter) => int.Parse(counter[Path]!.Value.Span, CultureInfo.InvariantCulture);
}
