namespace Gossip.Formats;

/// <summary>Where a conversion finds its files, and those that they refer to.</summary>
interface IFileSystem
{
    /// <summary>The absolute form of a path, without <c>.</c> and <c>..</c>.</summary>
    string FullPath(string path);

    /// <summary>Null if no file is there. Reading stops soon after <paramref name="maxBytes"/>, so a longer result is cut off.</summary>
    /// <exception cref="IOException">The file exists and cannot be read.</exception>
    byte[]? Read(string path, int maxBytes);

    /// <summary>The paths of a directory's files and subdirectories, in ordinal order. Null if no directory is there.</summary>
    /// <exception cref="IOException">The directory exists and cannot be read.</exception>
    IReadOnlyList<string>? List(string path);

    /// <summary>Null if nothing can be found there. For a link, the facts are those of its target.</summary>
    FileFacts? Describe(string path);
}

/// <param name="IsPrivate">Other users may not read it.</param>
sealed record FileFacts(bool IsDirectory, long Length = 0, bool IsExecutable = false, bool IsPrivate = false, bool IsLink = false)
{
    /// <summary>Null if it is not known.</summary>
    public DateTimeOffset? ModifiedAt { get; init; }
}
