using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci.Files;

/// <summary>Fills a volume from a directory of an image. A running container may be changing the volume, so no link is followed.</summary>
static class TreeCopy
{
    /// <summary>Each level holds descriptors and stack.</summary>
    public const int MaxDepth = 256;

    /// <summary>Copies files, directories and links with their owners, modes and times, and those of the directory itself.</summary>
    /// <exception cref="IOException">It was not copied completely.</exception>
    public static void Copy(OpenFile from, OpenFile to, int depth = 0)
    {
        if (depth > MaxDepth) throw new IOException($"the image has directories nested more than {MaxDepth} deep");
        foreach (var (name, source) in from.Entries()) CopyEntry(source, to, name, depth);
        CopyAttributes(from, to);
    }

    /// <summary>Copies one file, directory or link into a directory.</summary>
    /// <inheritdoc cref="Copy" path="/exception"/>
    public static void CopyEntry(OpenFile source, OpenFile to, string name, int depth = 0)
    {
        var path = $"{to.Path}/{name}";
        if (source.Type == FileType.Link)
        {
            File.CreateSymbolicLink(path, source.LinkTarget);
            VolumeCalls.ChangeOwner(path, source.User, source.Group);
        }
        if (source.Type is not (FileType.Directory or FileType.Regular)) return;
        if (source.Type == FileType.Directory) Directory.CreateDirectory(path);
        else CopyContent(source, path);
        using var copy = to.Find(name, followsLast: false);
        if (copy?.Type != source.Type) throw new IOException($"'{name}' was replaced while the volume was filled");
        if (source.Type == FileType.Directory) Copy(source, copy, depth + 1);
        else CopyAttributes(source, copy);
    }

    static void CopyContent(OpenFile source, string path)
    {
        using var content = source.OpenRead();
        using var copy = new FileStream(path, FileMode.CreateNew, FileAccess.Write);
        content.CopyTo(copy);
    }

    static void CopyAttributes(OpenFile from, OpenFile to)
    {
        to.ChangeOwner(from.User, from.Group); // first, since it clears the setuid bit
        VolumeCalls.Chmod(to.Path, (int)from.Mode);
        to.SetModified(from.Modified);
    }
}
