using Gossip.Images.Storage;

namespace Gossip.Images.Layers;

/// <summary>
/// Applies a layer's entries to an empty directory, so that overlayfs shows the same tree over the lower layers as if the archives had
/// been extracted one over another. Source: "Applying Changesets" in the OCI image specification.
/// </summary>
sealed class LayerWriter : IDisposable
{
    const string WhiteoutPrefix = ".wh.", OpaqueMarker = ".wh..wh..opq";
    const string AccessAcl = "system.posix_acl_access", DefaultAcl = "system.posix_acl_default";
    const int BlockBytes = 4096;

    static readonly Attributes Usual = new(0x1ED, 0, 0, default, []); // 0755

    readonly StackedDirectory root;
    readonly LayerCursor cursor;
    readonly UnpackBudget budget;
    readonly WritePace pace;
    readonly byte[] buffer = new byte[64 * 1024];
    bool hasDefaultAcls;

    /// <summary>Directories that the archive has no entry for, and that were created to hold a whiteout.</summary>
    readonly HashSet<string> scaffolds = [];

    /// <param name="lowers">Highest first.</param>
    public LayerWriter(OpenDirectory target, List<OpenDirectory> lowers, UnpackBudget budget, WritePace pace)
    {
        root = new StackedDirectory(null, "", [.. lowers]) { Upper = target };
        (cursor, this.budget, this.pace) = (new LayerCursor(root), budget, pace);
        target.RemoveAttribute(OpenDirectory.Self, AccessAcl);
        target.RemoveAttribute(OpenDirectory.Self, DefaultAcl);
        Inherit(root);
    }

    /// <summary>Roughly how much of the disk the layer takes.</summary>
    public long DiskBytes { get; private set; }

    /// <exception cref="InvalidDataException">The archive is malformed, or over a limit.</exception>
    /// <exception cref="IOException">The disk is full, or the file system rejects an entry.</exception>
    public void Write(TarReader archive)
    {
        while (archive.Next() is { } entry)
            try
            {
                budget.AddFile();
                Apply(entry, archive);
            }
            catch (InvalidDataException error)
            {
                throw new InvalidDataException($"{error.Message} (at {TarEntry.Show(entry.Name)})", error);
            }
            catch (IOException error)
            {
                throw new IOException($"{error.Message} (at {TarEntry.Show(entry.Name)})", error.HResult);
            }
        cursor.LeaveAll();
        root.Upper!.SetTime(OpenDirectory.Self, root.Modified);
    }

    public void Dispose() => cursor.Dispose();

    void Apply(TarEntry entry, TarReader archive)
    {
        if (LayerCursor.Split(entry.Name) is not [.. var parents, var name])
        {
            if (entry.Kind != TarKind.Directory) throw new InvalidDataException("the root must be a directory");
            ReplaceAttributes(root.Upper!, OpenDirectory.Self, entry.Attributes);
            root.Modified = entry.Attributes.Modified;
        }
        else if (name == OpaqueMarker) HideAll(cursor.MoveTo(parents));
        else if (name.StartsWith(WhiteoutPrefix, StringComparison.Ordinal)) Hide(cursor.MoveTo(parents), name[WhiteoutPrefix.Length..]);
        else if (entry.Kind == TarKind.HardLink) AddHardLink(parents, name, entry.LinkTarget);
        else if (entry.Kind == TarKind.Directory) AddDirectory(cursor.MoveTo(parents), name, entry.Attributes);
        else Add(cursor.MoveTo(parents), name, entry, archive);
    }

    void Add(StackedDirectory parent, string name, TarEntry entry, TarReader archive)
    {
        var directory = Materialize(parent);
        directory.Remove(name);
        switch (entry.Kind)
        {
            case TarKind.CharacterDevice when entry.Device == default: // overlayfs cannot show this device: it is its whiteout
                Hide(parent, name);
                return;
            case TarKind.CharacterDevice: directory.CreateNode(name, FileStatus.CharacterDevice, entry.Device); break;
            case TarKind.BlockDevice: directory.CreateNode(name, FileStatus.BlockDevice, entry.Device); break;
            case TarKind.Fifo: directory.CreateNode(name, FileStatus.Fifo); break;
            case TarKind.Symlink: directory.CreateSymlink(name, entry.LinkTarget); break;
            default: WriteFile(directory, name, entry, archive); break;
        }
        SetAttributes(directory, name, entry.Attributes, isLink: entry.Kind == TarKind.Symlink);
    }

