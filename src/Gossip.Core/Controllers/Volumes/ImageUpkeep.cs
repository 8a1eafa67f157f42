using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;

namespace Gossip.Core.Volumes;

/// <summary>Decides when an owner grows or checks its file system. Both happen just before a mount.</summary>
sealed class ImageUpkeep
{
    const int MaxGrowthAttempts = 2;

    /// <summary>An error so soon after the volume arrived is in both copies, and would only send it back.</summary>
    static readonly TimeSpan SettleTime = TimeSpan.FromMinutes(10);

    /// <summary>If a check did not help, the next will not either, and each costs the replica a catch-up.</summary>
    static readonly TimeSpan RecurrencePause = TimeSpan.FromSeconds(30);

    Instant ownedSince;
    Instant? checkedAt, recurredAt;
    bool needsCheck;
    int growthFailures;
    (long Size, string Why)? failedGrowth;

    /// <summary>The file system is repaired here. Otherwise the replica gets a turn first, because only this disk may be bad.</summary>
    public bool KeepsOwner { get; private set; }

    public void OnNewOwner(Instant now)
    {
        ownedSince = now;
        needsCheck = false;
        KeepsOwner = false;
    }

    public void Observe(CopyStatus copy, Instant now)
    {
        if (!copy.HasErrors || needsCheck) return;
        needsCheck = true;
        if (now < checkedAt + SettleTime) recurredAt = now;
        KeepsOwner = now < ownedSince + SettleTime;
    }

    public bool Grows(LocalVolume volume, CopyStatus copy, ReplicaSession? replica) =>
        IsSmall(volume, copy) && WhyNotGrow(volume, copy, replica) is null && replica?.Peer.State != ReplicaState.Unknown;

    /// <summary>The volume could grow if its replica were on another node.</summary>
    public static bool OutgrowsReplica(LocalVolume volume, CopyStatus copy, ReplicaSession replica) =>
        IsSmall(volume, copy) && volume.Size - copy.Size is var more && copy.FreeSpace > more && replica.FreeSpace <= more;

    /// <summary>Null while it has to wait.</summary>
    public MountAlone? Mount(LocalVolume volume, VolumeGoals goals, Instant now) =>
        now < recurredAt + RecurrencePause ? null : new(goals.Grows ? volume.Size : 0, needsCheck);

    /// <param name="error">Null if it was mounted.</param>
    public void OnMounted(MountAlone mount, string? error, Instant now)
    {
        // A tool may only have been interrupted. After that the volume does without growing, so that the pods can run.
        if (error is not null && mount.Size > 0 && ++growthFailures >= MaxGrowthAttempts) failedGrowth = (mount.Size, error);
        if (error is not null) return;
        growthFailures = 0;
        if (mount.Checks)
        {
            checkedAt = now;
            failedGrowth = null;
        }
        needsCheck = false;
        KeepsOwner = false;
    }

    /// <summary>For the claim's status; empty if all is well.</summary>
    public string Obstacle(LocalVolume volume, CopyStatus copy, ReplicaSession? replica, Instant now) =>
        now < recurredAt + SettleTime ? "its file system had errors again after a check with e2fsck: check the disk, or restore a backup"
        : needsCheck ? "its file system has errors, and is checked with e2fsck"
        : IsSmall(volume, copy) && WhyNotGrow(volume, copy, replica) is { } why ? $"it cannot grow to {volume.Size >> 20} MiB: {why}"
        : "";

    static bool IsSmall(LocalVolume volume, CopyStatus copy) => copy.Size > 0 && volume.Size > copy.Size;

    /// <summary>A size that only this disk can hold would cost the second copy.</summary>
    string? WhyNotGrow(LocalVolume volume, CopyStatus copy, ReplicaSession? replica) =>
        failedGrowth?.Size == volume.Size ? failedGrowth.Value.Why
        : copy.FreeSpace <= volume.Size - copy.Size ? $"free some space on node {volume.Node}"
        : replica?.FreeSpace <= volume.Size - copy.Size ? $"free some space on node {replica.Node}"
        : null;
}
