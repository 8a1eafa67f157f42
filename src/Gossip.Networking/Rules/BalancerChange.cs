using System.Collections.Immutable;
using Gossip.Core.Ports;

namespace Gossip.Networking.Rules;

/// <summary>The difference between the balancers of two plans. The planner keeps the instances that do not change.</summary>
sealed record BalancerChange(Balancer[] Removed, Balancer[] Added)
{
    public static BalancerChange Between(ImmutableArray<Balancer> before, ImmutableArray<Balancer> after)
    {
        var shorter = Math.Min(before.Length, after.Length);
        int head = 0, tail = 0;
        while (head < shorter && ReferenceEquals(before[head], after[head])) head++;
        while (head + tail < shorter && ReferenceEquals(before[^(tail + 1)], after[^(tail + 1)])) tail++;
        Balancer[] removed = [.. before.AsSpan()[head..^tail]], added = [.. after.AsSpan()[head..^tail]];
        var kept = removed.ToHashSet();
        kept.IntersectWith(added);

        // The order decides who gets a contested address.
        if (!removed.Where(kept.Contains).SequenceEqual(added.Where(kept.Contains))) return new(removed, added);
        return new(Array.FindAll(removed, one => !kept.Contains(one)), Array.FindAll(added, one => !kept.Contains(one)));
    }
}
