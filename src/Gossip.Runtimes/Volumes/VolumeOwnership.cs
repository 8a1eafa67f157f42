namespace Gossip.Runtimes.Volumes;

/// <summary>
/// Changes owners and modes inside a volume, as the kubelet does. A running container may be changing the same volume, so every file is
/// reached through its open parent, and no link is followed.
/// </summary>
static class VolumeOwnership
{
    const int GroupWrites = 0b110_110_000; // 660
    const int GroupEnters = 0b010_001_001_000; // setgid and 110

    /// <summary>Each level holds a descriptor and stack.</summary>
    const int MaxDepth = 512;

    /// <summary>Gives a pod's <c>fsGroup</c> everything in a volume.</summary>
    /// <param name="trustsRoot">Do nothing if the top directory is right already.</param>
    public static void GiveToGroup(string volume, long group, bool trustsRoot)
    {
        using var root = OpenFile.At(volume);
        if (!trustsRoot || !IsGiven(root, (uint)group)) Give(root, (uint)group, 0);
    }

    /// <summary>Creates a directory of a subPath, with the mode of its volume.</summary>
    /// <param name="volume">A real path, as is <paramref name="path"/>, which is below it.</param>
    public static void CreateDirectory(string volume, string path)
    {
        using var root = OpenFile.At(volume);
        Create(root, Path.GetRelativePath(volume, path).Split('/'), (int)root.Mode);
    }

    static void Create(OpenFile parent, ReadOnlySpan<string> names, int mode)
    {
        if (names.Length == 1) Directory.CreateDirectory($"{parent.Path}/{names[0]}");
        using var child = parent.Child(names[0]);
        if (child?.Type != FileType.Directory) throw new IOException($"'{names[0]}' is not a directory");
        if (names.Length == 1) VolumeCalls.Chmod(child.Path, mode);
        else Create(child, names[1..], mode);
    }

    /// <summary>A directory comes after its content, so that a right top directory means that the work was finished.</summary>
    static void Give(OpenFile file, uint group, int depth)
    {
        if (depth > MaxDepth) throw new IOException($"cannot apply fsGroup: directories are nested more than {MaxDepth} deep");
        foreach (var path in file.Type == FileType.Directory ? Directory.EnumerateFileSystemEntries(file.Path) : [])
        {
            using var child = file.Child(Path.GetFileName(path));
            if (child is not null) Give(child, group, depth + 1);
        }
        if (IsGiven(file, group)) return;
        try
        {
            file.ChangeOwner(file.User, group);
            if (file.Type != FileType.Link) VolumeCalls.Chmod(file.Path, ModeOf(file));
        }
        catch (IOException) when (depth > 0)
        {
            // As with the kubelet, an immutable file does not keep the pod from starting.
        }
    }

    static bool IsGiven(OpenFile file, uint group) => file.Group == group && (int)file.Mode == ModeOf(file);

    static int ModeOf(OpenFile file) => (int)file.Mode | GroupWrites | (file.Type == FileType.Directory ? GroupEnters : 0);
}
