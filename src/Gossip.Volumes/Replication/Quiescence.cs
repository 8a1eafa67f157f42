using Gossip.Core.Tables.Claims;

namespace Gossip.Volumes.Replication;

/// <summary>Stops a volume's pods and syncs its file system. That needs the replica, so the controller must stay free to drop it.</summary>
sealed class Quiescence : IAsyncDisposable
{
    static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(200);

    readonly CancellationTokenSource end = new();
    readonly Task<IAsyncDisposable> hold;
    readonly Task synced;

    public Quiescence(VolumeContext context, LocalVolume volume, string reason, VolumeMount mount)
    {
        var cancel = end.Token;
        hold = Task.Run(async () =>
        {
            while (context.Store.Gate.IsUsed([volume])) await Task.Delay(Poll, cancel); // by a backup or a copy
            return await context.HoldAsync(volume.Uid, reason, cancel);
        });
        synced = Task.Run(async () =>
        {
            await hold;
            mount.Sync();
        });
    }

    /// <summary>Also after a failed sync, which leaves nothing to wait for.</summary>
    public bool IsDone => synced.IsCompleted;

    public async ValueTask DisposeAsync()
    {
        await end.CancelAsync();
        await ((Task)hold).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (hold.IsCompletedSuccessfully) await hold.Result.DisposeAsync();
        end.Dispose();
    }
}
