using Gossip.Core.Shards;
using Gossip.Core.Templates;
using Gossip.Node.Work;

namespace Gossip.Node.Singletons;

/// <summary>A singleton as the host app registered it.</summary>
sealed record Singleton(string Name, SingletonOptions Options, Func<SingletonContext, CancellationToken, Task> Run)
{
    public static IEnumerable<string> Errors(IReadOnlyCollection<Singleton> singletons)
    {
        const int Max = ShardReport.MaxBids - ShardLayout.MaxSets;
        if (singletons.Count > Max) yield return $"Singletons: {singletons.Count}; a host can declare at most {Max}. Use exclusive shards";
        foreach (var (name, options, _) in singletons)
        {
            if (!NameGrammar.IsDnsLabel(name)) yield return $"Singletons: '{name}' is not a DNS label (a-z, 0-9 and '-')";
            if (WorkTimeout.Error(options.Timeout) is { } timeout) yield return $"Singletons: {name}: {timeout}";
            foreach (var error in options.PlacementErrors()) yield return $"Singletons: {name}: {error}";
        }
    }
}
