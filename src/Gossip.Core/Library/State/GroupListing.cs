using Gossip.Core.Locks;
using Gossip.Core.Shards;
using Gossip.Core.Turns;

namespace Gossip.Core.State;

/// <summary>
/// Finds the groups for a backup. A record that was created a moment ago may not have been gossiped to this host, so it also asks the
/// voters for those that the hosts' code could have.
/// </summary>
sealed class GroupListing(StateHost host, ShardController shards)
{
    readonly SortedSet<string> groups = new(StringComparer.Ordinal);
    int? open;

    /// <summary>Null until the voters have responded.</summary>
    public StateGroups? Advance(Turn turn)
    {
        if (open is null) Begin(turn);
        return open == 0 ? new StateGroups([.. groups]) : null;
    }

    void Begin(Turn turn)
    {
        groups.UnionWith(host.Records.Copies().Select(record => record.Key));
        string[] possible = [.. Possible().Except(groups)];
        open = possible.Length;
        foreach (var group in possible)
            host.Records.Read(GroupRecords.RegisterOf(group), turn, (table, _, later) =>
            {
                // Voters that do not respond have not created a record lately either.
                if (table.Records.ContainsKey(group)) groups.Add(group);
                if (--open == 0) host.FlushSoon(later);
            });
    }

    IEnumerable<string> Possible()
    {
        ShardReport[] reports = [.. shards.Reports().Select(one => one.Report)];
        var singletons = reports.SelectMany(report => report.Bids.Keys)
            .Where(group => group.StartsWith(LockNames.Singleton, StringComparison.Ordinal));
        var ofSets = reports.SelectMany(report => report.Sets).Where(set => set.Layout.IsExclusive)
            .SelectMany(set => Partitions.OfSet(set.Name, set.Layout.Count));
        var ofInstances = host.Layout.IsPartitioned || host.Auction.FindStatefulHosts().Any() ? Partitions.OfInstances : [];
        return singletons.Concat(ofSets).Concat(ofInstances);
    }
}
