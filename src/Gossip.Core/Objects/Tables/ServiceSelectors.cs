using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Templates;

namespace Gossip.Core.Tables;

/// <summary>Finds the Services that select a pod, without a look at the others of its namespace.</summary>
sealed class ServiceSelectors
{
    readonly Dictionary<ObjectName, Selector> selectors = []; // looked up only
    readonly NamesByLabel byLabel = new();

    /// <summary>For tests: how often a selector was compared with labels.</summary>
    public long Comparisons { get; private set; }

    /// <param name="service">Null if it is gone.</param>
    /// <returns>Null if it selects no pods.</returns>
    public Selector? Put(ObjectName name, CatalogObject? service)
    {
        selectors.Remove(name);
        byLabel.Remove(name);
        if (service?.Json(Fields.Selector) is not { IsEmpty: false } json) return null;
        if (Selector.TryRead(json, out _) is not { IsEmpty: false } selector) return null;

        // The label that the fewest Services have: all of one chart may share their first.
        var keys = NamesByLabel.KeysOf(name.Namespace, selector.Pairs);
        byLabel.Put(name, [keys.SkipLast(1).MinBy(key => byLabel[key].Count) ?? keys[^1]]);
        return selectors[name] = selector;
    }

    /// <summary>In order of name.</summary>
    public List<ObjectName> Selecting(string @namespace, Labels labels)
    {
        List<ObjectName> found = [];
        foreach (var service in NamesByLabel.KeysOf(@namespace, labels).SelectMany(key => byLabel[key]))
        {
            Comparisons++;
            if (selectors[service].Matches(labels)) found.Add(service);
        }

        found.Sort();
        return found;
    }
}
