using System.Collections.Immutable;

namespace Gossip.Core.Ports;

/// <summary>These are all the volumes of claims in the node's data directory. Answered by <see cref="ClaimFilesNoted"/>.</summary>
/// <param name="Paths">Each as <c>NAMESPACE/DIRECTORY</c>.</param>
sealed record ReportClaimFiles(ImmutableArray<string> Paths) : Request;

sealed record ClaimFilesNoted : Reply;
