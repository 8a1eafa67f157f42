using System.Globalization;
using System.Text;

namespace Gossip.Runtimes.Processes.Kernel;

/// <summary>Measures the memfds that processes hold open without mapping them. No process's own figures include those.</summary>
static class UnmappedMemory
{
    const string Prefix = "/memfd:";
    const int CurrentDirectory = -100, BlockSize = 512;

    /// <summary>Of <c>struct statx</c>, which has one layout on all architectures.</summary>
    const int StatusSize = 256, InodeOffset = 32, BlocksOffset = 48;

    const uint InodeAndBlocks = 0x100 | 0x400;

    /// <summary>In bytes. A file that several of them hold counts once.</summary>
    public static long Of(List<ProcessStat> processes)
    {
        Dictionary<string, long> byInode = [];
        foreach (var process in processes) Read(process.Pid, directory => AddOpenFiles(directory, byInode));
        foreach (var process in processes)
            if (byInode.Count > 0) Read(process.Pid, directory => RemoveMapped(directory, byInode));
        return byInode.Values.Sum();
    }

    static void AddOpenFiles(string directory, Dictionary<string, long> byInode)
    {
        var status = new byte[StatusSize];
        foreach (var descriptor in new DirectoryInfo($"{directory}/fd").EnumerateFileSystemInfos())
        {
            if (descriptor.LinkTarget?.StartsWith(Prefix, StringComparison.Ordinal) != true) continue;
            var path = Encoding.UTF8.GetBytes($"{descriptor.FullName}\0");
            if (SystemCalls.statx(CurrentDirectory, path, 0, InodeAndBlocks, status) != 0) continue;
            var inode = BitConverter.ToUInt64(status, InodeOffset).ToString(CultureInfo.InvariantCulture);
            byInode[inode] = BitConverter.ToInt64(status, BlocksOffset) * BlockSize;
        }
    }

    static void RemoveMapped(string directory, Dictionary<string, long> byInode)
    {
        foreach (var line in File.ReadLines($"{directory}/maps"))
            if (line.Contains(Prefix, StringComparison.Ordinal)) byInode.Remove(line.Split(' ')[4]);
    }

    static void Read(int pid, Action<string> read)
    {
        try
        {
            read(string.Create(CultureInfo.InvariantCulture, $"/proc/{pid}"));
        }
        catch (Exception gone) when (gone is IOException or UnauthorizedAccessException)
        {
            // It has ended, or has changed its user.
        }
    }
}