    void WriteFile(OpenDirectory directory, string name, TarEntry entry, TarReader archive)
    {
        using var file = directory.CreateFile(name);
        var end = 0L;
        if (entry.Extents.Count > 1) budget.AddBytes((long)entry.Extents.Count * BlockBytes); // each takes a block, however short it is
        foreach (var (offset, length) in entry.Extents)
            for (var at = offset; at < offset + length; at = end)
            {
                var data = buffer.AsSpan(0, (int)Math.Min(buffer.Length, offset + length - at));
                archive.Read(data);
                end = at + data.Length;
                for (var done = 0; done < data.Length;)
                    done += (int)Libc.Check(Libc.pwrite(file, data[done..], data.Length - done, at + done), "write it");
                var onDisk = (data.Length + BlockBytes - 1) / BlockBytes * BlockBytes;
                DiskBytes += onDisk;
                pace.Wrote(file, onDisk);
            }
        if (end < entry.Size) Libc.Check(Libc.ftruncate(file, entry.Size), "set its size");
    }

    void AddDirectory(StackedDirectory parent, string name, Attributes attributes)
    {
        var directory = Materialize(parent);
        if (parent.FindUpper(name) is { Status.IsDirectory: true })
        {
            scaffolds.Remove($"{parent.Path}{name}/");
            ReplaceAttributes(directory, name, attributes);
            return;
        }
        CreateDirectory(parent, name);
        SetAttributes(directory, name, attributes);
    }

    /// <summary>The target may be in a lower layer. The link has no attributes of its own, so that layer's file stays as it is.</summary>
    void AddHardLink(List<string> parents, string name, string target)
    {
        if (LayerCursor.Split(target) is not [.. var targetParents, var targetName]
            || cursor.MoveTo(targetParents).Find(targetName) is not { Status.IsDirectory: false } found)
            throw new InvalidDataException($"it is a hard link to {TarEntry.Show(target)}, which is not a file of the image");
        var targetPath = cursor.Current.Path + targetName;
        using var source = found.In.Open(OpenDirectory.Self); // the cursor closes what it leaves
        var parent = cursor.MoveTo(parents);
        if (parent.Path + name == targetPath) return; // GNU tar writes this for a file that it was given twice
        var directory = Materialize(parent);
        directory.Remove(name);
        directory.CreateHardLink(name, source, found.Path);
    }

    /// <summary>Hides what lower layers have under a name. What this layer has there stays.</summary>
    void Hide(StackedDirectory parent, string name)
    {
        if (name is "" or "." or "..") throw new InvalidDataException("it is a whiteout without a name");
        // A whiteout over nothing would be listed as a broken file.
        if (parent.FindLower(name) is null) return;
        if (parent.FindUpper(name) is { Status.IsDirectory: true })
        {
            MakeOpaque(parent.Upper!, name, $"{parent.Path}{name}/");
            RemoveScaffold(parent.Upper!, name, $"{parent.Path}{name}/");
        }
        if (parent.FindUpper(name) is null) Materialize(parent, isScaffold: true).CreateNode(name, FileStatus.CharacterDevice);
    }

    void HideAll(StackedDirectory directory)
    {
        if (directory == root)
        {
            // overlayfs ignores the mark on a layer's root.
            foreach (var name in root.Lowers.SelectMany(lower => lower.Names())) Hide(root, name);
        }
        else if (directory.Lowers.Count > 0)
        {
            MakeOpaque(Materialize(directory, isScaffold: true), OpenDirectory.Self, directory.Path);
            directory.HideLowers();
        }
    }

    void MakeOpaque(OpenDirectory parent, string name, string path)
    {
        if (parent.HasAttribute(name, StackedDirectory.OpaqueAttribute)) return;
        if (!parent.TrySetAttribute(name, StackedDirectory.OpaqueAttribute, [(byte)'y']))
            throw new IOException("the file system has no extended attributes. Put the data directory on ext4, XFS or btrfs");
        RemoveWhiteouts(parent, name, path);
    }

