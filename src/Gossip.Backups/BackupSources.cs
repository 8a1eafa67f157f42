using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Images;
using Gossip.Node.Streams;
using Gossip.Volumes;
using Gossip.Volumes.Backups;

namespace Gossip.Backups;

/// <summary>Writes these objects and the data of host apps as one file, and records it in the index.</summary>
/// <param name="save">Stores what its argument writes, and returns the snapshot's id.</param>
delegate Task SaveObjects(
    IReadOnlyList<JsonObject> documents, BackupIndex index, Func<Func<Stream, Task>, Task<string>> save, CancellationToken cancel);

/// <summary>What a backup reads, beside the volumes. The objects come from the API client that <c>gossip backup</c> also uses.</summary>
/// <param name="Node">Null while it starts.</param>
sealed record BackupSources(
    Func<CancellationToken, Task<IReadOnlyList<JsonObject>>> ListObjects, SaveObjects SaveObjects, Func<GossipNode?> Node)
{
    /// <summary>A volume service that also runs backups.</summary>
    public IVolumeService CreateVolumeService(RuntimeFacts facts, ClusterLink cluster) =>
        new VolumeService(facts, cluster, context => new BackupService(context, this));

    public ImageBackup Images(VolumeContext context) => new(
        ImageService.Of(Node()) ?? throw new VolumeException($"node {context.Cluster.Node} is starting: try again"), context.Cluster);
}
