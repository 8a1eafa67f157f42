using Gossip.Images.Layers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Backups;

/// <summary>What the files in a directory take. Pods may change them meanwhile, and no link is followed.</summary>
sealed class TreeUsage
{
    readonly HashSet<ulong> linked = [];
    long mostHoles;

    /// <summary>Of their data, in whole blocks.</summary>
    public long Bytes { get; private set; }

    public long Inodes { get; private set; }

    /// <summary>What sparse files are longer than their data.</summary>
    public long Holes { get; private set; }

    public string SparsestFile { get; private set; } = "";

    /// <summary>Directories below <see cref="FileTrees.MaxDepth"/> are not counted.</summary>
    public bool IsTooDeep { get; private set; }

    /// <param name="blockSize">Of the file system that they are to be on.</param>
    public static TreeUsage Of(string directory, long blockSize, CancellationToken cancel)
    {
        var usage = new TreeUsage();
        if (!Libc.IsSupported) return usage;
        using var top = OpenDirectory.At(directory);
        usage.Add(top, "", blockSize, cancel);
        return usage;
    }

    void Add(OpenDirectory directory, string path, long blockSize, CancellationToken cancel)
    {
        const int EntryHeader = 12, MaxInlineLink = 59; // as in ext4
        var listing = 1L;
        foreach (var name in directory.Names().ToArray())
        {
            cancel.ThrowIfCancellationRequested();
            listing += EntryHeader + name.Length;
            if (directory.Status(name) is not { } status || !status.IsDirectory && status.Links > 1 && !linked.Add(status.Inode)) continue;
            Inodes++;
            if (status.IsDirectory) AddDirectory(directory, name, $"{path}/{name}", blockSize, cancel);
            else if (status.IsSymlink) Bytes += status.Size > MaxInlineLink ? Blocks(status.Size) : 0;
            else AddFile(status, name);
        }
        Bytes += Blocks(listing);

        long Blocks(long bytes) => (bytes + blockSize - 1) / blockSize * blockSize;

        void AddFile(FileStatus status, string name)
        {
            var data = Math.Min(status.Size, status.AllocatedBytes);
            var holes = status.Size - data;
            Bytes += Blocks(data);
            Holes += Math.Min(holes, long.MaxValue - Holes);
            if (holes <= mostHoles) return;
            mostHoles = holes;
            SparsestFile = TarEntry.Show($"{path}/{name}");
        }
    }

    void AddDirectory(OpenDirectory parent, string name, string path, long blockSize, CancellationToken cancel)
    {
        if (path.AsSpan().Count('/') >= FileTrees.MaxDepth - 1)
        {
            IsTooDeep = true;
            return;
        }
        try
        {
            using var directory = parent.Open(name);
            Add(directory, path, blockSize, cancel);
        }
        catch (IOException)
        {
            // It was removed or replaced.
        }
    }
}
