using Gossip.Core.Groups;
using Gossip.Core.Primitives;
using Gossip.Core.Queues;
using Gossip.Core.Requests;
using Gossip.Simulation.Machines;

namespace Gossip.Simulation.Queues;

/// <summary>Changes a queue's numbers of shards and copies while it is in use, and checks where its items end up.</summary>
internal static class QueueLayouts
{
    public static void Store(SimNode node, string queue, QueueSpec spec)
    {
        var name = QueueSpec.NameOf(queue);
        node.Ask(
            node.Machine!.Slots.Objects.Find(name) is null
                ? new CreateObject(name, "v1", [.. spec.ToFields()])
                : new ReplaceObject(name, 0, [.. spec.ToFields()]),
            _ => { });
    }

    public static void ChangeNowAndThen(World world, string queue, RandomStream random, Func<bool> goesOn) =>
        world.After(random.Between(TimeSpan.FromSeconds(3), TimeSpan.FromSeconds(30)), () =>
        {
            if (!goesOn()) return;
            if (world.Nodes[random.Below(world.Nodes.Length)] is { IsPaused: false, Machine.HasSynced: true } node)
            {
                world.Sometimes.Count("a queue gets other shards and copies");
                Store(node, queue, new QueueSpec(((int[])[1, 2, 5, 64])[random.Below(4)], 2 + random.Below(2), 1, GroupRules.None));
            }
            ChangeNowAndThen(world, queue, random, goesOn);
        });

    /// <summary>Q7. Null if each slot's items are on its homes, alike, and nowhere else.</summary>
    public static string? Misplaced(World world, string queue)
    {
        var placement = world.Nodes[0].Machine!.Library.Queues.PlacementOf(queue);
        if (placement.Shards.Any(homes => homes.Length != placement.Spec.Copies)) return $"{queue} has too few homes";
        var stores = world.Nodes.Select(node => (node.Id, Store: node.Machine!.Library.Queues.StoreOf(queue))).ToArray();
        foreach (var (node, store) in stores)
        {
            var held = placement.HeldBy(node);
            if (store is not null && (held.IsEmpty ? !store.IsEmpty : !held.Covers(store.Counts.Occupied)))
                return $"{world.NodeOf(node)!.Config.Card.Name} keeps items of {queue} that belong elsewhere";
        }
        for (var slot = 0; slot < QueueSlots.Total; slot++)
        {
            var copies = stores.Where(one => placement.HeldBy(one.Id).Has(slot))
                .Select(one => one.Store?.Counts.In(QueueSlots.Of(slot)).Backlog ?? 0);
            if (copies.Distinct().Count() > 1) return $"the copies of {queue} differ";
        }
        return null;
    }
}
