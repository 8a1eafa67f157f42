using System.Threading.Channels;
using Gossip.Core.Images;
using Gossip.Core.Kinds;
using Gossip.Core.View;
using Gossip.Images.Pulling;
using Gossip.Images.Pushed;
using Gossip.Node.Streams;

namespace Gossip.Images;

/// <summary>Follows the cluster, and repairs copies and removes pins when something has changed that may call for it.</summary>
sealed class ImageUpkeep(ClusterLink cluster, CatalogStore records, CopyRepair repair, ImagePins pins)
{
    /// <summary>A round looks at every image or pin, so a burst of changes gets one.</summary>
    static readonly TimeSpan Pause = TimeSpan.FromMilliseconds(500);

    readonly Channel<bool> repairDue = Signal(), pinsDue = Signal();

    /// <summary>This node's blobs have changed.</summary>
    public void CheckCopies() => repairDue.Writer.TryWrite(true);

    /// <summary>Copying takes long, and the collector needs a current catalog meanwhile, so each has a loop of its own.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(FollowAsync(stop), RepairAsync(stop), RemovePinsAsync(stop));

    static Channel<bool> Signal() => Channel.CreateBounded<bool>(1);

    async Task FollowAsync(CancellationToken stop)
    {
        await records.LookAsync(stop).ConfigureAwait(false); // the collectors need the sleepers at once
        while (!cluster.IsSynced()) await Task.Delay(Pause, cluster.Time, stop).ConfigureAwait(false);
        ClusterView? before = null;
        for (var catalog = await records.LookAsync(stop).ConfigureAwait(false); ;
            catalog = await records.NextAsync(catalog, stop).ConfigureAwait(false))
        {
            var view = catalog.View;
            var haveNodesChanged = before is null || !view.Nodes.Select(StateOf).SequenceEqual(before.Nodes.Select(StateOf));
            var changed = view.ObjectIndex.Since(before?.ObjectIndex ?? ObjectIndex.Empty).Select(change => change.After ?? change.Before!);
            if (Has(ImageKinds.Manifest)
                && (haveNodesChanged || changed.Any(stored => stored.Name.Kind is ImageKinds.Manifest or NamespaceKind.Kind)))
                CheckCopies();
            if (Has(ImageKinds.Pin) && (haveNodesChanged || view.UnwantedPodChanges != before!.UnwantedPodChanges))
                pinsDue.Writer.TryWrite(true);
            before = view;

            bool Has(string kind) => view.ObjectIndex.OfKind(kind).Any();
        }

        static (ulong, int, bool, bool) StateOf(NodeView node) =>
            (node.Member.Id.Value, (int)node.Member.State, node.Unschedulable, ImageNodes.HasStore(node));
    }

    async Task RepairAsync(CancellationToken stop)
    {
        using var timer = cluster.Time.CreateTimer(_ => CheckCopies(), null, Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
        await foreach (var _ in repairDue.Reader.ReadAllAsync(stop).ConfigureAwait(false))
        {
            var next = await repair.RunAsync(await records.LookAsync(stop).ConfigureAwait(false), stop).ConfigureAwait(false);
            timer.Change(next ?? Timeout.InfiniteTimeSpan, Timeout.InfiniteTimeSpan);
            await Task.Delay(Pause, cluster.Time, stop).ConfigureAwait(false);
        }
    }

    async Task RemovePinsAsync(CancellationToken stop)
    {
        await foreach (var _ in pinsDue.Reader.ReadAllAsync(stop).ConfigureAwait(false))
        {
            await pins.RemoveUnusedAsync(await cluster.LookAsync(stop).ConfigureAwait(false), stop).ConfigureAwait(false);
            await Task.Delay(Pause, cluster.Time, stop).ConfigureAwait(false);
        }
    }
}
