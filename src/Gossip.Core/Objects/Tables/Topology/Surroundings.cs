using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Topology;

/// <summary>
/// The pods around, as one pod that is to be placed sees them: its rules, and every count without itself, for a pod
/// that is moved must not stand in its own way. The default one knows of no rules.
/// </summary>
readonly record struct Surroundings
{
    readonly PlacedPods? placed;
    readonly Slot? slot;

    internal Surroundings(PlacedPods placed, Slot slot) => (this.placed, this.slot) = (placed, slot);

    internal PlacementRules? Rules => slot?.Rules;

    /// <summary>The pod fell asleep on that node or was stopped there for a backup, and is about to run again.</summary>
    internal bool WakesOn(string node) => slot is not null && (slot.Wake?.Node == node || slot.ResumesOn(node));

    /// <summary>Pods that are thought away; null for none.</summary>
    internal Departures? Without { get; init; }

    /// <summary>Pods that are thought to be there already; null for none.</summary>
    internal Arrivals? With { get; init; }

    /// <summary>Those pods may never arrive, so they do not raise the emptiest domain.</summary>
    internal bool DoubtsArrivals { get; init; }

    /// <summary>Somebody else limits the skew of hard spread constraints.</summary>
    internal bool IgnoresSkew { get; init; }

    /// <summary>Null for a node that is not live, and for a pod without rules.</summary>
    internal PlacedNode? Find(NodeId node) => Rules is null ? null : placed!.Find(node);

    /// <summary>How many the domain with the most has.</summary>
    internal int Greatest(Tally tally) => Current(tally).Greatest;

    /// <summary>How many others a domain has.</summary>
    internal int Count(Tally tally, string domain) =>
        Current(tally).Count(domain) - (IsCounted(tally) ? Own(tally, domain) : 0) - (Without?.Of(tally, domain) ?? 0);

    /// <summary>How many others all domains have together.</summary>
    internal int Total(Tally tally) => Current(tally).Total - (IsCounted(tally) ? Own(tally, null) : 0) - (Without?.Of(tally, null) ?? 0);

    /// <summary>How many others the domain with the fewest has.</summary>
    internal int Least(Tally tally)
    {
        var least = DoubtsArrivals ? tally.Least : Current(tally).Least;
        if (Without?.DomainOf(tally) is { } left) least = Math.Min(least, Count(tally, left));
        if (!IsCounted(tally)) return least;
        foreach (var place in slot!.Places)
            if (tally.Counts(place) && placed!.DomainOf(tally, place.Node) is { } domain) least = Math.Min(least, Count(tally, domain));
        return least;
    }

    Tally Current(Tally tally) => With?.Of(tally) ?? tally;

    bool IsCounted(Tally tally) => slot!.Places.Length > 0 && slot.Rules!.CountedIn.Contains(tally);

    /// <param name="domain">Null for any.</param>
    int Own(Tally tally, string? domain)
    {
        var own = 0;
        foreach (var place in slot!.Places)
            if (tally.Counts(place) && placed!.DomainOf(tally, place.Node) is { } there
                && (domain is null || string.Equals(domain, there, StringComparison.Ordinal)))
                own++;
        return own;
    }
}
