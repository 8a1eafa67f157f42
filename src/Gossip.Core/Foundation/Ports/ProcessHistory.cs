using System.Collections.Immutable;

namespace Gossip.Core.Ports;

/// <summary>The processes that have held the lock of this data directory, on this boot of this machine. Each has a random id.</summary>
/// <param name="Crashed">They never released that lock, and this process has it now. So they have ended.</param>
sealed record ProcessHistory(uint Current, ImmutableArray<uint> Crashed)
{
    /// <summary>The leases of older ones are left to expire.</summary>
    public const int MaxCrashed = 16;

    /// <summary>The history of the next process, if this one crashes.</summary>
    public ProcessHistory AfterCrash(uint next) => new(next, [.. Crashed.TakeLast(MaxCrashed - 1), Current]);
}
