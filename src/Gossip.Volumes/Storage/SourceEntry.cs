using Gossip.Images.Layers;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Volumes.Storage;

/// <summary>An entry of a directory that a pod may change while it is read. No link is followed.</summary>
sealed class SourceEntry : IDisposable
{
    FileStatus status;

    public FileStatus Status => status;

    /// <summary>Of a regular file.</summary>
    public SafeFileHandle? File { get; private set; }

    public OpenDirectory? Directory { get; private set; }

    /// <summary>Of a directory, in order.</summary>
    public string[] Names { get; private set; } = [];

    public string LinkTarget { get; private set; } = "";

    public List<(string Name, byte[] Value)> Extended { get; private set; } = [];

    /// <summary>Null if it is gone, or was replaced while it was opened.</summary>
    /// <param name="path">For errors.</param>
    public static SourceEntry? Open(OpenDirectory parent, string name, string path)
    {
        if (parent.Status(name) is not { } found) return null;
        var entry = new SourceEntry { status = found };
        try
        {
            if (path.AsSpan().Count('/') > FileTrees.MaxDepth) throw new IOException($"it is over {FileTrees.MaxDepth} directories deep");
            if (found.IsSymlink) entry.LinkTarget = parent.ReadLink(name);
            else if (found.IsDirectory) entry.Names = [.. (entry.Directory = parent.Open(name)).Names().Order(StringComparer.Ordinal)];
            else if (found.Type == FileStatus.Regular)
                entry.File = parent.OpenRegular(name, writes: false, out entry.status) ?? throw new IOException("it was replaced");
            entry.Extended = FileTrees.ExtendedAttributes(parent, name);
            return entry;
        }
        catch (IOException error)
        {
            entry.Dispose();
            return parent.Status(name) is { } now && (now.Inode, now.Type, now.Modified) == (found.Inode, found.Type, found.Modified)
                ? throw FileTrees.Error(path, error)
                : null;
        }
    }

    /// <returns>Less than the buffer's length only at the file's end.</returns>
    public int Read(Span<byte> buffer, long offset)
    {
        var filled = 0;
        while (filled < buffer.Length && RandomAccess.Read(File!, buffer[filled..], offset + filled) is > 0 and var read) filled += read;
        return filled;
    }

    public void Dispose()
    {
        File?.Dispose();
        Directory?.Dispose();
    }
}
