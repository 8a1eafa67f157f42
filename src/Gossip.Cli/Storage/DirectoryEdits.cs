using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Formats;
using Gossip.Formats.Compose.Lookup;
using Gossip.Kubernetes.Draining;
using Gossip.Volumes.Peers;

namespace Gossip.Cli.Storage;

/// <summary>Reads the copies of a Compose project's directories, and writes local edits to them.</summary>
static class DirectoryEdits
{
    /// <summary>In the volume, beside the mounted directories. The copy may have been the last that had these files.</summary>
    const string RemovedFiles = ".gossip-removed";

    static readonly TimeSpan ReadTimeout = TimeSpan.FromMinutes(1);

    /// <inheritdoc cref="IProjectCluster.ReadAsync"/>
    public static async Task<StoredDirectory?> ReadAsync(NodeClient node, string @namespace, LocalFiles files, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(ReadTimeout);
        try
        {
            StoredDirectory? stored = null;
            await using var body = await node.StreamAsync(PathOf(@namespace, files.Claim, $"{files.Path}/."), timeout.Token);
            var channel = new VolumeChannel(body, Stream.Null);
            await ChannelStream.ReceiveAsync(channel, tar => stored = StoredDirectory.Read(tar), timeout.Token);
            return stored;
        }
        catch (InvalidDataException)
        {
            return null;
        }
        catch (CliFailure failure)
        {
            var isAbsent = failure.Message.Contains($"'{files.Path}/.' does not exist", StringComparison.Ordinal);
            return isAbsent ? new StoredDirectory() : throw new IOException(failure.Message);
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            throw new IOException("its node did not respond in time");
        }
    }

    /// <exception cref="CliFailure">One was not written, or only in part.</exception>
    public static async Task WriteAsync(NodeClient node, Application? project, bool json, CancellationToken cancel)
    {
        if (project?.Needs?.Edits is not [_, ..] edits) return;
        using var patient = new NodeClient(node.Server, Timeout.InfiniteTimeSpan, node.Credentials);
        foreach (var edit in edits)
        {
            var files = edit.Files;
            if (!json) Output.Note($"copying {files.Name}");
            await MarkAsync(node, project.Namespace, files.Claim, files.Path, cancel);
            if (edit.Removed.Length > 0) await RemoveAsync(patient, project.Namespace, edit, cancel);
            var claim = ClaimInfo.PathOf(project.Namespace, files.Claim);
            await new VolumeCopy(patient, claim, files.Path, $"{files.Source}/.", _ => { }).UploadAsync(null, cancel);
            await MarkAsync(node, project.Namespace, files.Claim, null, cancel);
        }
    }

    /// <param name="path">Null once the edit is written.</param>
    static Task<JsonNode> MarkAsync(NodeClient node, string @namespace, string claim, string? path, CancellationToken cancel) =>
        node.PatchAsync(
            $"api/v1/namespaces/{Uri.EscapeDataString(@namespace)}/persistentvolumeclaims/{Uri.EscapeDataString(claim)}",
            new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = new JsonObject { [CopyRecord.Editing] = path } } }, cancel);

    static async Task RemoveAsync(NodeClient node, string @namespace, DirectoryEdit edit, CancellationToken cancel)
    {
        var files = edit.Files;
        var kept = $"{RemovedFiles}/{files.Path}.{Fingerprint.Of(edit.Stored, StoredDirectory.Root)}";
        using var archive = new MemoryStream();
        edit.Stored.Write(edit.Removed, archive);
        using var request = new HttpRequestMessage(HttpMethod.Put, PathOf(@namespace, files.Claim, $"{kept}/"))
        {
            Content = new ByteArrayContent(archive.ToArray()) { Headers = { ContentType = new("application/x-tar") } },
        };
        if (archive.Length > 0)
        {
            using var response = await node.SendAsync(request, cancel);
            await NodeClient.ReadAsync(response, cancel);
            Output.Note($"the files that {files.Name} no longer has are kept in {files.Claim}:/{kept}");
        }
        foreach (var path in edit.Removed.Reverse())
            await node.TryAsync(HttpMethod.Delete, PathOf(@namespace, files.Claim, $"{files.Path}/{path}"), null, [], cancel);
    }

    static string PathOf(string @namespace, string claim, string path) =>
        $"{ClaimInfo.PathOf(@namespace, claim)}/files?path={Uri.EscapeDataString(path)}";
}
