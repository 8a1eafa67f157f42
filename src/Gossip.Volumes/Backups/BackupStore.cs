using System.Collections.Immutable;
using System.Security.Cryptography;
using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Node.Streams;

namespace Gossip.Volumes.Backups;

/// <summary>Reads and writes the settings and the status of backups.</summary>
sealed class BackupStore(ClusterLink cluster)
{
    static readonly TimeSpan RetryDelay = TimeSpan.FromMilliseconds(250), MaxWait = TimeSpan.FromSeconds(30);

    public long Now => cluster.Time.GetUtcNow().ToUnixTimeMilliseconds();

    /// <summary>With a change that has just been made through another node.</summary>
    public async Task<BackupSettings?> SettingsAsync(CancellationToken cancel) =>
        BackupSettings.Of(await RefreshAsync(BackupSchedule.Settings, cancel));

    public async Task<BackupStatus> StatusAsync(CancellationToken cancel) => BackupStatus.Of(await RefreshAsync(BackupStatus.Name, cancel));

    public async Task<VolumeExclusions> ExclusionsAsync(CancellationToken cancel) =>
        VolumeExclusions.Of(await RefreshAsync(BackupSchedule.Settings, cancel));

    public Task SaveAsync(BackupSettings settings, VolumeExclusions exclusions, CancellationToken cancel) =>
        WriteAsync(BackupSchedule.Settings, _ => [.. settings.ToFields(), exclusions.ToField()], cancel);

    /// <summary>A compare-and-swap, so of two nodes that reach each other only one begins a backup.</summary>
    /// <param name="change">Returns null to leave it.</param>
    /// <returns>Null if it was left.</returns>
    public async Task<BackupStatus?> UpdateAsync(Func<BackupStatus, ClusterView, BackupStatus?> change, CancellationToken cancel)
    {
        BackupStatus? written = null;
        await WriteAsync(BackupStatus.Name, view =>
        {
            written = change(BackupStatus.Of(view), view);
            if (written is { Cluster: "" }) written = written with { Cluster = RandomNumberGenerator.GetHexString(8, lowercase: true) };
            return written?.ToFields();
        }, cancel);
        return written;
    }

    async Task<ClusterView> RefreshAsync(ObjectName name, CancellationToken cancel)
    {
        await cluster.Ask(new RefreshObject(name), cancel);
        return await cluster.LookAsync(cancel);
    }

    async Task WriteAsync(ObjectName name, Func<ClusterView, ImmutableArray<ObjectField>?> change, CancellationToken cancel)
    {
        for (var started = cluster.Time.GetTimestamp(); ; await Task.Delay(RetryDelay, cluster.Time, cancel))
        {
            var view = await RefreshAsync(name, cancel);
            if (change(view) is not { } fields) return;
            Request write = view.ObjectIndex.Find(name) is { } stored
                ? new ReplaceObject(name, stored.Version, fields)
                : new CreateObject(name, "v1", fields);
            if (await cluster.Ask(write, cancel) is not Refused refused) return;
            if (cluster.Time.GetElapsedTime(started) > MaxWait) throw new VolumeException($"cannot write {name}: {refused.Message}");
        }
    }
}
