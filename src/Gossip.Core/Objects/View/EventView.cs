using Gossip.Core.Primitives;

namespace Gossip.Core.View;

/// <summary>Something that happened to an object, as this node saw it. Every node derives its own from the rows it sees change.</summary>
sealed record EventView(
    ulong Number, ObjectName About, string AboutUid, bool Warning, string Reason, string Message, WallTime First, WallTime Last, int Count)
{
    /// <summary>Of what a pod's own node reports: that node. Null for other events.</summary>
    internal string? Node { get; init; }

    /// <summary>The container that it is about; empty for none.</summary>
    internal string Container { get; init; } = "";
}
