using System.Text;

namespace Gossip.Images.Layers;

/// <summary>
/// Reads a tar archive and keeps its bytes. The framework's reader decodes names and extended attributes as text, and knows no sparse
/// files. Where programs differ, this one does as Go's does, which container engines use. Bad input throws InvalidDataException.
/// </summary>
sealed class TarReader(Stream archive)
{
    /// <summary>The limit on a long name, a PAX header or a sparse map.</summary>
    public const int MaxMetadataBytes = 1 << 20;

    readonly byte[] block = new byte[TarHeader.Bytes];
    long unread;
    int padding;

    /// <summary>Skips what is left of the current entry. Null at the end.</summary>
    public TarEntry? Next()
    {
        var (pax, name, target) = (PaxRecords.None, (string?)null, (string?)null);
        while (ReadHeader())
        {
            var header = new TarHeader(block);
            switch (header.Type)
            {
                case 'x': pax = new PaxRecords(ReadMetadata(header.Size)); break;
                case 'L': name = TarHeader.Text(ReadMetadata(header.Size)); break;
                case 'K': target = TarHeader.Text(ReadMetadata(header.Size)); break;
                case 'g' or 'V': _ = ReadMetadata(header.Size); break; // No engine applies a global header or a volume label.
                default: return ReadEntry(header, pax, name, target);
            }
        }
        return pax == PaxRecords.None && name is null && target is null ? null : throw Truncated();
    }

    /// <summary>Reads the data of the current entry: its extents, one after another.</summary>
    public void Read(Span<byte> buffer)
    {
        if (buffer.Length > unread || Fill(buffer) < buffer.Length) throw Truncated();
        unread -= buffer.Length;
    }

    bool ReadHeader()
    {
        while (unread > 0) Read(block.AsSpan(0, (int)Math.Min(unread, block.Length)));
        // Some builders write neither the last file's padding nor the two empty blocks.
        if (Fill(block.AsSpan(0, padding)) < padding) return false;
        padding = 0;
        var length = Fill(block);
        if (!block.AsSpan(0, length).ContainsAnyExcept((byte)0))
        {
            if (block.AsSpan(0, Fill(block)).ContainsAnyExcept((byte)0))
                throw new InvalidDataException("the tar archive has an empty block before its end");
            return false;
        }
        if (length < block.Length) throw Truncated();
        if (!new TarHeader(block).HasValidChecksum) throw new InvalidDataException("it is not a tar archive, or a header is corrupt");
        return true;
    }

    TarEntry ReadEntry(TarHeader header, PaxRecords pax, string? longName, string? longTarget)
    {
        var name = pax.Text("GNU.sparse.name") ?? longName ?? pax.Text("path") ?? header.Name;
        var kind = header.Type switch
        {
            '\0' when name.EndsWith('/') => TarKind.Directory,
            '\0' or '0' or '7' or 'S' => TarKind.File,
            '1' => TarKind.HardLink,
            '2' => TarKind.Symlink,
            '3' => TarKind.CharacterDevice,
            '4' => TarKind.BlockDevice,
            '5' => TarKind.Directory,
            '6' => TarKind.Fifo,
            var other => throw new InvalidDataException($"{TarEntry.Show(name)} has the unknown tar type {TarEntry.Show($"{other}")}"),
        };
        var entry = new TarEntry(kind, name, new Attributes(
            (uint)(header.Mode & 0xFFF), Id(pax.Number("uid") ?? header.User), Id(pax.Number("gid") ?? header.Group),
            pax.Time("mtime") ?? new UnixTime(header.Modified), pax.ExtendedAttributes));
        // Only a file has data, whatever size the others state.
        return kind switch
        {
            TarKind.File => WithData(entry, header, pax),
            TarKind.HardLink or TarKind.Symlink => entry with { LinkTarget = longTarget ?? pax.Text("linkpath") ?? header.LinkTarget },
            TarKind.CharacterDevice or TarKind.BlockDevice => entry with { Device = (Id(header.Major), Id(header.Minor)) },
            _ => entry,
        };

        // chown takes the highest number for "leave it", and would wrap a larger one around to root.
        uint Id(long number) => number is >= 0 and < uint.MaxValue
            ? (uint)number
            : throw new InvalidDataException($"{TarEntry.Show(name)} has an owner or a device number out of range: {number}");
    }

