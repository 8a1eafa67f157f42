using Gossip.Core.Shards;
using Gossip.Core.Templates;
using Gossip.Node.Work;

namespace Gossip.Node.Shards;

/// <summary>A shard set as the host app registered it.</summary>
sealed record ShardSet(string Name, int Count, ShardOptions Options, Func<ShardContext, CancellationToken, Task> Run)
{
    public static IEnumerable<string> Errors(IReadOnlyCollection<ShardSet> sets)
    {
        if (sets.Count > ShardLayout.MaxSets)
            yield return $"Shards: {sets.Count} sets; a host can declare at most {ShardLayout.MaxSets}";
        foreach (var set in sets)
        {
            if (!NameGrammar.IsDnsLabel(set.Name)) yield return $"Shards: '{set.Name}' is not a DNS label (a-z, 0-9 and '-', at most 63)";
            if (set.Count is < 1 or > ShardLayout.MaxCount)
                yield return $"Shards: {set.Name} has {set.Count} shards; must be from 1 to {ShardLayout.MaxCount}";
            if (WorkTimeout.Error(set.Options.Timeout) is { } timeout) yield return $"Shards: {set.Name}: {timeout}";
            foreach (var error in set.Options.PlacementErrors()) yield return $"Shards: {set.Name}: {error}";
            if (set.Options is { FastFailover: true, Exclusive: false })
                yield return $"Shards: {set.Name}: FastFailover needs Exclusive. Other shards wait for no lease, so remove it";
            if (set.Options.StopWithin < TimeSpan.Zero || set.Options.StopWithin > TimeSpan.FromDays(1))
                yield return $"Shards: {set.Name}: StopWithin: {set.Options.StopWithin} must be from 0 to one day";
        }
    }
}
