using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Volumes.Storage;

/// <summary>The system calls on files that .NET lacks. Its own flush does not report errors.</summary>
static partial class FileCalls
{
    const int SeekData = 3, NoMoreData = 6, DontNeed = 4; // SEEK_DATA, ENXIO, POSIX_FADV_DONTNEED
    const int PunchHole = 3; // FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE

    /// <summary>The first offset from this one on that is not in a hole; <see cref="long.MaxValue"/> if there is none.</summary>
    public static long NextData(SafeFileHandle file, long offset) =>
        !OperatingSystem.IsLinux() ? offset
        : Seek(file, offset, SeekData) is >= 0 and var data ? data
        : Marshal.GetLastPInvokeError() == NoMoreData ? long.MaxValue
        : offset;

    /// <summary>Returns when the file or directory is on disk.</summary>
    /// <exception cref="IOException">It is not.</exception>
    public static void Sync(string path)
    {
        using var file = Open(path);
        if (Fsync(file) != 0) throw Failed("sync", path);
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
        if (Fallocate(file, 0, 0, bytes) != 0) throw Failed("allocate", path);
    }

    /// <summary>Frees a range, which then reads as zeros. False if the file system cannot.</summary>
    public static bool TryPunchHole(SafeFileHandle file, long offset, long bytes) => Fallocate(file, PunchHole, offset, bytes) == 0;

    /// <summary>The user that this process runs as.</summary>
    [LibraryImport("libc", EntryPoint = "geteuid")]
    public static partial uint User();

    [LibraryImport("libc", EntryPoint = "getegid")]
    public static partial uint Group();

    static SafeFileHandle Open(string path)
    {
        const int ReadOnlyNotInherited = 0x80000; // O_RDONLY | O_CLOEXEC
        var descriptor = Open(path, OperatingSystem.IsLinux() ? ReadOnlyNotInherited : 0);
        return descriptor >= 0 ? new SafeFileHandle(descriptor, ownsHandle: true) : throw Failed("open", path);
    }

    static IOException Failed(string action, string path) => new($"cannot {action} {path}: {Marshal.GetLastPInvokeErrorMessage()}");

    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Open(string path, int flags);

    [LibraryImport("libc", EntryPoint = "lseek", SetLastError = true)]
    private static partial long Seek(SafeFileHandle file, long offset, int whence);

    [LibraryImport("libc", EntryPoint = "fsync", SetLastError = true)]
    private static partial int Fsync(SafeFileHandle file);

    [LibraryImport("libc", EntryPoint = "posix_fadvise")]
    private static partial int Advise(SafeFileHandle file, long offset, long length, int advice);

    [LibraryImport("libc", EntryPoint = "fallocate", SetLastError = true)]
    private static partial int Fallocate(SafeFileHandle file, int mode, long offset, long length);
}
