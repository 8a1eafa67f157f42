using Gossip.Cli.Client;
using Gossip.Core.Ports;
using Gossip.Images;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Node;
using Gossip.Node.Streams;
using Gossip.Volumes;

namespace Gossip.Cli.Backups;

/// <summary>The parts of the executable that a backup reads, beside the volumes.</summary>
/// <param name="security">Null for an API without users.</param>
/// <param name="node">Null while it starts.</param>
sealed class BackupSources(KubernetesApi api, ApiSecurity? security, Func<GossipNode?> node)
{
    /// <summary>Makes a volume service that also runs backups.</summary>
    public static Func<RuntimeFacts, ClusterLink, IVolumeService> VolumeServiceOf(
        KubernetesApi api, ApiSecurity? security, Func<GossipNode?> node) =>
        (facts, cluster) =>
            new VolumeService(facts, cluster, context => new BackupService(context, new BackupSources(api, security, node)));

    public ImageBackup Images(VolumeContext context) => new(
        ImageService.Of(node()) ?? throw new VolumeException($"node {context.Cluster.Node} is starting: try again"), context.Cluster);

    /// <summary>As an administrator, and on a loopback port of its own, because the address of the node's API may have changed.</summary>
    public async Task<T> WithApiAsync<T>(Func<NodeClient, Task<T>> read, CancellationToken cancel)
    {
        await using var server = await ApiServer.StartAsync(api, ct: cancel);
        using var client = new NodeClient(
            $"{server.Url}", TimeSpan.FromMinutes(2), security is null ? new([]) : ApiCredentials.Of(security.Keyring));
        return await read(client);
    }
}
