using Gossip.Core.Primitives;

namespace Gossip.Volumes.Replication;

/// <summary>Stops a volume's pods and syncs its file system. That needs the replica, so the controller must stay free to drop it.</summary>
sealed class Quiescence : IAsyncDisposable
{
    readonly CancellationTokenSource end = new();
    readonly Task<IAsyncDisposable> hold;
    readonly Task synced;

    public Quiescence(VolumeContext context, Uid claim, string reason, VolumeMount mount)
    {
        hold = context.HoldAsync(claim, reason, end.Token);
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
