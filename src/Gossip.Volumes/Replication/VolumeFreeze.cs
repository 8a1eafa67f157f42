using Gossip.Core.Tables.Claims;
using Gossip.Core.Volumes;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Replication;

/// <summary>
/// Freezes a volume's file system before it is unmounted. Then both copies have all of its writes, and no more follow. An unmount could
/// not promise that, because any process may keep the file system alive.
/// </summary>
sealed class VolumeFreeze(VolumeGate gate, LocalVolume volume, VolumeMount mount)
{
    /// <summary>Its result is the device's count of writes once it was frozen, or null if it could only be synced.</summary>
    Task<string?>? freezing;

    public Task Thawed { get; private set; } = Task.CompletedTask;

    public FreezeState State => freezing is null ? FreezeState.None : freezing.IsCompleted ? FreezeState.Done : FreezeState.Pending;

    public bool IsUntouched => freezing is { IsCompletedSuccessfully: true, Result: { } writes } && writes == mount.CountWrites();

    public void Begin() => freezing ??= Thawed.ContinueWith(_ =>
    {
        // A backup or a copy of files would hang on a frozen volume, or thaw it.
        if (gate.TryClose([volume]) && mount.TryFreeze()) return mount.CountWrites();
        mount.Sync();
        return null;
    }, TaskScheduler.Default);

    /// <summary>In the background, because both freezing and thawing may wait for a replica.</summary>
    public void End()
    {
        Thawed = freezing?.ContinueWith(frozen =>
        {
            if (frozen is { IsCompletedSuccessfully: true, Result: not null }) mount.Thaw();
            gate.Reopen(volume, hasMoved: false);
        }, TaskScheduler.Default) ?? Thawed;
        freezing = null;
    }
}
