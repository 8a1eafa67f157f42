using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;

namespace Gossip.Simulation.Registers;

/// <summary>
/// A client that wants to lead, as Kubernetes' leader election does it: it renews a Lease every two seconds, leads for ten after each
/// renewal, and takes one over that it has not seen change for fifteen.
/// </summary>
internal sealed class Elector(World world, string name, RandomStream random)
{
    const string Holder = "spec.holderIdentity", Renewed = "spec.renewTime";

    static readonly ObjectName lease = new(LeaseKind.Kind, "default", "leader");
    static readonly TimeSpan Duration = TimeSpan.FromSeconds(15), Deadline = TimeSpan.FromSeconds(10), Retry = TimeSpan.FromSeconds(2);

    ulong seen;
    TimeSpan seenAt, ledUntil;
    int tries;

    public string Name => name;
    public bool Leads => world.Elapsed < ledUntil;

    /// <summary>Somebody may have begun to lead.</summary>
    public required Action Changed { get; init; }

    /// <summary>The nodes that it may send a request to.</summary>
    public IReadOnlyList<Machines.SimNode> Hosts { get; init; } = world.Nodes;

    /// <summary>A write of it got a version that was not above one it had seen before: that version was no fencing token.</summary>
    public bool SawVersionFall { get; private set; }

    public void Start()
    {
        var node = Hosts[random.Below(Hosts.Count)];
        if (node.IsUp) node.Ask(new ReadObject(lease), reply => OnRead(node, reply));
        world.After(Retry * (0.8 + 0.4 * random.Unit()), Start);
    }

    void OnRead(Machines.SimNode node, Reply reply)
    {
        if (reply is Refused { Because: RefusedBecause.NotFound }) Write(node, 0);
        if (reply is not ObjectStored { Object: var held }) return;
        if (held.Version != seen) (seen, seenAt) = (held.Version, world.Elapsed);
        if (Text(held) == name || world.Elapsed >= seenAt + Duration) Write(node, held.Version);
    }

    void Write(Machines.SimNode node, ulong version)
    {
        if (!node.IsUp) return;
        var (since, before) = (world.Elapsed, seen);
        System.Collections.Immutable.ImmutableArray<ObjectField> fields =
        [
            new(Holder, Json(name)), new(Renewed, Json((++tries).ToString(CultureInfo.InvariantCulture))),
        ];
        Request write = version == 0
            ? new CreateObject(lease, "coordination.k8s.io/v1", fields)
            : new ReplaceObject(lease, version, fields);
        node.Ask(write, answer =>
        {
            if (answer is not ObjectStored stored) return;
            SawVersionFall |= stored.Object.Version <= (version == 0 ? before : version);
            (seen, seenAt) = (stored.Object.Version, world.Elapsed);
            if (since + Deadline > ledUntil) ledUntil = since + Deadline;
            Changed();
        });
    }

    static string Text(ObjectView held) => System.Text.Encoding.UTF8.GetString(held[Holder]!.Value.Span).Trim('"');

    static byte[] Json(string text) => System.Text.Encoding.UTF8.GetBytes($"\"{text}\"");
}
