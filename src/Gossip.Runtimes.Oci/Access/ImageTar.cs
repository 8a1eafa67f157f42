using System.Formats.Tar;
using Gossip.Runtimes.Oci.Files;
using Gossip.Runtimes.Volumes;

namespace Gossip.Runtimes.Oci.Access;

/// <summary>Archives a running container's files from outside, so the image needs no tar. It skips sockets, pipes and devices.</summary>
static class ImageTar
{
    /// <exception cref="IOException">A file cannot be read.</exception>
    public static async Task WriteAsync(OpenFile file, string name, Stream output, CancellationToken cancel)
    {
        var tar = new TarWriter(output, TarEntryFormat.Pax, leaveOpen: true);
        await WriteAsync(tar, file, name, depth: 0, cancel).ConfigureAwait(false);
        await tar.DisposeAsync().ConfigureAwait(false); // not after an error: the end marker would make the archive look complete
    }

    static async Task WriteAsync(TarWriter tar, OpenFile file, string name, int depth, CancellationToken cancel)
    {
        if (depth > TreeCopy.MaxDepth) throw new IOException($"its directories are nested more than {TreeCopy.MaxDepth} deep");
        if (file.Type is not (FileType.Regular or FileType.Directory or FileType.Link)) return;
        var entry = file.Type switch
        {
            FileType.Directory => new PaxTarEntry(TarEntryType.Directory, $"{name}/"),
            FileType.Link => new PaxTarEntry(TarEntryType.SymbolicLink, name) { LinkName = file.LinkTarget },
            _ => new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new FixedLength(file.OpenRead(), file.Length) },
        };
        (entry.Mode, entry.ModificationTime) = (file.Mode, file.Modified);
        (entry.Uid, entry.Gid) = ((int)Math.Min(file.User, int.MaxValue), (int)Math.Min(file.Group, int.MaxValue));
        await using (entry.DataStream) await tar.WriteEntryAsync(entry, cancel).ConfigureAwait(false);
        if (file.Type != FileType.Directory) return;
        foreach (var (child, below) in file.Entries())
            await WriteAsync(tar, below, $"{name}/{child}", depth + 1, cancel).ConfigureAwait(false);
    }

    /// <summary>A file with the length that its header states, even if it grows or shrinks while it is read.</summary>
    sealed class FixedLength(FileStream file, long length) : Stream
    {
        public override bool CanRead => true;
        public override bool CanSeek => true; // or the writer would buffer it to learn its length
        public override bool CanWrite => false;
        public override long Length => length;
        public override long Position { get; set; }

        public override int Read(byte[] buffer, int offset, int count)
        {
            var into = buffer.AsSpan(offset, (int)Math.Min(count, length - Position));
            into[RandomAccess.Read(file.SafeFileHandle, into, Position)..].Clear();
            Position += into.Length;
            return into.Length;
        }

        public override void Flush() { }
        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
        public override void SetLength(long value) => throw new NotSupportedException();
        public override void Write(byte[] buffer, int offset, int count) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            if (disposing) file.Dispose();
            base.Dispose(disposing);
        }
    }
}
