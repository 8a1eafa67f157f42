using System.Buffers.Binary;
using System.Text;
using Gossip.Images.Layers;
using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Files;

/// <summary>
/// Writes a file or directory as a GNU tar archive, and follows no link in it. The framework's writer takes names as text, and writes
/// a corrupt archive if a file grows meanwhile.
/// </summary>
sealed class ArchiveWriter
{
    const int Block = 512, NameBytes = 100;

    readonly byte[] buffer = new byte[64 << 10];
    readonly Dictionary<ulong, string> linked = []; // by inode
    readonly Stream output;

    ArchiveWriter(Stream output) => this.output = output;

    /// <summary>The name of the archive's first entry: the path's last part, or <c>.</c> if it stands for a directory's contents.</summary>
    public static string TopOf(string path) => path.TrimEnd('/').Split('/')[^1] is { Length: > 0 } last ? last : OpenDirectory.Self;

    /// <param name="root">Links on the way to the path are resolved as if this were <c>/</c>.</param>
    /// <exception cref="IOException">The archive is incomplete.</exception>
    public static void Write(string root, string path, Stream output)
    {
        var top = FileTrees.NameOf(TopOf(path));
        using var inside = OpenFile.At(root);
        using var found = inside.Find("/" + Path.GetDirectoryName(path.TrimEnd('/')));
        using var parent = found is { Type: FileType.Directory } ? OpenDirectory.At(found.Path) : null;
        using var entry = parent is null || top == ".." ? null : SourceEntry.Open(parent, top, top);
        new ArchiveWriter(output).Write(entry ?? throw new VolumeException($"'{path}' does not exist"), top);
        output.Write(new byte[2 * Block]);
    }

    void Write(SourceEntry entry, string path)
    {
        var status = entry.Status;
        if (entry.Directory is { } directory)
        {
            WriteHeader('5', path + "/", "", 0, status);
            foreach (var name in entry.Names)
            {
                using var child = SourceEntry.Open(directory, name, $"{path}/{name}");
                if (child is not null) Write(child, $"{path}/{name}");
            }
        }
        else if (status.IsSymlink) WriteHeader('2', path, entry.LinkTarget, 0, status);
        else if (entry.File is null)
        {
            // As tar does, this leaves out sockets, which mean nothing without their process.
            var type = status.Type switch
            {
                FileStatus.CharacterDevice => '3',
                FileStatus.BlockDevice => '4',
                FileStatus.Fifo => '6',
                _ => ' ',
            };
            if (type != ' ') WriteHeader(type, path, "", 0, status);
        }
        else if (status.Links > 1 && !linked.TryAdd(status.Inode, path)) WriteHeader('1', path, linked[status.Inode], 0, status);
        else WriteFile(entry, path);
    }

    void WriteFile(SourceEntry file, string path)
    {
        var size = file.Status.Size;
        WriteHeader('0', path, "", size, file.Status);
        for (var offset = 0L; offset < size; offset += buffer.Length)
        {
            var length = (int)Math.Min(buffer.Length, size - offset);
            if (file.Read(buffer.AsSpan(0, length), offset) < length)
                throw FileTrees.Error(path, new IOException("it shrank while it was read. Stop what writes it, and try again"));
            output.Write(buffer, 0, length);
        }
        Pad(size);
    }

    void WriteHeader(char type, string name, string target, long size, FileStatus status)
    {
        if (name.Length > NameBytes) WriteLongName('L', name);
        if (target.Length > NameBytes) WriteLongName('K', target);
        var header = new byte[Block];
        Encoding.Latin1.GetBytes(name.AsSpan(0, Math.Min(NameBytes, name.Length)), header);
        Number(100, 8, status.Permissions);
        Number(108, 8, status.User);
        Number(116, 8, status.Group);
        Number(124, 12, size);
        Number(136, 12, Math.Max(0, status.Modified.Seconds));
        header.AsSpan(148, 8).Fill((byte)' ');
        header[156] = (byte)type;
        Encoding.Latin1.GetBytes(target.AsSpan(0, Math.Min(NameBytes, target.Length)), header.AsSpan(157));
        "ustar  \0"u8.CopyTo(header.AsSpan(257));
        Number(329, 8, status.Device.Major);
        Number(337, 8, status.Device.Minor);
        Number(148, 7, header.Sum(one => one));
        output.Write(header);

        void Number(int at, int length, long value)
        {
            var digits = Convert.ToString(value, 8).PadLeft(length - 1, '0');
            if (digits.Length < length) Encoding.ASCII.GetBytes(digits + '\0', header.AsSpan(at));
            else
            {
                BinaryPrimitives.WriteInt64BigEndian(header.AsSpan(at + length - sizeof(long)), value);
                header[at] |= 0x80; // marks a binary number
            }
        }
    }

    void WriteLongName(char type, string name)
    {
        WriteHeader(type, "././@LongLink", "", name.Length + 1, default);
        output.Write(Libc.Bytes(name));
        Pad(name.Length + 1);
    }

    void Pad(long size) => output.Write(new byte[-size & (Block - 1)]);
}