    TarEntry WithData(TarEntry entry, TarHeader header, PaxRecords pax)
    {
        StartData(pax.Number("size") ?? header.Size);
        if (header.Type == 'S')
        {
            if (!header.IsGnu) throw BadSparseMap(entry);
            return Sparse(entry, header.GnuSparseSize, ReadGnuSparseMap(entry, header.GnuSparseMap));
        }
        var map = pax.Text("GNU.sparse.major") switch
        {
            null or "0" => pax.SparseMap?.ToList(),
            "1" => ReadSparseMapInData(entry),
            _ => throw BadSparseMap(entry),
        };
        return map is null
            ? entry with { Size = unread, Extents = [new Extent(0, unread)] }
            : Sparse(entry, pax.Number("GNU.sparse.realsize") ?? pax.Number("GNU.sparse.size") ?? unread, map);
    }

    TarEntry Sparse(TarEntry entry, long size, List<long> map)
    {
        var (extents, end, stored) = (new List<Extent>(), 0L, 0L);
        if (map.Count % 2 != 0 || size < 0) throw BadSparseMap(entry);
        for (var i = 0; i < map.Count; i += 2)
        {
            var (offset, length) = (map[i], map[i + 1]);
            if (offset < end || length < 0 || length > size - offset) throw BadSparseMap(entry);
            extents.Add(new Extent(offset, length));
            (end, stored) = (offset + length, stored + length);
        }
        return stored == unread ? entry with { Size = size, Extents = extents } : throw BadSparseMap(entry);
    }

    /// <summary>GNU's old format: in the header, and in blocks after it that the entry's size does not count.</summary>
    List<long> ReadGnuSparseMap(TarEntry entry, ReadOnlySpan<byte> part)
    {
        const int NumberBytes = 12, ExtensionBytes = 21 * 2 * NumberBytes + 1;
        var map = new List<long>();
        for (var bytes = 0; bytes < MaxMetadataBytes; bytes += block.Length)
        {
            for (var rest = part; rest.Length > 1 && rest[0] != 0; rest = rest[(2 * NumberBytes)..])
                map.AddRange(TarHeader.Number(rest[..NumberBytes]), TarHeader.Number(rest.Slice(NumberBytes, NumberBytes)));
            if (part[^1] == 0) return map;
            if (Fill(block) < block.Length) throw Truncated();
            part = block.AsSpan(0, ExtensionBytes);
        }
        throw BadSparseMap(entry);
    }

    /// <summary>Version 1.0: the data starts with whole blocks of decimal lines, which are a count and then offsets and lengths.</summary>
    List<long> ReadSparseMapInData(TarEntry entry)
    {
        var (numbers, line) = (new List<long>(), new StringBuilder());
        for (var bytes = 0; bytes < MaxMetadataBytes; bytes += block.Length)
        {
            Read(block);
            foreach (var next in block)
            {
                if (next != '\n')
                {
                    line.Append((char)next);
                    continue;
                }
                numbers.Add(PaxRecords.ParseNumber(line.ToString()));
                line.Clear();
                if (numbers.Count % 2 == 1 && numbers.Count / 2 == numbers[0]) return numbers[1..];
            }
        }
        throw BadSparseMap(entry);
    }

    byte[] ReadMetadata(long size)
    {
        if (size > MaxMetadataBytes) throw new InvalidDataException("a tar header is larger than the limit of 1 MiB");
        StartData(size);
        var data = new byte[size];
        Read(data);
        return data;
    }

    void StartData(long size) =>
        (unread, padding) = size >= 0 ? (size, (int)(-size & 511)) : throw new InvalidDataException("a tar entry has a negative size");

    int Fill(Span<byte> buffer) => archive.ReadAtLeast(buffer, buffer.Length, throwOnEndOfStream: false);

    static InvalidDataException Truncated() => new("the tar archive ends in the middle of an entry");

    static InvalidDataException BadSparseMap(TarEntry entry) => new($"the sparse file {TarEntry.Show(entry.Name)} has a malformed map");
}
