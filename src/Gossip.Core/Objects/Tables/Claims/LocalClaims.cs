using Gossip.Core.Kinds;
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

    /// <summary>Pods reach a replicated volume through a link with this ending. It dangles while the volume is not mounted.</summary>
    public const string MountEnding = ImageEnding + ".mounted";

    const int NameMost = 200; // 255 of a file's name - 37 for the uid - the ending

    /// <summary><c>NAMESPACE/NAME_UID</c>; of one that is retained <c>NAMESPACE/NAME</c>.</summary>
    /// <remarks>A replicated volume always has the uid, or a later claim could find an outdated copy.</remarks>
    public static string PathOf(CatalogObject claim) => PathOf(
        claim.Name, claim.Uid, ClaimBinding.Of(claim) is var binding && binding is { IsReplicated: true } ? "Delete" : binding?.Reclaim);

    public static string PathOf(ObjectName claim, Uid uid, string? reclaim) => reclaim == "Delete"
        ? $"{claim.Namespace}/{claim.Name[..Math.Min(NameMost, claim.Name.Length)]}_{uid}"
        : $"{claim.Namespace}/{claim.Name}";

    /// <summary>How a local volume falls short of what a claim asks for, and the remedy; null if it does not.</summary>
    /// <param name="provisioner">Of the claim's class; null if there is no such class.</param>
    public static string? WhySubstitute(ClaimTerms terms, string? provisioner)
    {
        if (StorageClassKind.Replicates(terms.Class, provisioner))
            return terms.AccessModes.FirstOrDefault(mode => mode is "ReadWriteMany" or "ReadOnlyMany") is { } many
                ? $"a replicated volume does not provide {many}: all its pods run on one node. To accept this, use ReadWriteOnce"
                : null;
        var cause = terms.Class is not (null or StorageClassKind.Local) && provisioner is null
            ? $"storage class \"{terms.Class}\" does not exist"
            : provisioner is not (null or StorageClassKind.LocalProvisioner) ? $"the provisioner {provisioner} is not supported"
            : terms.AccessModes.FirstOrDefault(mode => mode is "ReadWriteMany" or "ReadOnlyMany") is { } shared
            ? $"no PersistentVolume of its class provides {shared}"
            : null;
        return cause is null ? null
            : $"{cause}, so the claim gets a local volume on one node's disk. It is not replicated, and all its pods run on that node. "
            + "For other storage, first create a PersistentVolume of the claim's class. To accept this, use class local and ReadWriteOnce";
    }

    /// <summary>The claim that a path's files go with; null when they stay.</summary>
    public static Uid? OwnerOf(string path) => path.Split('_') is [_, var uid] ? Uid.TryParse(uid) : null;
}
