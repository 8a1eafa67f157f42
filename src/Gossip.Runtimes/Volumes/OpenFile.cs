using System.Globalization;
using System.Runtime.InteropServices;
using System.Text;
using Microsoft.Win32.SafeHandles;
using static Gossip.SystemCalls;

namespace Gossip.Runtimes.Volumes;

/// <summary>The type bits of a file's mode.</summary>
enum FileType
{
    CharacterDevice = 0x2000,
    Directory = 0x4000,
    BlockDevice = 0x6000,
    Regular = 0x8000,
    Link = 0xA000,
}

/// <summary>
/// A file, directory or link, held by an <c>O_PATH</c> descriptor. Images and containers choose where their links point, and may change
/// them at any time, so their files are reached only through this: the kernel resolves each path inside a root, and what was checked is
/// what is used.
/// </summary>
/// <remarks>Errors: <see cref="IOException"/>.</remarks>
sealed class OpenFile : IDisposable
{
    const nint OpenAt2 = 437; // Linux 5.6; the same on every architecture
    const int CurrentDirectory = -100, EmptyPath = 0x1000, BasicStats = 0x7FF;
    const ulong PathOnly = 0x200000, CloseOnExec = 0x80000, ReadWrite = 2, NoControllingTerminal = 0x100;
    const ulong NoMagicLinks = 2, InRoot = 0x10;
    const int NoEntry = 2, TryAgain = 11, NotDirectory = 20;

    static readonly ulong NoFollow = RuntimeInformation.ProcessArchitecture is Architecture.Arm64 or Architecture.Arm ? 0x8000u : 0x20000u;

    readonly SafeFileHandle handle;
    readonly Status status;

    OpenFile(SafeFileHandle handle)
    {
        this.handle = handle;
        if (statx(Descriptor, [0], EmptyPath, BasicStats, MemoryMarshal.AsBytes(new Span<Status>(ref status))) == 0) return;
        var error = Error("statx");
        handle.Dispose();
        throw error;
    }

    public int Descriptor => (int)handle.DangerousGetHandle();

    /// <summary>Names this very file, for calls that take a path.</summary>
    public string Path => string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{Descriptor}");

    public FileType Type => (FileType)(status.Mode & 0xF000);
    public UnixFileMode Mode => (UnixFileMode)(status.Mode & 0xFFF);
    public uint User => status.User;
    public uint Group => status.Group;
    public long Length => status.Size;
    public (uint Major, uint Minor) Device => (status.Major, status.Minor);

    public DateTimeOffset Modified =>
        DateTimeOffset.FromUnixTimeSeconds(Math.Clamp(status.ModifiedSeconds, 0, DateTimeOffset.MaxValue.ToUnixTimeSeconds()));

    public string LinkTarget
    {
        get
        {
            Span<byte> target = stackalloc byte[4096]; // PATH_MAX
            var length = readlinkat(Descriptor, [0], target, target.Length);
            return length < 0 ? throw Error("readlink") : Encoding.UTF8.GetString(target[..(int)length]);
        }
    }

    /// <summary>A path that the node itself chose.</summary>
    public static OpenFile At(string path) =>
        TryOpen(CurrentDirectory, path, PathOnly, 0) is { } handle ? new(handle) : throw new IOException($"{path} does not exist");

    /// <summary>Resolves a path as if this directory were <c>/</c>. Null if nothing is there.</summary>
    public OpenFile? Find(string path, bool followsLast = true) =>
        TryOpen(Descriptor, path, PathOnly | (followsLast ? 0 : NoFollow), InRoot | NoMagicLinks) is { } found ? new(found) : null;

    /// <summary>One entry of this directory; a link is not followed. Null if it is absent.</summary>
    public OpenFile? Child(string name) => TryOpen(Descriptor, name, PathOnly | NoFollow, 0) is { } found ? new(found) : null;

    /// <summary>The entries of a directory, in order. Each is closed when the next is taken.</summary>
    public IEnumerable<(string Name, OpenFile File)> Entries()
    {
        foreach (var name in Directory.GetFileSystemEntries(Path).Select(System.IO.Path.GetFileName).Order(StringComparer.Ordinal))
        {
            using var entry = Find(name!, followsLast: false);
            if (entry is not null) yield return (name!, entry);
            else if (name!.Contains('\uFFFD')) throw new IOException($"the file name '{name}' is not UTF-8");
        }
    }

    /// <summary>Of a regular file. Unlike the framework's methods, this ignores the locks that a container holds.</summary>
    public FileStream OpenRead() => new(Reopen(0), FileAccess.Read, bufferSize: 0);

    public SafeFileHandle OpenTerminal() => Reopen(ReadWrite | NoControllingTerminal);

    public void ChangeOwner(uint user, uint group)
    {
        if (fchownat(Descriptor, [0], user, group, EmptyPath) != 0) throw Error("chown");
    }

    public void SetModified(DateTimeOffset time)
    {
        var seconds = (nint)time.ToUnixTimeSeconds();
        ReadOnlySpan<nint> accessedAndModified = [seconds, 0, seconds, 0];
        if (utimensat(CurrentDirectory, CString(Path), accessedAndModified, 0) != 0) throw Error("utimensat");
    }

    public void Dispose() => handle.Dispose();

    SafeFileHandle Reopen(ulong flags) => TryOpen(CurrentDirectory, Path, flags, 0) ?? throw new IOException("the file is gone");

    static SafeFileHandle? TryOpen(int directory, string path, ulong flags, ulong resolve)
    {
        if (path.Contains('\0')) return null;
        var name = CString(path);
        ReadOnlySpan<ulong> how = [flags | CloseOnExec, 0, resolve];
        while (true)
        {
            var descriptor = resolve == 0
                ? openat(directory, name, (int)how[0], 0) // also on kernels without openat2
                : OpenResolved(directory, name, how);
            if (descriptor >= 0) return new SafeFileHandle(descriptor, ownsHandle: true);
            var error = Marshal.GetLastPInvokeError();
            if (error is NoEntry or NotDirectory) return null;
            if (error != TryAgain) throw Error($"cannot open {path}"); // that one means that something was renamed or mounted meanwhile
        }
    }

    static unsafe nint OpenResolved(int directory, byte[] path, ReadOnlySpan<ulong> how)
    {
        fixed (byte* name = path)
        fixed (ulong* fields = how)
            return syscall(OpenAt2, directory, (nint)name, (nint)fields, how.Length * sizeof(ulong));
    }

    static IOException Error(string what) => new($"{what}: {Marshal.GetLastPInvokeErrorMessage()}");

    /// <summary><c>struct statx</c>, which has one layout on all architectures.</summary>
    [StructLayout(LayoutKind.Explicit, Size = 256)]
    struct Status
    {
        [FieldOffset(20)] public uint User;
        [FieldOffset(24)] public uint Group;
        [FieldOffset(28)] public ushort Mode;
        [FieldOffset(40)] public long Size;
        [FieldOffset(112)] public long ModifiedSeconds;
        [FieldOffset(128)] public uint Major;
        [FieldOffset(132)] public uint Minor;
    }
}
