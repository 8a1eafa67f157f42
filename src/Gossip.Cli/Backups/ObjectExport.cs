using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Backups;

/// <summary>Gives a node's backup service the file that <c>gossip backup</c> would write, by reading the node's own API.</summary>
/// <param name="security">Null for an API without users.</param>
sealed class ObjectExport(KubernetesApi api, ApiSecurity? security)
{
    public async Task<IReadOnlyList<JsonObject>> ListAsync(CancellationToken cancel)
    {
        await using var server = await ApiServer.StartAsync(api, ct: cancel);
        using var node = Connect(server);
        return await ClusterBackup.ListAsync(node, cancel);
    }

    /// <summary>restic encrypts the file, so a restore needs no cluster key.</summary>
    public async Task SaveAsync(
        IReadOnlyList<JsonObject> documents, BackupIndex index, Func<Func<Stream, Task>, Task<string>> save, CancellationToken cancel)
    {
        await using var server = await ApiServer.StartAsync(api, ct: cancel);
        using var node = Connect(server);
        var objects = new ClusterBackup(documents);
        try
        {
            using var download = new HostAppDownload();
            if (await download.StartAsync(node, cancel))
            {
                index.ObjectsSnapshot = await save(
                    file => BackupFile.WriteAsync(file, objects, download.ReadAsync(_ => { }, cancel), keyring: null));
                index.HostApps = download.Summary;
            }
            index.Missing.AddRange(download.LeftOut);
        }
        catch (CliFailure failed)
        {
            index.Missing.Add($"the queues, schedules and state of host apps ({failed.Message})");
        }
        if (index.HostApps is null)
            index.ObjectsSnapshot = await save(
                file => file.WriteAsync(Encoding.UTF8.GetBytes(objects.ToJson(keyring: null)), cancel).AsTask());
    }

    /// <summary>As an administrator, and on a loopback port of its own, because the address of the node's API may have changed.</summary>
    NodeClient Connect(ApiServer server) =>
        new($"{server.Url}", TimeSpan.FromMinutes(2), security is null ? new([]) : ApiCredentials.Of(security.Keyring));
}
