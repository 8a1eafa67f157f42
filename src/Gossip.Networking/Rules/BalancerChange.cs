using System.Collections.Immutable;
using Gossip.Core.Ports;

namespace Gossip.Networking.Rules;

/// <summary>The difference between the balancers of two plans. The planner keeps the instances that do not change.</summary>
sealed record BalancerChange(List<Balancer> Removed, List<Balancer> Added)
{
    /// <summary>One that has moved is in both lists, because the order decides who gets a contested address.</summary>
    public static BalancerChange Between(ImmutableArray<Balancer> before, ImmutableArray<Balancer> after)
    {
        var change = new BalancerChange([], []);
        int old = 0, next = 0;
        while (old < before.Length && next < after.Length)
        {
            if (before[old] == after[next])
            {
                old++;
                next++;
                continue;
            }
            var order = Nullable.Compare(before[old].Service, after[next].Service);
            if (order <= 0) change.Removed.Add(before[old++]);
            if (order >= 0) change.Added.Add(after[next++]);
        }
        change.Removed.AddRange(before.AsSpan()[old..]);
        change.Added.AddRange(after.AsSpan()[next..]);
        return change;
    }
}