    /// <summary>overlayfs lists the whiteouts of a directory that is merged with no other.</summary>
    void RemoveWhiteouts(OpenDirectory parent, string name, string path)
    {
        using var directory = parent.Open(name);
        var modified = directory.Status(OpenDirectory.Self)!.Value.Modified;
        foreach (var child in directory.Names())
            switch (directory.Status(child))
            {
                case { IsWhiteout: true }: directory.Remove(child); break;
                case { IsDirectory: true }:
                    var below = $"{path}{child}/";
                    if (!directory.HasAttribute(child, StackedDirectory.OpaqueAttribute)) RemoveWhiteouts(directory, child, below);
                    RemoveScaffold(directory, child, below);
                    break;
            }
        directory.SetTime(OpenDirectory.Self, modified);
    }

    void RemoveScaffold(OpenDirectory parent, string name, string path)
    {
        if (scaffolds.Remove(path)) parent.RemoveIfEmpty(name);
    }

    /// <summary>Creates a directory that the archive uses without an entry for it.</summary>
    OpenDirectory Materialize(StackedDirectory directory, bool isScaffold = false)
    {
        if (directory.Upper is { } upper) return upper;
        var above = Materialize(directory.Parent!, isScaffold);
        if (directory.Parent!.FindUpper(directory.Name) is { Status.IsWhiteout: false })
            throw new InvalidDataException($"{TarEntry.Show(directory.Path[..^1])} is not a directory");
        budget.AddFile();
        CreateDirectory(directory.Parent, directory.Name);
        directory.Upper = above.Open(directory.Name);
        Inherit(directory);
        if (isScaffold) scaffolds.Add(directory.Path);
        return directory.Upper;
    }

    void CreateDirectory(StackedDirectory parent, string name)
    {
        var (replaces, path) = (parent.FindUpper(name) is not null, $"{parent.Path}{name}/");
        scaffolds.Remove(path);
        if (replaces) parent.Upper!.Remove(name);
        parent.Upper!.CreateDirectory(name);
        // What it replaces had hidden the lower directory, which must not come back.
        if (replaces && parent.FindLower(name) is { Status.IsDirectory: true }) MakeOpaque(parent.Upper, name, path);
        DiskBytes += BlockBytes;
        pace.Wrote(null, BlockBytes);
    }

    /// <summary>overlayfs shows the highest layer's attributes of a directory. Without this, /tmp would lose its mode 1777.</summary>
    void Inherit(StackedDirectory directory)
    {
        var path = directory.Path + OpenDirectory.Self;
        var attributes = directory.Lowers is [var lower, ..] && lower.Status(path) is { } status
            ? new Attributes(status.Permissions, status.User, status.Group, status.Modified, lower.ReadAttributes(path))
            : Usual;
        SetAttributes(directory.Upper!, OpenDirectory.Self, attributes);
        directory.Modified = attributes.Modified;
    }

    void ReplaceAttributes(OpenDirectory directory, string name, Attributes attributes)
    {
        foreach (var (attribute, _) in directory.ReadAttributes(name))
            if (BelongsToImage(attribute)) directory.RemoveAttribute(name, attribute);
        SetAttributes(directory, name, attributes);
    }

    /// <summary>In this order, since a change of owner clears the setuid bit and file capabilities.</summary>
    void SetAttributes(OpenDirectory directory, string name, Attributes attributes, bool isLink = false)
    {
        if (hasDefaultAcls && !isLink)
        {
            // The kernel copies a directory's default ACL to what is created in it.
            directory.RemoveAttribute(name, AccessAcl);
            directory.RemoveAttribute(name, DefaultAcl);
        }
        if (Environment.IsPrivilegedProcess) directory.SetOwner(name, attributes.User, attributes.Group);
        if (!isLink) directory.SetMode(name, attributes.Mode);
        foreach (var (attribute, value) in attributes.Extended)
            if (BelongsToImage(attribute) && directory.TrySetAttribute(name, attribute, value)) hasDefaultAcls |= attribute == DefaultAcl;
        directory.SetTime(name, attributes.Modified);
    }

    /// <summary>The others would steer overlayfs, or are labels of the machine that built the image.</summary>
    static bool BelongsToImage(string attribute) =>
        !attribute.StartsWith("trusted.overlay.", StringComparison.Ordinal) && attribute is not ("security.selinux" or "system.nfs4_acl");
}
