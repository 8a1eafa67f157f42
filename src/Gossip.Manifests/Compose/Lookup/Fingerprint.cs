using System.Security.Cryptography;
using System.Text;

namespace Gossip.Formats.Compose.Lookup;

/// <summary>Tells whether a directory has changed, in any checkout, without reading all of a large one.</summary>
static class Fingerprint
{
    /// <summary>Of a directory that is missing or has nothing in it.</summary>
    public const string Empty = "empty";

    /// <summary>Beyond these, only a file's name and length count, and then nothing.</summary>
    public const int MaxFileBytes = 1 << 20, MaxBytes = 64 << 20, MaxEntries = 100_000;

    /// <summary>A directory that cannot be read counts as having some.</summary>
    public static bool HasFiles(IFileSystem disk, string source)
    {
        try
        {
            return disk.Describe(source) is not null && disk.List(source) is not [];
        }
        catch (IOException)
        {
            return true;
        }
    }

    /// <summary>The length of its files, as far as they are counted.</summary>
    /// <exception cref="IOException">A directory cannot be read.</exception>
    public static long SizeOf(IFileSystem disk, string source)
    {
        var pending = new Stack<string>([source]);
        var bytes = 0L;
        for (var entries = 0; entries < MaxEntries && pending.TryPop(out var path); entries++)
        {
            if (disk.Describe(path) is not { } facts || facts.IsLink && path != source) continue;
            bytes += facts.Length;
            foreach (var child in disk.List(path) ?? []) pending.Push(child);
        }
        return bytes;
    }

    /// <summary>Null if it cannot be read.</summary>
    /// <param name="unread">Gets the files of which only the length counts.</param>
    public static string? Of(IFileSystem disk, string source, List<FileFacts>? unread = null)
    {
        if (!HasFiles(disk, source)) return Empty;
        using var hash = IncrementalHash.CreateHash(HashAlgorithmName.SHA256);
        var pending = new Stack<string>([source]);
        try
        {
            for (long entries = 0, bytes = 0; entries < MaxEntries && pending.TryPop(out var path); entries++)
            {
                var facts = disk.Describe(path) is { } found && (!found.IsLink || path == source) ? found : null;
                hash.AppendData(Encoding.UTF8.GetBytes($"{path[source.Length..].Replace('\\', '/')}\0{facts?.Length}\0"));
                if (facts is { IsDirectory: true })
                    foreach (var child in disk.List(path) ?? []) pending.Push(child);
                else if (facts is { Length: > 0 and <= MaxFileBytes } && (bytes += facts.Length) <= MaxBytes)
                    hash.AppendData(disk.Read(path, MaxFileBytes) ?? []);
                else if (facts is { Length: > 0 }) unread?.Add(facts);
            }
            return Convert.ToHexStringLower(hash.GetHashAndReset().AsSpan(0, 8));
        }
        catch (IOException)
        {
            return null;
        }
    }
}
