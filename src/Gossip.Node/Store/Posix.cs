using System.Runtime.InteropServices;
using Gossip.Core.Primitives;
using Microsoft.Win32.SafeHandles;
using static Gossip.SystemCalls;

namespace Gossip.Node.Store;

/// <summary>Calls of the system that .NET does not make, or whose errors it does not tell.</summary>
static class Posix
{
    const int Interrupted = 4; // EINTR
    const int CloseOnExec = 0x80000, CloseOnExecMac = 0x1000000; // O_CLOEXEC

    // man 2 statx: AT_FDCWD, the bits of its mask, and where in its answer the fields lie.
    const int WorkingFolder = -100, StatInode = 0x100, StatChange = 0x80, StatBirth = 0x800, InodeAt = 32, BirthAt = 80, ChangeAt = 96;
    const int StatSize = 0x200, SizeAt = 40, DeviceAt = 136;

    /// <summary>Returns when everything written to the file survives a power cut.</summary>
    /// <remarks>.NET's own flushes swallow the errors of fsync.</remarks>
    /// <exception cref="IOException">It may not; its HResult is the system's error number.</exception>
    public static void Sync(SafeFileHandle file)
    {
        if (!OperatingSystem.IsLinux()) RandomAccess.FlushToDisk(file); // macOS: empties the drive's cache as well; Windows: throws
        if (OperatingSystem.IsWindows()) return;
        while (fsync(file) != 0)
            if (Marshal.GetLastPInvokeError() is var error and not Interrupted)
                throw new IOException($"fsync: {Marshal.GetPInvokeErrorMessage(error)}", error);
    }

    /// <summary>A rename or a removal is durable only when its folder is; .NET opens no folders.</summary>
    /// <exception cref="IOException">As <see cref="Sync"/>.</exception>
    public static void SyncFolder(string path)
    {
        if (OperatingSystem.IsWindows()) return; // NTFS journals its folders
        var descriptor = open(path, OperatingSystem.IsLinux() ? CloseOnExec : OperatingSystem.IsMacOS() ? CloseOnExecMac : 0);
        if (descriptor < 0) throw new IOException($"cannot open the directory {path}", Marshal.GetLastPInvokeError());
        using var folder = new SafeFileHandle(descriptor, ownsHandle: true);
        Sync(folder);
    }

    /// <summary>The device and inode of an open file, which no other open file of this machine has. Null if they are unknown.</summary>
    public static byte[]? InodeOf(SafeFileHandle file)
    {
        const int EmptyPath = 0x1000;
        Span<byte> stat = stackalloc byte[256];
        if (!OperatingSystem.IsLinux() || statx((int)file.DangerousGetHandle(), [0], EmptyPath, StatInode, stat) != 0) return null;
        return (BitConverter.ToUInt32(stat) & StatInode) == 0 ? null : [.. stat.Slice(DeviceAt, 8), .. stat.Slice(InodeAt, 8)];
    }

    /// <summary>The device and inode, and the length, each null if unknown. Null if there is no such file.</summary>
    public static (UInt128? Inode, long? Length)? Stat(string path)
    {
        const int Wanted = StatInode | StatSize;
        Span<byte> stat = stackalloc byte[256];
        if (OperatingSystem.IsLinux() && statx(WorkingFolder, CString(path), 0, Wanted, stat) == 0
            && (BitConverter.ToUInt32(stat) & Wanted) == Wanted)
            return (
                new UInt128(BitConverter.ToUInt64(stat[DeviceAt..]), BitConverter.ToUInt64(stat[InodeAt..])),
                BitConverter.ToInt64(stat[SizeAt..]));
        var file = new FileInfo(path);
        if (!file.Exists) return null;
        // Windows may report an old length for an open file, but lets nobody replace it. A link has a length of its own.
        return (null, OperatingSystem.IsWindows() || file.LinkTarget is not null ? null : file.Length);
    }

    /// <summary>
    /// Two numbers that no copy of this very file has, not even one with all times preserved. The first it keeps when it is renamed or
    /// written to: its inode and the time of its birth. The second it keeps while nobody touches it: the time of its last change, which
    /// nobody can set.
    /// </summary>
    public static (ulong Identity, ulong Change) IdentityOf(string path)
    {
        Span<byte> stat = stackalloc byte[256];
        if (OperatingSystem.IsLinux() && statx(WorkingFolder, CString(path), 0, StatInode | StatBirth | StatChange, stat) == 0)
            return (
                StableHash.Of(stat.Slice(InodeAt, 8)) ^ StableHash.Of(stat.Slice(BirthAt, 12)), StableHash.Of(stat.Slice(ChangeAt, 12)));
        return ((ulong)File.GetCreationTimeUtc(path).Ticks, (ulong)File.GetLastWriteTimeUtc(path).Ticks);
    }
}
