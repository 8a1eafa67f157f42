using System.Collections.Immutable;

namespace Gossip.Core.Ports;

/// <summary>Which of the claims on this node's disk are deleted, and mounted by no pod? Answered by <see cref="Reclaimable"/>.</summary>
/// <param name="Paths">Each as <c>NAMESPACE/FOLDER</c>.</param>
sealed record FindReclaimable(ImmutableArray<string> Paths) : Request;

/// <summary>Only the response to <see cref="ReviewOrphanedFiles"/> allows removing these files.</summary>
sealed record Reclaimable(ImmutableArray<string> Paths) : Reply;
