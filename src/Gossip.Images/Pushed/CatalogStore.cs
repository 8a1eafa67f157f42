using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Node.Streams;

namespace Gossip.Images.Pushed;

/// <summary>Reads and writes the records of pushed images.</summary>
sealed class CatalogStore(ClusterLink cluster)
{
    /// <summary>A write is repeated when another node changed the same record first.</summary>
    const int MaxAttempts = 20;

    readonly Lock gate = new();

    /// <summary>The newest that anybody has been given, which has all of this node's writes. Null before the node has synced.</summary>
    public ImageCatalog? Latest { get; private set; }

    /// <summary>Also before the node has synced, when it has only what was on its disk.</summary>
    public ClusterView? LatestView { get; private set; }

    public async Task<ImageCatalog> LookAsync(CancellationToken cancel)
    {
        var isSynced = cluster.IsSynced();
        return Remember(await cluster.LookAsync(cancel).ConfigureAwait(false), isSynced);
    }

    /// <summary>Waits for a later view, which has no pods.</summary>
    public async Task<ImageCatalog> NextAsync(ImageCatalog known, CancellationToken cancel)
    {
        var isSynced = cluster.IsSynced();
        return Remember(await cluster.ChangesSince(known.View.Version, cancel).ConfigureAwait(false), isSynced);
    }

    /// <summary>With every write to that record that has been acknowledged, through whichever node.</summary>
    public async Task<ImageCatalog> RefreshAsync(ObjectName name, CancellationToken cancel)
    {
        await cluster.Ask(new RefreshObject(name), cancel).ConfigureAwait(false);
        return await LookAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Creates the record, or adds its holders to the one that is there.</summary>
    public Task AddAsync(PushedManifest manifest, CancellationToken cancel) => WriteAsync(
        ImageRecords.ManifestName(manifest.Repository, manifest.Digest),
        (stored, _) => ImageRecords.ToFields(
            manifest with { Holders = manifest.Holders.AddRange(ImageRecords.ReadManifest(stored)?.Holders ?? []) }),
        cancel);

    /// <summary>Keeps the repository private for good, if it belongs to a namespace.</summary>
    public Task RecordOwnerAsync(string repository, ImageCatalog catalog, CancellationToken cancel) =>
        ImageOwners.MissingRecord(repository, catalog.View.ObjectIndex) is { } name
            ? WriteAsync(name, (stored, _) => stored is null ? [new("private", "true"u8.ToArray())] : null, cancel)
            : Task.CompletedTask;

    public Task SetAsync(PushedTag tag, CancellationToken cancel) =>
        WriteAsync(ImageRecords.TagName(tag.Repository, tag.Tag), (_, _) => ImageRecords.ToFields(tag), cancel);

    /// <summary>Lists this node with the manifest, or takes it off. A manifest that was deleted meanwhile stays deleted.</summary>
    public Task SetHoldingAsync(PushedManifest manifest, bool holds, CancellationToken cancel) =>
        WriteAsync(ImageRecords.ManifestName(manifest.Repository, manifest.Digest), (stored, catalog) =>
        {
            if (ImageRecords.ReadManifest(stored) is not { } current) return null;
            var others = catalog.CopiesOf(current).Remaining.Where(node => node != cluster.Node);
            return ImageRecords.ToFields(current with { Holders = [.. holds ? others.Append(cluster.Node) : others] });
        }, cancel);

    /// <returns>False if there was none.</returns>
    public async Task<bool> DeleteAsync(ObjectName name, CancellationToken cancel) =>
        await cluster.Ask(new DeleteObject(name, Grace: null), cancel).ConfigureAwait(false) switch
        {
            Refused { Because: RefusedBecause.NotFound } => false,
            Refused refused => throw new PushException(PushError.Unavailable, refused.Message),
            _ => true,
        };

    /// <param name="change">Takes the object if there is one, and returns its new fields, or null to leave it.</param>
    async Task WriteAsync(ObjectName name, Func<ObjectView?, ImageCatalog, ImmutableArray<ObjectField>?> change, CancellationToken cancel)
    {
        for (var attempt = 1; ; attempt++)
        {
            var catalog = await LookAsync(cancel).ConfigureAwait(false);
            var stored = catalog.View.ObjectIndex.Find(name) is { Deleting: false } found ? found : null;
            if (change(stored, catalog) is not { } fields) return;
            Request write = stored is null
                ? new CreateObject(name, ImageKinds.ApiVersion, fields)
                : new ReplaceObject(name, stored.Version, fields);
            if (await cluster.Ask(write, cancel).ConfigureAwait(false) is not Refused refused)
            {
                await LookAsync(cancel).ConfigureAwait(false); // for Latest, before the caller lets go of the blobs
                return;
            }
            var isRace = refused.Because is RefusedBecause.AlreadyExists or RefusedBecause.Conflict or RefusedBecause.NotFound;
            if (!isRace || attempt == MaxAttempts) throw new PushException(PushError.Unavailable, refused.Message);
            await Task.Delay(TimeSpan.FromMilliseconds(20 * (attempt - 1)), cluster.Time, cancel).ConfigureAwait(false);
        }
    }

    ImageCatalog Remember(ClusterView view, bool isSynced)
    {
        var catalog = new ImageCatalog(view);
        lock (gate)
        {
            if (!(LatestView?.Version >= view.Version)) LatestView = view;
            if (isSynced && !(Latest?.View.Version >= view.Version)) Latest = catalog;
        }
        return catalog;
    }
}
