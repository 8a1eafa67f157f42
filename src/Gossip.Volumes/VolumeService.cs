using Gossip.Core.Ports;
using Gossip.Node.Streams;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes;

/// <summary>Runs the features that work on a node's volumes, and passes other nodes' requests to them.</summary>
sealed class VolumeService : IVolumeService
{
    readonly IVolumeFeature[] features;

    /// <param name="backups">That feature also needs the API and the image store, so the executable makes it.</param>
    public VolumeService(RuntimeFacts facts, ClusterLink cluster, Func<VolumeContext, IVolumeFeature>? backups = null)
    {
        Context = new VolumeContext(facts, cluster, new VolumeStore(facts.Folder), new VolumePeers(cluster, ServeAsync));
        features =
        [
            new Files.FilesFeature(Context),
            new Files.RemovalFeature(Context),
            new Moving.MoveFeature(Context),
            new Replication.ReplicationFeature(Context),
        ];
        if (backups is not null) features = [.. features, backups(Context)];
    }

    public VolumeContext Context { get; }

    public bool CanReplicate => Feature<Replication.ReplicationFeature>().IsAble;

    public T Feature<T>() => features.OfType<T>().Single();

    public Task RunAsync(CancellationToken stop)
    {
        Backups.Freezer.ThawLeftovers(Context.Store);
        Context.Store.CloseLeftovers();
        return Task.WhenAll(features.Select(feature => feature.RunAsync(stop)));
    }

    public Task WaitUntilReleasedAsync(CancellationToken cancel) =>
        Feature<Replication.ReplicationFeature>().WaitUntilReleasedAsync(cancel);

    public async Task ServeAsync(Stream input, Stream output, CancellationToken cancel)
    {
        var channel = new VolumeChannel(input, output);
        try
        {
            var request = await channel.ReadAsync(cancel);
            var operation = (string?)request[VolumePeers.Operation] ?? "";
            var feature = features.FirstOrDefault(one => operation.StartsWith($"{one.Name}.", StringComparison.Ordinal))
                ?? throw new VolumeException($"node {Context.Cluster.Node} does not support {operation}: upgrade it");
            await feature.ServeAsync(operation, request, channel, cancel);
        }
        catch (Exception failed) when (failed is not (OperationCanceledException or ConnectionLost))
        {
            await channel.FailAsync(failed.Message, cancel);
        }
    }
}
