using System.Formats.Tar;

namespace Gossip.Formats.Compose.Lookup;

/// <summary>A local directory that has changed, and whose copy in a volume no service has changed.</summary>
/// <param name="Removed">What only the copy has, relative to it. A directory comes before its entries.</param>
sealed record DirectoryEdit(LocalFiles Files, StoredDirectory Stored, string[] Removed);

/// <summary>A small directory of a volume, in memory. Its paths start with <see cref="Root"/>.</summary>
sealed class StoredDirectory : IFileSystem
{
    public const string Root = "/volume";

    readonly SortedDictionary<string, Item> items = new(StringComparer.Ordinal);
    readonly Dictionary<string, List<string>> children = new(StringComparer.Ordinal) { [Root] = [] };

    sealed record Item(TarEntryType Type, UnixFileMode Mode, byte[] Content, string LinkTarget);

    /// <summary>False for a directory that the volume does not have.</summary>
    public bool Exists { get; private init; }

    /// <summary>Reads a tar archive of its contents.</summary>
    /// <exception cref="InvalidDataException">It has more than a <see cref="Fingerprint"/> covers.</exception>
    public static StoredDirectory Read(Stream archive)
    {
        var stored = new StoredDirectory { Exists = true };
        using var reader = new TarReader(archive, leaveOpen: true);
        var bytes = 0L;
        while (reader.GetNextEntry() is { } entry)
        {
            var linked = entry.EntryType == TarEntryType.HardLink ? stored.items.GetValueOrDefault(PathOf(entry.LinkName)) : null;
            bytes += linked?.Content.Length ?? entry.Length;
            if (bytes > Fingerprint.MaxBytes || stored.items.Count + 1 >= Fingerprint.MaxEntries)
                throw new InvalidDataException("the directory is too large");
            var content = new byte[entry.Length];
            entry.DataStream?.ReadExactly(content);
            stored.Add(PathOf(entry.Name), linked ?? new Item(entry.EntryType, entry.Mode, content, entry.LinkName));
        }
        return stored;
    }

    /// <summary>Whether it is still what was sent.</summary>
    public bool Matches(string fingerprint, IFileSystem disk, string source)
    {
        // A fingerprint has only the length of a large file, which a database keeps while it is written.
        return Fingerprint.Of(this, Root) == fingerprint && items.Where(item => item.Value.Content.Length > Fingerprint.MaxFileBytes)
            .All(item => item.Value.Content.AsSpan().SequenceEqual(disk.Read(source + item.Key[Root.Length..], item.Value.Content.Length)));
    }

    /// <summary>Without the empty files and directories that only it has. A runtime creates those for mounts inside it.</summary>
    public StoredDirectory WithoutMountPoints(IFileSystem disk, string source)
    {
        var kept = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (path, item) in items.Reverse())
        {
            var isEmpty = item is { Type: TarEntryType.Directory or TarEntryType.RegularFile, Content: [] };
            if (isEmpty && !kept.Contains(path) && disk.Describe(source + path[Root.Length..]) is null) continue;
            kept.Add(path);
            kept.Add(ParentOf(path));
        }
        var result = new StoredDirectory { Exists = Exists };
        foreach (var (path, item) in items.Where(item => kept.Contains(item.Key))) result.Add(path, item);
        return result;
    }

    /// <summary>The entries that a copy of the local directory would not replace. See <see cref="DirectoryEdit.Removed"/>.</summary>
    public string[] MissingIn(IFileSystem disk, string source)
    {
        List<string> missing = [];
        var removed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var (path, item) in items)
        {
            var relative = path[(Root.Length + 1)..];
            var local = disk.Describe($"{source}/{relative}");
            var staysAsItIs = local is not null && item.Type == TarEntryType.Directory == local is { IsDirectory: true, IsLink: false };
            if (staysAsItIs && !removed.Contains(ParentOf(path))) continue;
            removed.Add(path);
            missing.Add(relative);
        }
        return [.. missing];
    }

    /// <summary>Writes the files and links among these entries as a tar archive.</summary>
    public void Write(IEnumerable<string> relativePaths, Stream archive)
    {
        using var writer = new TarWriter(archive, TarEntryFormat.Gnu, leaveOpen: true);
        foreach (var path in relativePaths)
        {
            var item = items[$"{Root}/{path}"];
            if (item.Type is not (TarEntryType.RegularFile or TarEntryType.SymbolicLink)) continue;
            var entry = new GnuTarEntry(item.Type, path) { Mode = item.Mode };
            if (item.Type == TarEntryType.SymbolicLink) entry.LinkName = item.LinkTarget;
            else entry.DataStream = new MemoryStream(item.Content);
            writer.WriteEntry(entry);
        }
    }

    public string FullPath(string path) => path;

    public byte[]? Read(string path, int maxBytes) => items.GetValueOrDefault(path)?.Content;

    public IReadOnlyList<string>? List(string path) => children.GetValueOrDefault(path)?.Order(StringComparer.Ordinal).ToArray();

    public FileFacts? Describe(string path) => children.ContainsKey(path) ? new FileFacts(IsDirectory: true)
        : items.TryGetValue(path, out var item) ? new FileFacts(false, item.Content.Length, IsLink: item.Type == TarEntryType.SymbolicLink)
        : null;

    static string PathOf(string name) => string.Join('/', name.Split('/').Where(part => part is not ("" or ".")).Prepend(Root));

    static string ParentOf(string path) => path[..path.LastIndexOf('/')];

    void Add(string path, Item item)
    {
        if (path == Root || !children.TryGetValue(ParentOf(path), out var siblings) || !items.TryAdd(path, item)) return;
        siblings.Add(path);
        if (item.Type == TarEntryType.Directory) children[path] = [];
    }
}
