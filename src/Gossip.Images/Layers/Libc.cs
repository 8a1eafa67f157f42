using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using static Gossip.SystemCalls;

namespace Gossip.Images.Layers;

/// <summary>The calls of 64-bit Linux that unpacking needs. Names are bytes: see <see cref="Bytes"/>.</summary>
static partial class Libc
{
    public const int NotPermitted = 1, NoEntry = 2, IsDirectory = 21, NotEmpty = 39, NoData = 61, NotSupported = 95;
    public const int WorkingDirectory = -100, NoFollow = 0x100, RemoveDirectory = 0x200; // AT_*
    public const int CreateNew = 0x1 | 0x40 | 0x80 | 0x80000; // O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC

    static readonly Architecture Machine = RuntimeInformation.ProcessArchitecture;

    /// <summary>O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC.</summary>
    public static int OpenDirectory { get; } = (Machine == Architecture.Arm64 ? 0xC000 : 0x30000) | 0x80000;

    /// <summary>O_PATH | O_NOFOLLOW | O_CLOEXEC.</summary>
    public static int OpenPath { get; } = 0x200000 | (Machine == Architecture.Arm64 ? 0x8000 : 0x20000) | 0x80000;

    public static bool IsSupported =>
        OperatingSystem.IsLinux() && Machine is Architecture.X64 or Architecture.Arm64 or Architecture.RiscV64 or Architecture.LoongArch64;

    public static int Error => Marshal.GetLastPInvokeError();

    /// <summary>A C string with one byte for each character.</summary>
    public static byte[] Bytes(string name)
    {
        var bytes = new byte[name.Length + 1];
        Encoding.Latin1.GetBytes(name, bytes);
        return bytes;
    }

    /// <exception cref="IOException">The result is negative.</exception>
    public static long Check(long result, string action) => result >= 0 ? result : throw Failure(action);

    public static IOException Failure(string action) => new($"cannot {action}: {Marshal.GetPInvokeErrorMessage(Error)}", Error);

    // Older C libraries export neither of these two.
    public static unsafe long mknodat(int directory, byte[] name, uint mode, long device)
    {
        fixed (byte* path = name) return syscall(Machine == Architecture.X64 ? 259 : 33, directory, (nint)path, (nint)mode, (nint)device);
    }

    public static unsafe long getdents64(int directory, byte[] buffer)
    {
        fixed (byte* entries = buffer) return syscall(Machine == Architecture.X64 ? 217 : 61, directory, (nint)entries, buffer.Length, 0);
    }

    public static int ReadStatus(int directory, byte[] name, int flags, out FileStatus status)
    {
        const uint BasicStats = 0x7FF;
        status = default;
        return statx(directory, name, flags, BasicStats, MemoryMarshal.AsBytes(new Span<FileStatus>(ref status)));
    }

    [LibraryImport("libc", SetLastError = true)] public static partial int mkdirat(int directory, byte[] name, uint mode);
    [LibraryImport("libc", SetLastError = true)] public static partial int symlinkat(byte[] target, int directory, byte[] name);
    [LibraryImport("libc", SetLastError = true)] public static partial int linkat(int from, byte[] old, int to, byte[] name, int flags);
    [LibraryImport("libc", SetLastError = true)] public static partial int renameat(int from, byte[] old, int to, byte[] name);
    [LibraryImport("libc", SetLastError = true)] public static partial int unlinkat(int directory, byte[] name, int flags);
    [LibraryImport("libc", SetLastError = true)] public static partial int fchmodat(int directory, byte[] name, uint mode, int flags);
    [LibraryImport("libc", SetLastError = true)] public static partial int lremovexattr(byte[] path, byte[] name);
    [LibraryImport("libc", SetLastError = true)] public static partial long llistxattr(byte[] path, Span<byte> names, long size);
    [LibraryImport("libc", SetLastError = true)] public static partial int syncfs(int file);
    [LibraryImport("libc", SetLastError = true)] public static partial int ftruncate(SafeFileHandle file, long length);

    [LibraryImport("libc", SetLastError = true)]
    public static partial long pwrite(SafeFileHandle file, ReadOnlySpan<byte> data, long count, long offset);

    [LibraryImport("libc", SetLastError = true)]
    public static partial int lsetxattr(byte[] path, byte[] name, byte[] value, long size, int flags);

    [LibraryImport("libc", SetLastError = true)]
    public static partial long lgetxattr(byte[] path, byte[] name, Span<byte> value, long size);
}

/// <summary>The used fields of <c>struct statx</c>.</summary>
[StructLayout(LayoutKind.Explicit, Size = 256)]
readonly struct FileStatus
{
    public const uint Fifo = 0x1000, CharacterDevice = 0x2000, Directory = 0x4000, BlockDevice = 0x6000, Symlink = 0xA000;
    public const uint Regular = 0x8000;

    [FieldOffset(16)] public readonly uint Links;
    [FieldOffset(20)] public readonly uint User;
    [FieldOffset(24)] public readonly uint Group;
    [FieldOffset(28)] readonly ushort mode;
    [FieldOffset(32)] public readonly ulong Inode;
    [FieldOffset(40)] public readonly long Size;
    [FieldOffset(48)] readonly long blocks;
    [FieldOffset(112)] readonly long seconds;
    [FieldOffset(120)] readonly uint nanoseconds;
    [FieldOffset(128)] readonly ulong device;

    public uint Type => mode & 0xF000u;
    public long AllocatedBytes => blocks * 512;
    public (uint Major, uint Minor) Device => ((uint)device, (uint)(device >> 32));
    public uint Permissions => mode & 0xFFFu;
    public UnixTime Modified => new(seconds, nanoseconds);
    public bool IsDirectory => (mode & 0xF000) == Directory;
    public bool IsSymlink => (mode & 0xF000) == Symlink;

    /// <summary>How overlayfs marks a deleted file.</summary>
    public bool IsWhiteout => (mode & 0xF000) == CharacterDevice && device == 0;
}
