using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Claims;

/// <summary>
/// Claims whose files are in the data folder of a node. Where the files go with the claim, their folder has its uid in the name: a later
/// claim of the same name never sees them, and a node can tell by the name alone whether they are garbage.
/// </summary>
static class LocalClaims
{
    /// <summary>Below the node's data folder.</summary>
    public const string Folder = "claims";

    /// <summary>A claim whose size is enforced is a file system in a file with this ending. No object's name has a '+'.</summary>
    public const string ImageEnding = "+ext4";

    const int NameMost = 200; // 255 of a file's name - 37 for the uid - the ending

    /// <summary><c>NAMESPACE/NAME_UID</c>; of one that is retained <c>NAMESPACE/NAME</c>.</summary>
    public static string PathOf(CatalogObject claim) => ClaimBinding.Of(claim)?.Reclaim == "Delete"
        ? $"{claim.Name.Namespace}/{claim.Name.Name[..Math.Min(NameMost, claim.Name.Name.Length)]}_{claim.Uid}"
        : $"{claim.Name.Namespace}/{claim.Name.Name}";

    /// <summary>The claim that a path's files go with; null when they stay.</summary>
    public static Uid? OwnerOf(string path) => path.Split('_') is [_, var uid] ? Uid.TryParse(uid) : null;
}
