using System.Buffers;
using System.Globalization;
using System.Text;
using Microsoft.Win32.SafeHandles;
using static Gossip.Images.Layers.Libc;
using static Gossip.SystemCalls;

namespace Gossip.Images.Layers;

/// <summary>
/// A directory, held by its descriptor. What changes an entry takes a single name and follows no link, so it cannot reach outside.
/// The name <c>.</c> is the directory itself. Errors are IOExceptions.
/// </summary>
sealed class OpenDirectory : IDisposable
{
    public const string Self = ".";
    const int MaxAttributeBytes = 64 * 1024;

    readonly int descriptor;

    OpenDirectory(int parent, byte[] name) => descriptor = (int)Check(openat(parent, name, Libc.OpenDirectory, 0), "open a directory");

    public static OpenDirectory At(string path) => new(WorkingDirectory, Encoding.UTF8.GetBytes($"{path}/.\0"));

    public OpenDirectory Open(string name) => new(descriptor, Single(name));

    /// <summary>Null if there is none.</summary>
    /// <param name="path">All but its last part must be known to be directories, as for each method that takes a path.</param>
    public FileStatus? Status(string path) => ReadStatus(descriptor, Bytes(path), NoFollow, out var status) == 0 ? status
        : Error == NoEntry ? null
        : throw Failure("look it up");

    public string ReadLink(string path)
    {
        Span<byte> target = stackalloc byte[4096];
        return Encoding.Latin1.GetString(target[..(int)Check(readlinkat(descriptor, Bytes(path), target, target.Length), "read a link")]);
    }

    /// <summary>Entries may be removed meanwhile.</summary>
    public IEnumerable<string> Names()
    {
        using var listing = Open(Self);
        foreach (var name in listing.ListOnce()) yield return name;
    }

    public SafeFileHandle CreateFile(string name) =>
        new((nint)Check(openat(descriptor, Single(name), CreateNew, 0x180), "create it"), ownsHandle: true);

