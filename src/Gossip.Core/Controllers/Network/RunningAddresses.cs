using System.Collections.Immutable;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>The addresses of all pods on nodes that run theirs. From one view to the next, only the pods that differ are read.</summary>
sealed class RunningAddresses
{
    readonly Dictionary<Ipv4, int> users = []; // an address may be given out again before its last pod's row is gone; looked up only
    SortedChunks<PodView> counted = PodIndex.Empty.Placed;

    /// <summary>Ascending. The same array as long as they are the same.</summary>
    public ImmutableArray<Ipv4> All { get; private set; } = [];

    /// <param name="nodesMoved">The nodes may differ from those of the last call.</param>
    public void Update(SortedChunks<PodView> placed, Dictionary<NodeId, Member> nodes, bool nodesMoved)
    {
        if (nodesMoved)
        {
            users.Clear();
            counted = PodIndex.Empty.Placed;
            All = [];
        }
        Dictionary<Ipv4, int> changes = [];
        foreach (var (before, after) in placed.Since(counted))
        {
            Count(before, -1);
            Count(after, 1);
        }
        counted = placed;
        Apply(changes);

        void Count(PodView? pod, int by)
        {
            foreach (var run in pod?.Admissions ?? [])
                if (nodes.GetValueOrDefault(run.Node) is { HasPods: true } && Ipv4.TryParse(run.Status.Ip) is { } address)
                    changes[address] = changes.GetValueOrDefault(address) + by;
        }
    }

    void Apply(Dictionary<Ipv4, int> changes)
    {
        List<Ipv4> toggled = [];
        foreach (var (address, by) in changes)
        {
            var before = users.GetValueOrDefault(address);
            if (before + by == 0) users.Remove(address);
            else users[address] = before + by;
            if ((before == 0) != (before + by == 0)) toggled.Add(address);
        }
        if (toggled.Count == 0) return;
        toggled.Sort();

        var merged = ImmutableArray.CreateBuilder<Ipv4>(users.Count);
        var rest = All.AsSpan();
        foreach (var address in toggled)
        {
            var at = rest.BinarySearch(address);
            merged.AddRange(rest[..(at < 0 ? ~at : at)]);
            if (at < 0) merged.Add(address);
            rest = rest[(at < 0 ? ~at : at + 1)..];
        }
        merged.AddRange(rest);
        All = merged.MoveToImmutable();
    }
}
