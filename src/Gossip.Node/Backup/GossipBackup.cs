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
        while (!running.Loop.IsSynced && !running.Completion.IsCompleted)
            await Task.Delay(TimeSpan.FromMilliseconds(100), running.Loop.Time, cancel).ConfigureAwait(false);
        return new BackupNode(running.Loop.AskAsync, running.Loop.Time);
    }
}