    /// <summary>Null if it is not a regular file. A device or pipe is not opened, even if it takes the name meanwhile.</summary>
    public SafeFileHandle? OpenRegular(string name, bool writes, out FileStatus status)
    {
        const int EmptyPath = 0x1000, CloseOnExec = 0x80000;
        var path = (int)Check(openat(descriptor, Single(name), OpenPath, 0), "open it");
        using var owner = new SafeFileHandle(path, ownsHandle: true);
        Check(ReadStatus(path, [0], EmptyPath, out status), "look it up");
        if (status.Type != FileStatus.Regular) return null;
        var same = Bytes(string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{path}"));
        return new((nint)Check(openat(WorkingDirectory, same, CloseOnExec | (writes ? 1 : 0), 0), "open it"), ownsHandle: true);
    }

    /// <summary>Replaces what has the new name, unless that is a directory.</summary>
    public void Rename(string name, string to) => Check(renameat(descriptor, Single(name), descriptor, Single(to)), "replace it");

    public void CreateDirectory(string name) => Check(mkdirat(descriptor, Single(name), 0x1C0), "create a directory");

    public void CreateSymlink(string name, string target) => Check(symlinkat(Bytes(target), descriptor, Single(name)), "create the link");

    public void CreateHardLink(string name, OpenDirectory from, string path) =>
        Check(linkat(from.descriptor, Bytes(path), descriptor, Single(name), 0), "create the hard link");

    public void CreateNode(string name, uint type, (uint Major, uint Minor) device = default)
    {
        if (device.Major > 0xFFF || device.Minor > 0xFFFFF) throw new InvalidDataException("its device number is out of range");
        var number = (device.Major << 8) | (device.Minor & 0xFF) | ((device.Minor & ~0xFFu) << 12);
        Check(mknodat(descriptor, Single(name), type, number), "create a special file in the data directory");
    }

    /// <summary>With all that is in it. Nothing if there is none.</summary>
    public void Remove(string name)
    {
        if (unlinkat(descriptor, Single(name), 0) == 0 || Error == NoEntry) return;
        if (Error != IsDirectory) throw Failure("remove a file");
        using (var directory = Open(name))
            foreach (var child in directory.ListOnce()) directory.Remove(child);
        Check(unlinkat(descriptor, Single(name), RemoveDirectory), "remove a directory");
    }

    public void RemoveIfEmpty(string name)
    {
        if (unlinkat(descriptor, Single(name), RemoveDirectory) != 0 && Error != NotEmpty) throw Failure("remove a directory");
    }

    public void SetOwner(string name, uint user, uint group) =>
        Check(fchownat(descriptor, Single(name), user, group, NoFollow), $"set the owner {user}:{group}");

    /// <summary>Not for a symbolic link, which has no mode of its own.</summary>
    public void SetMode(string name, uint mode) => Check(fchmodat(descriptor, Single(name), mode, 0), "set the mode");

    public void SetTime(string name, UnixTime time)
    {
        var seconds = (nint)time.Seconds;
        var nanoseconds = (nint)time.Nanoseconds;
        Check(utimensat(descriptor, Single(name), [seconds, nanoseconds, seconds, nanoseconds], NoFollow), "set the time");
    }

    /// <summary>False if such a file cannot have it here. Engines go on without it, such as for the attributes of macOS.</summary>
    public bool TrySetAttribute(string name, string attribute, byte[] value)
    {
        if (lsetxattr(PathOf(Checked(name)), Bytes(attribute), value, value.Length, 0) == 0) return true;
        if (Error == NotSupported || (Error == NotPermitted && attribute.StartsWith("user.", StringComparison.Ordinal))) return false;
        throw Failure($"set the extended attribute {TarEntry.Show(attribute)}");
    }

    public void RemoveAttribute(string name, string attribute)
    {
        if (lremovexattr(PathOf(Checked(name)), Bytes(attribute)) != 0 && Error is not (NoData or NotSupported))
            throw Failure($"remove the extended attribute {TarEntry.Show(attribute)}");
    }

    public bool HasAttribute(string path, string attribute) => lgetxattr(PathOf(path), Bytes(attribute), [], 0) >= 0;

    public List<(string Name, byte[] Value)> ReadAttributes(string path)
    {
        var (file, buffer) = (PathOf(path), ArrayPool<byte>.Shared.Rent(MaxAttributeBytes));
        try
        {
            var length = llistxattr(file, buffer, MaxAttributeBytes);
            if (length < 0 && Error == NotSupported) return [];
            var names = Encoding.Latin1.GetString(buffer, 0, (int)Check(length, "list extended attributes"));
            return [.. names.Split('\0', StringSplitOptions.RemoveEmptyEntries).Select(name => (name, Value(name)))];
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }

        byte[] Value(string name) => buffer[..(int)Check(lgetxattr(file, Bytes(name), buffer, MaxAttributeBytes), "read an attribute")];
    }

    /// <summary>Returns when all that was written to this file system survives a power cut. It costs far less than a sync a file.</summary>
    public void SyncFileSystem() => Check(syncfs(descriptor), "write to the disk");

    public void Dispose() => _ = close(descriptor);

    /// <summary>It moves the descriptor's position to the end.</summary>
    IEnumerable<string> ListOnce()
    {
        const int LengthAt = 16, NameAt = 19; // struct linux_dirent64
        var buffer = new byte[2048];
        while (Check(getdents64(descriptor, buffer), "list a directory") is > 0 and var length)
            for (var at = 0; at < length; at += BitConverter.ToUInt16(buffer, at + LengthAt))
                if (TarHeader.Text(buffer.AsSpan(at + NameAt)) is not ("." or "..") and var name) yield return name;
    }

    /// <summary>The calls for extended attributes take no directory.</summary>
    byte[] PathOf(string path) => Bytes(string.Create(CultureInfo.InvariantCulture, $"/proc/self/fd/{descriptor}/{path}"));

    static byte[] Single(string name) => Bytes(Checked(name));

    static string Checked(string name) => name is "" or ".." || name.AsSpan().ContainsAny('/', '\0')
        ? throw new ArgumentException($"{TarEntry.Show(name)} is not a single name", nameof(name))
        : name;
}
