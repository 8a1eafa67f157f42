using System.Text;

namespace Gossip.Formats;

/// <summary>Files that exist only in memory. Relative paths start at <c>/app</c>.</summary>
sealed class MemoryFiles : IFileSystem
{
    readonly SortedDictionary<string, byte[]> files = new(StringComparer.Ordinal);

    public MemoryFiles Add(string path, string text) => Add(path, Encoding.UTF8.GetBytes(text));

    public MemoryFiles Add(string path, byte[] bytes)
    {
        files[FullPath(path)] = bytes;
        return this;
    }

    public string FullPath(string path)
    {
        List<string> parts = path.StartsWith('/') ? [] : ["app"];
        foreach (var part in path.Split(['/', Path.DirectorySeparatorChar], StringSplitOptions.RemoveEmptyEntries))
        {
            if (part == ".." && parts.Count > 0) parts.RemoveAt(parts.Count - 1);
            else if (part is not ("." or "..")) parts.Add(part);
        }
        return $"/{string.Join('/', parts)}";
    }

    public byte[]? Read(string path, int maxBytes) => files.GetValueOrDefault(FullPath(path));

    /// <summary>There are no modes here, so a script is known by its first line.</summary>
    public FileFacts? Describe(string path) => files.TryGetValue(FullPath(path), out var bytes)
        ? new FileFacts(IsDirectory: false, bytes.Length, IsExecutable: bytes.AsSpan().StartsWith("#!"u8))
        : List(path) is null ? null : new FileFacts(IsDirectory: true);

    public IReadOnlyList<string>? List(string path)
    {
        var prefix = $"{FullPath(path).TrimEnd('/')}/";
        string[] entries = [.. files.Keys.Where(file => file.StartsWith(prefix, StringComparison.Ordinal))
            .Select(file => Path.Combine(path, file[prefix.Length..].Split('/')[0])).Distinct().Order(StringComparer.Ordinal)];
        return entries.Length == 0 ? null : entries;
    }
}
