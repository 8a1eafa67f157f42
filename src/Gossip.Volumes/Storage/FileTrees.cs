using System.Text;
using Gossip.Images.Layers;

namespace Gossip.Volumes.Storage;

/// <summary>Works on a file or a whole directory, and follows no link in it. Names are as in <see cref="TarEntry"/>.</summary>
static class FileTrees
{
    /// <summary>Each level takes a descriptor and a stack frame.</summary>
    public const int MaxDepth = 256;

    public const uint OwnerAll = 0b111_000_000;

    /// <exception cref="VolumeException">This system lacks the calls.</exception>
    public static void CheckSystem(string node)
    {
        if (!Libc.IsSupported) throw new VolumeException($"node {node} cannot copy or move volumes: that needs 64-bit Linux");
    }

    public static string NameOf(string text) => Encoding.Latin1.GetString(Encoding.UTF8.GetBytes(text));

    public static OpenDirectory OpenParent(string path, out string name)
    {
        name = NameOf(Path.GetFileName(path));
        return OpenDirectory.At(Path.GetDirectoryName(path)!);
    }

    public static VolumeException Error(string path, Exception cause) =>
        new($"{TarEntry.Show(path.TrimStart('/') is { Length: > 0 } inside ? inside : ".")}: {cause.Message}");

    /// <summary>Without SELinux labels, which belong to the machine.</summary>
    public static List<(string Name, byte[] Value)> ExtendedAttributes(OpenDirectory parent, string name) =>
        parent.ReadAttributes(name).FindAll(attribute => attribute.Name != "security.selinux");

    /// <summary>What it takes on the disk.</summary>
    public static long AllocatedBytes(string path, CancellationToken cancel)
    {
        var counted = new HashSet<ulong>();
        using var top = OpenParent(VolumeCalls.RealPath(path), out var root);
        return Count(top, root, 0);

        long Count(OpenDirectory parent, string name, int depth)
        {
            cancel.ThrowIfCancellationRequested();
            if (parent.Status(name) is not { } status) return 0;
            if (!status.IsDirectory) return status.Links == 1 || counted.Add(status.Inode) ? status.AllocatedBytes : 0;
            using var entry = SourceEntry.Open(parent, name, new string('/', depth) + name);
            return status.AllocatedBytes + (entry?.Names.Sum(child => Count(entry.Directory!, child, depth + 1)) ?? 0);
        }
    }

    /// <summary>Nothing if it does not exist. No pod may use it.</summary>
    public static void Remove(string path)
    {
        if (!Directory.Exists(Path.GetDirectoryName(path))) return;
        using var parent = OpenParent(path, out var name);
        Remove(parent, name);
    }

    /// <inheritdoc cref="Remove(string)"/>
    public static void Remove(OpenDirectory parent, string name)
    {
        if (parent.Status(name) is { IsDirectory: true })
        {
            parent.SetMode(name, OwnerAll); // without root, a read-only directory cannot be emptied
            using var directory = parent.Open(name);
            foreach (var child in directory.Names()) Remove(directory, child);
        }
        parent.Remove(name);
    }
}
