using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Rollouts;

/// <summary>A template that pods of a workload have, had, or may go back to.</summary>
/// <param name="Number">As people know it; the greatest is that of the present template.</param>
/// <param name="First">The number that it had when it was new: going back to an old template gives it a new number.</param>
/// <param name="Json">The template as it was sent.</param>
/// <param name="Cause">What the user said of the change (annotation <c>kubernetes.io/change-cause</c>); empty when nothing.</param>
/// <param name="Cell">Which cell of the object holds it; empty if that was lost.</param>
sealed record Revision(uint Number, uint First, PodTemplate Template, ReadOnlyMemory<byte> Json, string Cause, string Cell)
{
    /// <summary>Zero for a workload's first template, and for one that release 0.4.0 wrote.</summary>
    public Stamp CreatedAt { get; init; }
}
