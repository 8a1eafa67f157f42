using Gossip.Core.Templates;

namespace Gossip.Core.Tables.Claims;

static class MountedVolumes
{
    /// <summary>The volumes of a pod's bound claims that are in a node's data directory.</summary>
    public static IEnumerable<LocalVolume> Of(Slot slot, Catalog objects) => slot.Template.Volumes.OfType<ClaimVolume>()
        .Select(volume => objects.Find(ClaimBook.NameOf(volume, slot)) is { } claim ? LocalVolume.Of(claim) : null)
        .OfType<LocalVolume>();
}
