using Gossip.Core.Ports;
using Gossip.Kubernetes.Draining;

namespace Gossip.Cli.Doctor;

/// <summary>Whether the disk of the data directory is nearly full.</summary>
static class DiskCheck
{
    const string Check = "disk";

    const string Fix = "Delete files or volumes that you do not need ('gossip volume list'), or enlarge the disk.";

    /// <summary>A tenth of a large disk is still plenty.</summary>
    const long PlentyBytes = 20L << 30;

    public static Finding Run(string data)
    {
        var existing = data;
        while (!Directory.Exists(existing) && Path.GetDirectoryName(existing) is { } parent) existing = parent;
        try
        {
            var drive = new DriveInfo(existing);
            return Of(data, new DiskRoom(new Bytes(drive.AvailableFreeSpace), new Bytes(drive.TotalSize)));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or ArgumentException)
        {
            return Finding.Warning(Check, $"cannot measure the disk of {data}: {error.Message}", "Check that it is mounted and readable.");
        }
    }

    static Finding Of(string data, DiskRoom room)
    {
        var free = $"{VolumeMove.Size(room.Free.Value)} of {VolumeMove.Size(room.Size.Value)} free";
        if (room.IsLow) return Finding.Error(Check, $"the disk of {data} is nearly full, so a node takes no new pods: {free}", Fix);
        return room.IsAmple && room.Free.Value >= Math.Min(room.Size.Value / 10, PlentyBytes)
            ? Finding.Ok(Check, $"{free} for {data}")
            : Finding.Warning(Check, $"the disk of {data} is nearly full: {free}", Fix);
    }
}
