using System.Formats.Tar;
using Gossip.Formats;
using Microsoft.Win32.SafeHandles;
using Compression = Gossip.Images.Layers.Compression;

namespace Gossip.Cli.Pushing;

/// <summary>The files of an image archive, which is a directory or a tar file. Nothing is unpacked.</summary>
sealed class ArchiveFiles : IDisposable
{
    const int MaxEntries = 100_000, MaxLinks = 16;

    readonly Dictionary<string, FilePart> files = new(StringComparer.Ordinal);
    readonly Dictionary<string, string> links = new(StringComparer.Ordinal);
    readonly string? directory;
    readonly FileStream? tar;

    ArchiveFiles(string? directory, FileStream? tar) => (this.directory, this.tar) = (directory, tar);

    /// <exception cref="InvalidDataException">It is not a tar file.</exception>
    public static async Task<ArchiveFiles> OpenAsync(string path, CancellationToken cancel)
    {
        if (Directory.Exists(path)) return new ArchiveFiles(path, null);
        var file = File.OpenRead(path);
        if (file.CanSeek && IsTar(file.SafeFileHandle)) return Index(file);
        await using (file) return await ReadAsync(file, cancel);
    }

    /// <summary>Keeps a plain or compressed tar stream in a temporary file, because the list of its layers may come last.</summary>
    public static async Task<ArchiveFiles> ReadAsync(Stream stream, CancellationToken cancel)
    {
        var copy = CreateScratch();
        try
        {
            await using var plain = Compression.Decompress(stream);
            await plain.CopyToAsync(copy, cancel);
        }
        catch
        {
            await copy.DisposeAsync();
            throw;
        }
        return Index(copy);
    }

    /// <summary>A temporary file without a name, so that nothing is left if the process is killed.</summary>
    public static FileStream CreateScratch()
    {
        var file = new FileStream(
            Path.GetTempFileName(), FileMode.Open, FileAccess.ReadWrite, FileShare.Delete, bufferSize: 0, FileOptions.DeleteOnClose);
        File.Delete(file.Name);
        return file;
    }

    /// <summary>Null if there is no such file. A name cannot lead out of the archive.</summary>
    public FilePart? Find(string name)
    {
        name = Normalize(name);
        // docker save writes a layer that occurs twice as a link.
        for (var i = 0; i < MaxLinks && links.TryGetValue(name, out var target); i++) name = target;
        if (files.TryGetValue(name, out var known) || directory is null || !File.Exists(directory + name)) return known;
        var file = File.OpenHandle(directory + name);
        return files[name] = new FilePart(file, 0, RandomAccess.GetLength(file));
    }

    public void Dispose()
    {
        if (tar is not null) tar.Dispose();
        else foreach (var part in files.Values) part.File.Dispose();
    }

    static bool IsTar(SafeFileHandle file)
    {
        const int MagicOffset = 257;
        Span<byte> magic = stackalloc byte[5];
        return RandomAccess.Read(file, magic, MagicOffset) == magic.Length && magic.SequenceEqual("ustar"u8);
    }

    static ArchiveFiles Index(FileStream tar)
    {
        var archive = new ArchiveFiles(null, tar);
        try
        {
            if (!IsTar(tar.SafeFileHandle)) throw new InvalidDataException(tar.Length == 0 ? "it is empty" : "it is not a tar file");
            tar.Position = 0;
            using var reader = new TarReader(tar, leaveOpen: true);
            while (reader.GetNextEntry() is { } entry) archive.Add(entry, tar);
            return archive;
        }
        catch (Exception failure)
        {
            archive.Dispose();
            if (failure is EndOfStreamException) throw new InvalidDataException("it is cut short");
            if (failure is FormatException or NotSupportedException or OverflowException) throw new InvalidDataException(failure.Message);
            throw;
        }
    }

    void Add(TarEntry entry, FileStream source)
    {
        if (files.Count + links.Count >= MaxEntries) throw new InvalidDataException($"it has more than {MaxEntries} files");
        var name = Normalize(entry.Name);
        if (entry.EntryType is TarEntryType.SymbolicLink) links[name] = Normalize($"{name}/../{entry.LinkName}");
        else if (entry.EntryType is TarEntryType.HardLink) links[name] = Normalize(entry.LinkName);
        else if (entry.EntryType is not (TarEntryType.RegularFile or TarEntryType.V7RegularFile)) return;
        else if (entry.DataOffset + entry.Length > source.Length) throw new EndOfStreamException();
        else files[name] = new FilePart(source.SafeFileHandle, entry.DataOffset, entry.Length);
    }

    static string Normalize(string name) => new MemoryFiles().FullPath($"/{name}");
}
