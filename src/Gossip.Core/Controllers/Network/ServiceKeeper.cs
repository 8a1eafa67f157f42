using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Network;

/// <summary>
/// Gives an address or node ports to services that lost theirs to an older service when a partition healed, or came without. Each service
/// has one keeper, the live successor of its name's hash on the ring. The node that takes a service from a user gives it all at once
/// (<see cref="ServiceBook.Missing"/>), so a keeper seldom has anything to do.
/// </summary>
sealed class ServiceKeeper(ServiceBook services, Catalog objects, IMemberList members, IRowWriter writer) : INodePart
{
    readonly HashSet<ObjectName> asked = []; // on their way to the log; looked up only
    readonly List<ObjectName> settled = [];
    bool isSynced;

    /// <summary>Before that, what looks free may be taken.</summary>
    public void OnSynced(Turn turn)
    {
        isSynced = true;
        OnSettled(turn);
    }

    public void OnSettled(Turn turn)
    {
        if (!isSynced || services.Unsettled.Count == 0) return;
        settled.Clear();
        foreach (var name in services.Unsettled)
        {
            if (objects.Find(name) is not { } held || !services.All.TryGetValue(name, out var spec))
            {
                settled.Add(name);
                continue;
            }
            var missing = services.Missing(name, spec, held.Json);
            if (missing.IsEmpty) settled.Add(name);
            else if (IsOurs(name) && asked.Add(name))
                writer.Edit(held.Uid, [.. missing.Select(field => (field.Path, field.Json))], turn, (_, _) => asked.Remove(name));
        }
        foreach (var name in settled) services.Unsettled.Remove(name);
    }

    bool IsOurs(ObjectName name)
    {
        var live = members.Live;
        return live.Length == 0 || live[members.Successor(StableHash.Of(name.ToString()))].Id == members.Self;
    }
}
