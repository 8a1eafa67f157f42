using System.Globalization;

namespace Gossip.Volumes.Backups;

/// <summary>
/// Lends a restore half of the blocks that ext4 keeps back for itself. The same files can take a few more blocks than they did, so a
/// volume that was full would not fit in its own size.
/// </summary>
sealed class ReservedBlocks(string setting, long blocks) : IDisposable
{
    /// <param name="path">In a volume's own file system.</param>
    /// <returns>Null if there is nothing to borrow.</returns>
    public static ReservedBlocks? Borrow(string path)
    {
        try
        {
            var real = VolumeCalls.RealPath(path) + "/";
            var mount = MountTable.Read().LastOrDefault(one => real.StartsWith(one.Path + "/", StringComparison.Ordinal));
            var device = Path.GetFileName(VolumeCalls.RealPath($"/sys/dev/block/{mount.Device}"));
            if (!device.StartsWith("loop", StringComparison.Ordinal)) return null;
            var setting = $"/sys/fs/ext4/{device}/reserved_clusters";
            var blocks = long.Parse(File.ReadAllText(setting), CultureInfo.InvariantCulture);
            Write(setting, blocks / 2);
            return new ReservedBlocks(setting, blocks);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    public void Dispose()
    {
        try
        {
            Write(setting, blocks);
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            // It is unmounted, and the next mount begins with the default.
        }
    }

    static void Write(string setting, long blocks) => File.WriteAllText(setting, blocks.ToString(CultureInfo.InvariantCulture));
}
