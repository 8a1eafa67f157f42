namespace Gossip.Node.Backup;

sealed class GossipBackup(GossipNode node) : IGossipBackup
{
    public async Task<BackupSummary> WriteAsync(Stream destination, CancellationToken cancel = default)
    {
        ArgumentNullException.ThrowIfNull(destination);
        return await new BackupWriter(await SyncedAsync(cancel).ConfigureAwait(false))
            .WriteAsync(destination, cancel).ConfigureAwait(false);
    }

    public async Task<BackupSummary> RestoreAsync(Stream source, CancellationToken cancel = default)
    {
        ArgumentNullException.ThrowIfNull(source);
        return await new BackupRestorer(await SyncedAsync(cancel).ConfigureAwait(false)).RestoreAsync(source, cancel).ConfigureAwait(false);
    }

    /// <summary>A node that has not heard from its peers yet would save an empty cluster.</summary>
    async Task<BackupNode> SyncedAsync(CancellationToken cancel)
    {
        var running = await node.StartedAsync(cancel).ConfigureAwait(false);
        await node.CaughtUpAsync(cancel).ConfigureAwait(false);
        return new BackupNode(running.Loop.AskAsync, running.Loop.Time);
    }
}
