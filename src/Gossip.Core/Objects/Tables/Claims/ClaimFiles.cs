using System.Text;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;

namespace Gossip.Core.Tables.Claims;

/// <summary>What is known of a bound claim's volume. The names are stored.</summary>
enum FilesState
{
    /// <summary>No pod has had it yet, so the runtime may create it.</summary>
    New,

    /// <summary>A pod has had it, so it must exist.</summary>
    Used,

    /// <summary>It was also seen in the node's data directory, so its absence there is a loss even while no pod needs it.</summary>
    Seen,

    /// <summary>It should exist and does not.</summary>
    Lost,
}

/// <summary>
/// The <see cref="FilesState"/> of a claim is a cell that only its node writes. It is replicated, so a node that lost its disk learns
/// from its peers which volumes it should have. (W7.)
/// </summary>
static class ClaimFiles
{
    /// <summary>Marks a claim whose own volume is empty. It only records which node has the files.</summary>
    public const string NodePathKey = "gossip.dev/node-path";

    const string Prefix = "gossip.files.";

    public static bool IsNodePath(CatalogObject claim) =>
        JsonTexts.TryParse(claim.Json(Fields.Annotations)) is { } annotations && JsonTexts.Text(annotations, NodePathKey) == "true";

    /// <summary>Of the binding that counts; <see cref="FilesState.New"/> for a claim without one.</summary>
    public static FilesState StateOf(CatalogObject claim) =>
        ClaimBinding.Of(claim) is { } binding ? StateIn(claim.Row, NodeId.Of(binding.Node)) : FilesState.New;

    /// <summary>
    /// Release 0.1.0 wrote a binding without a state, just before it created the volume. A claim that was created already bound, as from
    /// a backup, has neither cell.
    /// </summary>
    public static FilesState StateIn(Row claim, NodeId node) =>
        claim[Prefix + node] is { } cell && Enum.TryParse<FilesState>(Encoding.UTF8.GetString(cell.Value.Span), out var state) ? state
        : claim[Fields.BoundPrefix + node] is null && ClaimOwner.Of(claim) is null ? FilesState.New : FilesState.Used;

    public static (string Field, ReadOnlyMemory<byte> Value) ToCell(NodeId node, FilesState state) =>
        (Prefix + node, Encoding.UTF8.GetBytes(state.ToString()));

    /// <summary>The cause and the remedies for a lost volume; null for any other claim, and for other objects.</summary>
    public static string? WhyLost(CatalogObject claim)
    {
        if (ClaimBinding.Of(claim) is not { } binding || StateIn(claim.Row, NodeId.Of(binding.Node)) != FilesState.Lost) return null;
        // A new claim could go to another node, away from files that may well be intact.
        if (IsNodePath(claim))
            return $"it stands for a path of node {binding.Node}, which has lost its data directory. Check or restore the files at that "
                + $"path, then create the empty directory {LocalClaims.Folder}/{LocalClaims.PathOf(claim)} in the node's data directory";
        return VolumeBinding.Of(claim) is { } given
            ? $"the path of PersistentVolume {given.Volume} is gone from node {binding.Node}. Restore it, or create it to start empty"
            : $"its files are gone from node {binding.Node}. Move a restored copy to {LocalClaims.Folder}/{LocalClaims.PathOf(claim)} in "
                + "that node's data directory. Or delete and recreate this claim to start with an empty volume";
    }
}
