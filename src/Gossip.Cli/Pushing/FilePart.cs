using Gossip.Images.Formats;
using Microsoft.Win32.SafeHandles;

namespace Gossip.Cli.Pushing;

/// <summary>A whole file, or one entry of a tar file. Several can be read at once.</summary>
sealed record FilePart(SafeFileHandle File, long Offset, long Length)
{
    const int BufferBytes = 64 << 10;

    public async Task CopyAsync(Func<ReadOnlyMemory<byte>, ValueTask> write, CancellationToken cancel)
    {
        var buffer = new byte[BufferBytes];
        for (long done = 0; done < Length;)
        {
            cancel.ThrowIfCancellationRequested();
            var read = Read(buffer, done);
            await write(buffer.AsMemory(0, read));
            done += read;
        }
    }

    /// <summary>For a manifest or a configuration.</summary>
    public byte[] ReadAll() => Length <= Manifest.MaxBytes
        ? Head(Manifest.MaxBytes)
        : throw new InvalidDataException($"a manifest or configuration is larger than the limit of {Manifest.MaxBytes >> 20} MiB");

    public byte[] Head(int count)
    {
        var bytes = new byte[Math.Min(count, Length)];
        for (var done = 0; done < bytes.Length;) done += Read(bytes.AsSpan(done), done);
        return bytes;
    }

    public Digest Hash(CancellationToken cancel)
    {
        using var hash = Digest.CreateHash(Digest.Sha256);
        var buffer = new byte[BufferBytes];
        for (long done = 0; done < Length;)
        {
            cancel.ThrowIfCancellationRequested();
            var read = Read(buffer, done);
            hash.AppendData(buffer, 0, read);
            done += read;
        }
        return Digest.Of(hash);
    }

    int Read(Span<byte> buffer, long at) =>
        RandomAccess.Read(File, buffer[..(int)Math.Min(buffer.Length, Length - at)], Offset + at) is > 0 and var read
            ? read
            : throw new InvalidDataException("it is cut short");
}
