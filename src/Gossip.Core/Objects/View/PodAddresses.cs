using System.Collections.Immutable;
using System.Runtime.InteropServices;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;

namespace Gossip.Core.View;

/// <summary>The addresses of all pods on nodes that run theirs. It follows the placements, so it needs no view of any pod.</summary>
sealed class PodAddresses(SlotTable slots, IMemberList members)
{
    readonly Dictionary<Ipv4, int> changes = []; // in the number of an address's pods, since the last build
    readonly Dictionary<Ipv4, int> reused = []; // an address may be given out again before its last pod's row is gone; looked up only
    HashSet<NodeId>? nodes; // whose pods are counted; null while nothing is
    ImmutableArray<Ipv4> all = [];

    public void Note(Admission? before, Admission? after)
    {
        if (nodes?.Contains((after ?? before)?.Node ?? NodeId.None) != true) return;
        var (old, now) = (before?.Ip, after?.Ip);
        if (old == now) return;
        Count(old, -1);
        Count(now, 1);
    }

    public void Note(in MemberChange change)
    {
        if (nodes?.Contains(change.Node) != (change.After?.HasPods == true)) nodes = null;
    }

    /// <summary>Ascending. The same array as long as they are the same.</summary>
    public ImmutableArray<Ipv4> Build()
    {
        if (nodes is null) Recount();
        if (changes.Count == 0) return all;
        var merged = ImmutableArray.CreateBuilder<Ipv4>(all.Length + changes.Count);
        var rest = all.AsSpan();
        foreach (var (address, change) in changes.OrderBy(change => change.Key))
        {
            var at = rest.BinarySearch(address);
            var pods = (at < 0 ? 0 : PodsWith(address)) + change;
            merged.AddRange(rest[..(at < 0 ? ~at : at)]);
            rest = rest[(at < 0 ? ~at : at + 1)..];
            if (pods > 0) merged.Add(address);
            if (pods > 1) reused[address] = pods;
            else reused.Remove(address);
        }
        merged.AddRange(rest);
        changes.Clear();
        changes.TrimExcess();
        var built = merged.DrainToImmutable();
        return built.AsSpan().SequenceEqual(all.AsSpan()) ? all : all = built;
    }

    /// <summary>Of an address of the last build.</summary>
    int PodsWith(Ipv4 address) => reused.GetValueOrDefault(address, 1);

    void Recount()
    {
        changes.Clear();
        foreach (var address in all) changes[address] = -PodsWith(address);
        nodes = [.. members.All.ToArray().Where(member => member.HasPods).Select(member => member.Id)];
        foreach (var placement in nodes.SelectMany(slots.AdmissionsOf)) Count(placement.Ip, 1);
    }

    void Count(string? ip, int by)
    {
        if (Ipv4.TryParse(ip) is not { } address) return;
        var change = CollectionsMarshal.GetValueRefOrAddDefault(changes, address, out _) += by;
        if (change == 0) changes.Remove(address);
    }
}
