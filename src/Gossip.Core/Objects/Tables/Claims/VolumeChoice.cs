using System.Globalization;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tables.Claims;

/// <summary>
/// Which PersistentVolume a claim gets: the smallest that fits. Pure functions of what their users wrote.
/// (Source: Kubernetes' persistent volume controller.)
/// </summary>
static class VolumeChoice
{
    /// <summary>Volumes that a reason speaks of.</summary>
    const int Told = 4;

    /// <summary>
    /// Whether a claim gets a volume that somebody made, or waits for one; else it gets a folder of the node that first runs a pod with it.
    /// </summary>
    /// <param name="makesNone">The nodes create no volumes for its class.</param>
    public static bool IsFor(ObjectName claim, ClaimTerms terms, IEnumerable<VolumeSpec> volumes, bool makesNone) =>
        makesNone || terms.Class is "" || terms.VolumeName.Length > 0 || terms.Selector is not null
        || volumes.Any(volume => volume.Claim == (claim.Namespace, claim.Name) || terms.Class is { } named && volume.Class == named);

    /// <summary>Those that a claim may have, the best first: one that is kept for it, then the smallest.</summary>
    public static IEnumerable<VolumeSpec> Fitting(ObjectName claim, ClaimTerms terms, IEnumerable<VolumeSpec> volumes) => volumes
        .Where(volume => Objection(claim, terms, volume) is null)
        .OrderByDescending(volume => volume.Claim is not null).ThenBy(volume => volume.Capacity)
        .ThenBy(volume => volume.Name, StringComparer.Ordinal);

    /// <summary>Why there is none for a claim: what is wrong with those that there are.</summary>
    /// <param name="provisioner">Of the claim's class; null if there is no such class.</param>
    public static string WhyNone(ObjectName claim, ClaimTerms terms, IReadOnlyCollection<VolumeSpec> volumes, string? provisioner = null)
    {
        if (Fitting(claim, terms, volumes).Any()) return "it is about to be bound to a PersistentVolume";
        if (terms.VolumeName.Length > 0)
            return volumes.FirstOrDefault(volume => volume.Name == terms.VolumeName) is { } wanted
                ? $"PersistentVolume {wanted.Name} {Objection(claim, terms, wanted)}"
                : $"there is no PersistentVolume {terms.VolumeName}";
        if (volumes.All(volume => volume.Class != terms.Class) && StorageClassKind.WhyUnusable(terms.Class, provisioner) is { } unusable)
            return unusable;
        if (volumes.Count == 0) return "there is no PersistentVolume";
        var reasons = volumes.Take(Told).Select(volume => $"{volume.Name} {Objection(claim, terms, volume)}");
        var more = volumes.Count > Told ? string.Create(CultureInfo.InvariantCulture, $", and {volumes.Count - Told} more") : "";
        return $"no PersistentVolume fits: {string.Join(", ", reasons)}{more}";
    }

    /// <summary>Why a claim cannot have a volume, as the rest of a sentence about it; null when it can.</summary>
    public static string? Objection(ObjectName claim, ClaimTerms terms, VolumeSpec volume)
    {
        if (terms.VolumeName.Length > 0 && terms.VolumeName != volume.Name) return "is not the one named in volumeName";
        if (volume.Source is null) return "has an unsupported volume type";
        if (volume.Claim is { } other && other != (claim.Namespace, claim.Name)) return "is bound to another claim";
        if (volume.ClaimUid.Length > 0) return "was released by an earlier claim: remove its spec.claimRef to reuse its files";
        // Who names a volume need not name its class as well.
        if (volume.Class != (terms.Class ?? (terms.VolumeName.Length > 0 ? volume.Class : ""))) return "has another storage class";
        if (volume.IsBlock != terms.IsBlock) return "has another volumeMode";
        if (volume.Capacity < terms.Storage) return "is too small";
        if (terms.AccessModes.Any(mode => !volume.AccessModes.Contains(mode, StringComparer.Ordinal))) return "lacks an access mode";
        return terms.Selector?.Matches(volume.Labels) == false ? "does not match its selector" : null;
    }
}
