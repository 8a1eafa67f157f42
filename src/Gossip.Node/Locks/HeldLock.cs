using Gossip.Core.Locks;

namespace Gossip.Node.Locks;

/// <summary>Keeps the names of the app's locks apart from those that the library takes for it.</summary>
enum LockScope { Lock, Singleton, Shard, Instance }

/// <summary>A lock from its request to its release. The app gets it once it is held.</summary>
sealed class HeldLock(long id, LockScope scope, string name, Func<HeldLock, Task> release) : IGossipLock
{
    readonly CancellationTokenSource lost = new();
    readonly TaskCompletionSource released = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public long Id => id;
    public LockScope Scope => scope;
    public string Name => name;
    public long FencingToken => Outcome.Task.Result.Token;
    public CancellationToken Lost => lost.Token;
    public Task Released => released.Task;

    /// <summary>The end of the wait.</summary>
    public TaskCompletionSource<LockChanged> Outcome { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public void Lose(HostApp app) => app.Cancel(lost);

    public async ValueTask DisposeAsync()
    {
        await release(this).ConfigureAwait(false);
        released.TrySetResult();
    }
}
