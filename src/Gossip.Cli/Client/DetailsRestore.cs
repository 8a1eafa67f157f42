using System.Net;
using System.Text.Json.Nodes;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>Writes <see cref="ObjectDetails"/>. The objects are there by then, so what the cluster rejects is only a warning.</summary>
sealed class DetailsRestore(NodeClient node, RestoreTarget target, IReadOnlyList<JsonObject> all)
{
    readonly ILookup<string, JsonObject> byObject = all.ToLookup(ObjectDetails.KeyOf, StringComparer.Ordinal);

    public bool HasOwners(BackupItem item) => DerivedObjects.OwnersOf(Of(item)).Length > 0;

    public void WarnOfRollout(BackupItem item) => ObjectDetails.WarnOfRollout(Of(item));

    public Task WriteStatusAsync(BackupItem item, string path, CancellationToken cancel) =>
        PatchAsync($"{path}/status", ObjectDetails.StatusPatch(Of(item)), $"the status of {item}", cancel);

    /// <summary>Call it once the owners are written. They are found by name.</summary>
    public async Task WriteMetadataAsync(BackupItem item, string path, string @namespace, CancellationToken cancel)
    {
        if (Of(item) is not { } details) return;
        var uids = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var owner in DerivedObjects.OwnersOf(details))
        {
            var uid = await target.FindOwnerUidAsync(owner, @namespace, cancel);
            if (uid is not null) uids[owner["uid"].AsText()] = uid;
            else Output.Note($"warning: {item} is restored without its owner {owner["kind"]} {owner["name"]}, which was not found");
        }
        await PatchAsync(path, ObjectDetails.MetadataPatch(details, uids), $"the owners and managed fields of {item}", cancel);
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
