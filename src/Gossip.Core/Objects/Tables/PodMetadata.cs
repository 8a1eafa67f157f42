namespace Gossip.Core.Tables;

/// <summary>All labels and annotations of one instance of a derived pod, once somebody has written to them.</summary>
sealed record PodMetadata(Labels Labels, Labels Annotations);
