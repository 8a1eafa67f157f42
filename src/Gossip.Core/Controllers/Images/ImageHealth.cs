using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Images;

/// <summary>Reports pushed images that lack a copy: their last holder does, or the first node with a store if none is running.</summary>
sealed class ImageHealth(SlotTable slots, IMemberList members) : INodePart
{
    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        var manifests = slots.Objects.OfKind(ImageKinds.Manifest, "");
        if (!manifests.Any()) return;
        var stores = Array.FindAll(members.Live.ToArray(), member => ImageNodes.HasStore(member, slots.SettingsOf(member.Id).Labels));
        var holders = manifests.Select(LiveHolders).Where(live => live.Count < ImageCopies.Wanted).ToList();
        if (holders.Exists(live => live.Contains(members.Self)) && Array.Exists(stores, store => store.Id != members.Self))
            problems.Add(new HealthProblem("ImageUnderReplicated",
                "this node has the only copy of a pushed image. If that lasts, see gossip image list, and ImageNotCopied in the other "
                + "nodes' logs: they may be cordoned, unreachable or out of disk space"));
        if (holders.Exists(live => live.Count == 0) && stores.FirstOrDefault()?.Id == members.Self)
            problems.Add(new HealthProblem("ImageUnavailable",
                "no running node holds one of the pushed images. Find it with gossip image list, then start a holder or push it again"));
    }

    List<NodeId> LiveHolders(CatalogObject manifest) =>
    [
        .. from cell in manifest.Row.Cells
           where !cell.IsNull && cell.Field.StartsWith(ImageKinds.HolderPrefix, StringComparison.Ordinal)
           let node = NodeId.Of(cell.Field[ImageKinds.HolderPrefix.Length..])
           where members.Find(node) is { IsLive: true }
           select node,
    ];
}
