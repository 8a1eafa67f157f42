namespace Gossip.Volumes.Backups;

/// <summary>A snapshot needs data that is missing or corrupt.</summary>
sealed class DamagedSnapshotException(string snapshot, string message) : IOException(message)
{
    public string Snapshot => snapshot;

    /// <summary>Tells damage from the other failures of a read.</summary>
    /// <param name="what">The snapshot's content, for the message.</param>
    public static async Task GuardAsync(string snapshot, string what, Task reading)
    {
        try
        {
            await reading;
        }
        catch (ResticException failed) when (failed.Errors.ShowsDamage)
        {
            throw new DamagedSnapshotException(snapshot, $"the backup of {what} is damaged ({failed.Errors})");
        }
    }
}
