using System.Collections.Immutable;

namespace Gossip.Images.Formats;

/// <summary>A reference to a blob or a manifest.</summary>
sealed record Descriptor(string MediaType, Digest Digest, long Size)
{
    /// <summary>Only in an index.</summary>
    public Platform? Platform { get; init; }

    /// <summary>Where a layer is that no registry holds, such as a base layer of Windows.</summary>
    public ImmutableArray<string> Urls { get; init; } = [];
}
