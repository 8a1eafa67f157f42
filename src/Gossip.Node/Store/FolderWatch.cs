namespace Gossip.Node.Store;

/// <summary>
/// Checks that the next start would find the files that this process relies on. Writes and fsyncs of an open file still succeed after
/// it was deleted, moved or mounted over. Thread-safe.
/// </summary>
sealed class FolderWatch(string folder)
{
    sealed record Expected(UInt128? Inode, long MinLength);

    readonly Dictionary<string, Expected> files = new(StringComparer.Ordinal);
    string? problem;

    /// <summary>Does nothing if the file is missing, or is watched already.</summary>
    /// <param name="isOpen">Only an open file keeps its inode number on every file system.</param>
    public void Add(string path, bool isOpen)
    {
        lock (files)
            if (!files.ContainsKey(path) && Posix.Stat(path) is { } found)
                files.Add(path, new Expected(isOpen ? found.Inode : null, 0));
    }

    /// <summary>Call it before replacing the file.</summary>
    public void Remove(string path)
    {
        lock (files) files.Remove(path);
    }

    /// <summary>A file that is overwritten with an older copy keeps its inode, but shrinks.</summary>
    /// <param name="length">Null for its present length.</param>
    public void SetMinLength(string path, long? length = null)
    {
        lock (files)
            if (files.TryGetValue(path, out var expected))
                files[path] = expected with { MinLength = length ?? Posix.Stat(path)?.Length ?? 0 };
    }

    /// <exception cref="StoreFault">A file is gone or replaced, or was at an earlier call.</exception>
    public void Verify()
    {
        lock (files)
        {
            foreach (var (path, expected) in files) problem ??= Compare(path, expected);
            if (problem is null) return;
        }
        throw new StoreFault($"the data directory {folder} was removed or changed while the node was running: {problem}. "
            + "Put the directory back if it still exists, keep deployments and cleanup jobs out of it, and start the node again");
    }

    static string? Compare(string path, Expected expected)
    {
        if (Posix.Stat(path) is not { } found) return $"'{Path.GetFileName(path)}' is missing or cannot be accessed";
        if (expected.Inode is { } inode && found.Inode is { } now && now != inode) return $"'{Path.GetFileName(path)}' is another file";
        return found.Length < expected.MinLength ? $"'{Path.GetFileName(path)}' was truncated" : null;
    }
}
