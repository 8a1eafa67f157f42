using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>Writes <see cref="ObjectDetails"/>. The objects are there by then, so what the cluster rejects is only a warning.</summary>
sealed class DetailsRestore(NodeClient node, IReadOnlyList<JsonObject> all)
{
    readonly ILookup<string, JsonObject> byObject = all.ToLookup(ObjectDetails.KeyOf, StringComparer.Ordinal);

    public bool HasOwners(BackupItem item) => DerivedObjects.OwnersOf(Of(item)).Length > 0;

    public Task WriteStatusAsync(BackupItem item, string path, CancellationToken cancel) =>
        PatchAsync($"{path}/status", ObjectDetails.StatusPatch(Of(item)), $"the status of {item}", cancel);

    /// <summary>Call it once the owners are written. They are found by name.</summary>
    /// <param name="pathOf">Of an owner; null if the cluster has no such kind.</param>
    public async Task WriteMetadataAsync(BackupItem item, string path, Func<JsonObject, Task<string?>> pathOf, CancellationToken cancel)
    {
        if (Of(item) is not { } details) return;
        var uids = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var owner in DerivedObjects.OwnersOf(details))
        {
            var uid = await FindUidAsync(() => pathOf(owner), cancel);
            if (uid is not null) uids[owner["uid"].AsText()] = uid;
            else Output.Note($"warning: {item} is restored without its owner {owner["kind"]} {owner["name"]}, which was not found");
        }
        await PatchAsync(path, ObjectDetails.MetadataPatch(details, uids), $"the owners and managed fields of {item}", cancel);
    }

    /// <summary>Null also for an owner that is being deleted, and would take the restored object with it.</summary>
    public async Task<string?> FindUidAsync(Func<Task<string?>> findPath, CancellationToken cancel)
    {
        try
        {
            var owner = await findPath() is { } path ? await node.FindAsync(path, cancel) : null;
            var isThere = owner is not null && owner.Below("metadata", "deletionTimestamp") is null;
            return isThere ? owner.Below("metadata", "uid").AsText() : null;
        }
        catch (CliFailure refused) when (refused.Status is not null)
        {
            // The server or conversion webhook of the owner's kind may be waiting for the rest of this restore.
            return null;
        }
    }

    JsonObject? Of(BackupItem item) => byObject[ObjectDetails.KeyOf(item.Document)].FirstOrDefault();

    async Task PatchAsync(string path, JsonObject? patch, string what, CancellationToken cancel)
    {
        if (patch is null) return;
        try
        {
            await node.PatchAsync(path, patch, cancel, warns: false);
        }
        catch (CliFailure rejected) when (rejected.Status is < HttpStatusCode.InternalServerError)
        {
            Output.Note($"warning: {what} could not be restored: {rejected.Message}");
        }
    }
}
