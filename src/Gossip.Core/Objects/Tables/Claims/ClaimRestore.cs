using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Claims;

/// <summary>The annotations with which a restore marks claims. Each has the id of a backup.</summary>
static class ClaimRestore
{
    /// <summary>
    /// No pod starts with the claim. Unlike a hold, this outlasts the node and the command. On a namespace, it keeps StatefulSets from
    /// creating an empty claim while the restore deletes one and creates it again.
    /// </summary>
    public const string Unfinished = "gossip.dev/restoring";

    /// <summary>So that running the restore again leaves the volume alone.</summary>
    public const string Finished = "gossip.dev/restored";

    public static bool IsUnfinished(ReadOnlyMemory<byte> annotations) =>
        JsonTexts.TryParse(annotations) is { } all && JsonTexts.Text(all, Unfinished) is not null;
}
