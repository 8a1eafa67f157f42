using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables;
using Gossip.Core.Turns;
using Gossip.Core.View;

namespace Gossip.Simulation.Tests;

/// <summary>Writes and reads through a given node, because the sides of a partition disagree.</summary>
static class Sides
{
    /// <summary>An empty cluster whose nodes have all caught up.</summary>
    public static Cluster Connected(int nodes) => Cluster.Of(nodes).For(TimeSpan.FromSeconds(20));

    public static Cluster ForGrace(this Cluster cluster) => cluster.For(cluster.World.Timings.PartitionGrace);

    public static Catalog ObjectsOn(this Cluster cluster, int node) => cluster.World.Nodes[node].Machine!.Slots.Objects;

    public static CatalogObject? ObjectOn(this Cluster cluster, int node, string name) =>
        cluster.ObjectsOn(node).Find(Workloads.NameOf(name));

    /// <summary>Creates the object, or changes the fields of its spec that are given.</summary>
    public static Cluster ApplyOn(this Cluster cluster, int node, string name, string spec, params ObjectField[] more) =>
        cluster.ApplyOn(node, Workloads.NameOf(name), spec, more);

    public static Cluster ApplyOn(this Cluster cluster, int node, ObjectName name, string spec, params ObjectField[] more)
    {
        var given = JsonNode.Parse(spec)!.AsObject()
            .Select(field => new ObjectField($"spec.{field.Key}", Encoding.UTF8.GetBytes(field.Value!.ToJsonString()))).Concat(more);
        Request request = cluster.ObjectsOn(node).Find(name) is { } stored
            ? new ReplaceObject(name, 0, [.. given.UnionBy(ViewBuilder.View(stored).Fields, field => field.Path)])
            : new CreateObject(name, "v1", [.. given]);
        cluster.Send<ObjectStored>(node, request);
        return cluster;
    }

    /// <summary>An operator declares through one node that the others are lost for good.</summary>
    public static Cluster DeleteNodes(this Cluster cluster, int through, params int[] lost)
    {
        foreach (var node in lost)
            cluster.Send<Deleted>(through, new DeleteObject(NodeBook.NameOf(cluster.World.Nodes[node].Config.Card.Name), null));
        return cluster;
    }

    /// <summary>Deletes a workload as a node of 0.6.0 does, which needs no majority for it.</summary>
    public static Cluster DeleteUnchecked(this Cluster cluster, int node, string name)
    {
        var host = cluster.World.Nodes[node];
        var workload = cluster.ObjectOn(node, name)!;
        var staying = host.Machine!.Slots.Ownership.CellsAtDeletion(workload, orphans: false);
        ObjectEnd.Begin(workload, grace: null, host.Machine.Tables, new Turn(host.Now, host), (_, _) => { }, staying: staying);
        return cluster;
    }

    public static T Send<T>(this Cluster cluster, int node, Request request)
    {
        Reply? reply = null;
        cluster.World.Nodes[node].Ask(request, response => reply = response);
        cluster.Until(() => reply is not null);
        return Assert.IsType<T>(reply);
    }

    /// <summary>Whether containers fail to start on those machines, as if their registry were out of reach.</summary>
    public static Cluster FailStarts(this Cluster cluster, Range nodes, bool fails = true)
    {
        foreach (var node in cluster.World.Nodes[nodes]) node.Runtime.Faults = node.Runtime.Faults with { StartFails = fails ? 1 : 0 };
        return cluster;
    }
}
