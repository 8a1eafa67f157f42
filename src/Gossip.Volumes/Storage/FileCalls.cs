using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;
using static Gossip.SystemCalls;

namespace Gossip.Volumes.Storage;

/// <summary>The system calls on files that .NET lacks. Its own flush does not report errors.</summary>
static partial class FileCalls
{
    const int SeekData = 3, NoMoreData = 6, DontNeed = 4; // SEEK_DATA, ENXIO, POSIX_FADV_DONTNEED
    const int PunchHole = 3; // FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE

    /// <summary>The first offset from this one on that is not in a hole; <see cref="long.MaxValue"/> if there is none.</summary>
    public static long NextData(SafeFileHandle file, long offset) =>
        !OperatingSystem.IsLinux() ? offset
        : lseek(file, offset, SeekData) is >= 0 and var data ? data
        : Marshal.GetLastPInvokeError() == NoMoreData ? long.MaxValue
        : offset;

    /// <summary>Returns when the file or directory is on disk.</summary>
    /// <exception cref="IOException">It is not.</exception>
    public static void Sync(string path)
    {
        using var file = Open(path);
        if (fsync(file) != 0) throw Failed("sync", path);
    }

    /// <summary>After a failed write, the cache may hold bytes that the disk does not.</summary>
    public static void DropCache(string path)
    {
        using var file = Open(path);
        _ = Advise(file, 0, 0, DontNeed);
    }

    /// <summary>Fills the file's holes, so that later writes do not fail for lack of space.</summary>
    /// <exception cref="IOException">The disk has not enough.</exception>
    public static void Allocate(string path, long bytes)
    {
        using var file = File.OpenHandle(path, FileMode.Open, FileAccess.Write, FileShare.ReadWrite);
        if (fallocate(file, 0, 0, bytes) != 0) throw Failed("allocate", path);
    }

    /// <summary>Frees a range, which then reads as zeros. False if the file system cannot.</summary>
    public static bool TryPunchHole(SafeFileHandle file, long offset, long bytes) => fallocate(file, PunchHole, offset, bytes) == 0;

    /// <summary>The user that this process runs as.</summary>
    public static uint User() => geteuid();

    public static uint Group() => getegid();

    /// <summary>For reading, and without the lock that .NET takes.</summary>
    public static SafeFileHandle Open(string path)
    {
        const int ReadOnlyNotInherited = 0x80000; // O_RDONLY | O_CLOEXEC
        var descriptor = open(path, OperatingSystem.IsLinux() ? ReadOnlyNotInherited : 0);
        return descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Failed("open", path);
    }

    static IOException Failed(string action, string path) => new($"cannot {action} {path}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);
}
