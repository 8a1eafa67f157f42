using Gossip.Core.Primitives;

namespace Gossip.Core.Leases;

/// <summary>What the holder of a lock or of a singleton pod may do.</summary>
enum LeaseState : byte
{
    /// <summary>No majority has granted it.</summary>
    Acquiring,

    /// <summary>The <see cref="NodeLease"/> renews it.</summary>
    Held,

    /// <summary>Still held, but it must now be renewed by itself.</summary>
    Overdue,

    /// <summary>What runs under it must stop. No voter grants it to another for the last third of the term.</summary>
    Lost,
}

/// <summary>The holder's deadlines. Each counts from when the granted request was sent.</summary>
readonly record struct LeaseTerm(TimeSpan Length)
{
    public TimeSpan RenewAfter => Length / 5;

    public TimeSpan RetryAfter => Length / 30;

    public TimeSpan OverdueAfter => Length / 3;

    public TimeSpan LostAfter => Length * 2 / 3;

    /// <param name="from">The start of the latest term that a majority has granted.</param>
    public LeaseState StateOf(Instant? from, Instant now) =>
        from is not { } start ? LeaseState.Acquiring
        : now >= start + LostAfter ? LeaseState.Lost
        : now >= start + OverdueAfter ? LeaseState.Overdue
        : LeaseState.Held;

    public bool Holds(Instant? from, Instant now) => StateOf(from, now) is LeaseState.Held or LeaseState.Overdue;
}
