using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>The addresses of all pods on nodes that run theirs. It follows the placements, so it needs no view of any pod.</summary>
sealed class PodAddresses(SlotTable slots, IMemberList members)
{
    readonly Dictionary<Ipv4, int> users = []; // an address may be given out again before its last pod's row is gone; looked up only
    readonly HashSet<Ipv4> toggled = []; // added or removed since the last build
    HashSet<NodeId>? nodes; // whose pods are counted; null while nothing is
    ImmutableArray<Ipv4> all = [];

    public void Note(Admission? before, Admission? after)
    {
        if (nodes?.Contains((after ?? before)?.Node ?? NodeId.None) != true || before?.Ip == after?.Ip) return;
        Count(before, -1);
        Count(after, 1);
    }

    public void Note(in MemberChange change)
    {
        if (nodes?.Contains(change.Node) != (change.After?.HasPods == true)) nodes = null;
    }

    /// <summary>Ascending. The same array as long as they are the same.</summary>
    public ImmutableArray<Ipv4> Build()
    {
        if (nodes is null) Recount();
        if (toggled.Count == 0) return all;
        var merged = ImmutableArray.CreateBuilder<Ipv4>(users.Count);
        var rest = all.AsSpan();
        foreach (var address in toggled.OrderBy(address => address))
        {
            var at = rest.BinarySearch(address);
            merged.AddRange(rest[..(at < 0 ? ~at : at)]);
            if (at < 0) merged.Add(address);
            rest = rest[(at < 0 ? ~at : at + 1)..];
        }
        merged.AddRange(rest);
        toggled.Clear();
        return all = merged.MoveToImmutable();
    }

    void Recount()
    {
        foreach (var address in users.Keys) Toggle(address);
        users.Clear();
        nodes = [.. members.All.ToArray().Where(member => member.HasPods).Select(member => member.Id)];
        foreach (var placement in nodes.SelectMany(slots.AdmissionsOf)) Count(placement, 1);
    }

    void Count(Admission? placement, int by)
    {
        if (Ipv4.TryParse(placement?.Ip) is not { } address) return;
        var count = CollectionsMarshal.GetValueRefOrAddDefault(users, address, out var wasUsed) += by;
        if (count == 0) users.Remove(address);
        if (count == 0 || !wasUsed) Toggle(address);
    }

    void Toggle(Ipv4 address)
    {
        if (!toggled.Remove(address)) toggled.Add(address);
    }
}
