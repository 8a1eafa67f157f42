using System.Buffers;
using System.Security.Cryptography;
using Gossip.Images.Formats;
using Gossip.Node.Store;

namespace Gossip.Images.Storage;

/// <summary>A blob that is being written, and hashed on the way. Disposing it before the commit deletes it. Not thread-safe.</summary>
sealed class BlobWriter(string path, string algorithm, Action<string, Digest> publish) : IDisposable
{
    const int BufferBytes = 64 * 1024;

    readonly FileStream file = OwnerOnly.Open(path, FileMode.CreateNew, FileAccess.ReadWrite, FileShare.None);
    readonly IncrementalHash hash = Digest.CreateHash(algorithm);
    readonly WritePace pace = new(Path.GetDirectoryName(path)!);

    /// <summary>How many bytes it has taken. After an error, a download goes on from here.</summary>
    public long Length { get; private set; }

    public DateTimeOffset LastWritten => File.GetLastWriteTimeUtc(path);

    public ValueTask WriteAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
    {
        cancel.ThrowIfCancellationRequested();
        // An asynchronous write to a file only moves the same call to another thread of the pool.
        RandomAccess.Write(file.SafeFileHandle, bytes.Span, Length);
        hash.AppendData(bytes.Span);
        Length += bytes.Length;
        pace.Wrote(file.SafeFileHandle, bytes.Length);
        return ValueTask.CompletedTask;
    }

    /// <summary>Appends a stream up to its end.</summary>
    /// <param name="maxLength">Of the whole blob.</param>
    /// <param name="progress">Takes <see cref="Length"/> whenever it has grown.</param>
    /// <exception cref="InvalidDataException">The stream has more than that.</exception>
    public async Task AppendAsync(Stream source, long maxLength, Action<long>? progress, CancellationToken cancel)
    {
        var buffer = ArrayPool<byte>.Shared.Rent(BufferBytes);
        try
        {
            while (await source.ReadAsync(buffer, cancel).ConfigureAwait(false) is > 0 and var read)
            {
                if (read > maxLength - Length) throw new InvalidDataException($"the blob is longer than {maxLength} bytes");
                await WriteAsync(buffer.AsMemory(0, read), cancel).ConfigureAwait(false);
                progress?.Invoke(Length);
            }
        }
        finally
        {
            ArrayPool<byte>.Shared.Return(buffer);
        }
    }

    /// <summary>Forgets what was written.</summary>
    public void Reset()
    {
        file.SetLength(Length = 0);
        _ = hash.GetHashAndReset();
    }

    /// <summary>Verifies the blob, and puts it in the store so that it survives a power cut.</summary>
    /// <exception cref="InvalidDataException">It has another digest.</exception>
    public async Task CommitAsync(Digest expected, CancellationToken cancel)
    {
        file.SetLength(Length); // a write that failed may have left a part
        var actual = expected.Algorithm == algorithm ? Digest.Of(hash) : await HashAgainAsync(expected, cancel).ConfigureAwait(false);
        if (actual != expected) throw new InvalidDataException($"the content of {expected} has the digest {actual}");
        Posix.Sync(file.SafeFileHandle);
        await file.DisposeAsync().ConfigureAwait(false);
        publish(path, expected);
    }

    public void Dispose()
    {
        file.Dispose();
        hash.Dispose();
        File.Delete(path);
    }

    async Task<Digest> HashAgainAsync(Digest expected, CancellationToken cancel)
    {
        using var other = Digest.CreateHash(expected.Algorithm);
        var buffer = new byte[BufferBytes];
        file.Position = 0;
        while (await file.ReadAsync(buffer, cancel).ConfigureAwait(false) is > 0 and var read) other.AppendData(buffer, 0, read);
        return Digest.Of(other);
    }
}
