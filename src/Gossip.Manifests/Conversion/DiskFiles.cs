namespace Gossip.Formats;

/// <summary>This machine's files.</summary>
/// <param name="standardInput">What the path <c>-</c> reads; null if there is none.</param>
sealed class DiskFiles(Stream? standardInput = null) : IFileSystem
{
    public string FullPath(string path) => IsPath(path) ? Path.GetFullPath(path) : path;

    public byte[]? Read(string path, int maxBytes)
    {
        if (path == "-" && standardInput is not null) return Read(standardInput, maxBytes);
        if (!IsPath(path) || !File.Exists(path)) return null;
        try
        {
            using var file = File.OpenRead(path);
            return Read(file, maxBytes);
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException(denied.Message, denied);
        }
    }

    public IReadOnlyList<string>? List(string path)
    {
        try
        {
            return Directory.Exists(path) ? [.. Directory.EnumerateFileSystemEntries(path).Order(StringComparer.Ordinal)] : null;
        }
        catch (UnauthorizedAccessException denied)
        {
            throw new IOException(denied.Message, denied);
        }
    }

    public FileFacts? Describe(string path)
    {
        if (!IsPath(path) || !Path.Exists(path)) return null;
        try
        {
            var file = new FileInfo(path);
            var isLink = file.LinkTarget is not null;
            if (Directory.Exists(path)) return new FileFacts(IsDirectory: true, IsLink: isLink);
            if (isLink) file = (FileInfo)file.ResolveLinkTarget(returnFinalTarget: true)!;
            // Docker Desktop shows every file of Windows as executable.
            var mode = OperatingSystem.IsWindows() ? UnixFileMode.UserExecute | UnixFileMode.OtherRead : file.UnixFileMode;
            return new FileFacts(false, file.Length, mode.HasFlag(UnixFileMode.UserExecute), !mode.HasFlag(UnixFileMode.OtherRead), isLink)
            {
                ModifiedAt = file.LastWriteTimeUtc,
            };
        }
        catch (Exception failed) when (failed is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    static bool IsPath(string path) => path.Length > 0 && !path.Contains('\0', StringComparison.Ordinal);

    static byte[] Read(Stream stream, int maxBytes)
    {
        using var bytes = new MemoryStream();
        var chunk = new byte[64 << 10];
        while (bytes.Length <= maxBytes && stream.Read(chunk) is > 0 and var read) bytes.Write(chunk.AsSpan(0, read));
        return bytes.ToArray();
    }
}
