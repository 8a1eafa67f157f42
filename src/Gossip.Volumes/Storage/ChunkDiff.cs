using Gossip.Volumes.Peers;

namespace Gossip.Volumes.Storage;

/// <summary>Finds the chunks in which a file differs from its copy, by the hashes of what was sent. The copy is never read.</summary>
sealed class ChunkDiff : IDisposable
{
    /// <summary>Its hashes take 1 GiB.</summary>
    public const long MaxFileBytes = 4L << 40;

    const int Chunk = ChunkHasher.ChunkBytes, ChunksPerBatch = 256, MaxThreads = 4;

    readonly byte[] key = ChunkHasher.NewKey();
    readonly ChunkReader reader;

    public ChunkDiff() => reader = new ChunkReader(key);

    /// <param name="bytes">Null if the chunk has only zeros now. Valid during the call.</param>
    public delegate void Sender(long offset, int length, byte[]? bytes);

    /// <param name="hashes">Of the copy's chunks, with 0 for zeros. They are updated.</param>
    public void Send(SourceEntry file, ref UInt128[] hashes, Sender send, CancellationToken cancel)
    {
        var isNew = hashes.Length == 0;
        Array.Resize(ref hashes, (int)ChunkHasher.CountIn(file.Status.Size));
        var changed = isNew || hashes.Length <= ChunksPerBatch ? null : FindChanged(file, hashes, cancel);
        reader.Begin(file);
        for (var i = 0; i < hashes.Length; i++)
        {
            if (changed?[i] == false) continue;
            cancel.ThrowIfCancellationRequested();
            // The pod may have written again, so the hash that is kept is of the very bytes that are sent.
            var hash = reader.Read(i);
            if (hash == hashes[i]) continue;
            hashes[i] = hash;
            send((long)i * Chunk, (int)Math.Min(Chunk, file.Status.Size - (long)i * Chunk), hash == 0 ? null : reader.Bytes);
        }
    }

    public void Dispose() => reader.Dispose();

    /// <summary>On several threads, because in the last pass the pod is down for as long as this takes.</summary>
    bool[] FindChanged(SourceEntry file, UInt128[] hashes, CancellationToken cancel)
    {
        var (changed, taken) = (new bool[hashes.Length], 0);
        var threads = Enumerable.Range(0, Math.Min(MaxThreads, Environment.ProcessorCount)).Select(_ => ChannelStream.OnThreadAsync(() =>
        {
            using var own = new ChunkReader(key);
            own.Begin(file);
            while (Interlocked.Add(ref taken, ChunksPerBatch) - ChunksPerBatch is var first && first < hashes.Length)
            {
                cancel.ThrowIfCancellationRequested();
                for (var i = first; i < Math.Min(hashes.Length, first + ChunksPerBatch); i++) changed[i] = own.Read(i) != hashes[i];
            }
        }));
        Task.WhenAll(threads).GetAwaiter().GetResult();
        return changed;
    }

    /// <summary>Reads one file's chunks in ascending order, up to the size that it had when it was opened.</summary>
    sealed class ChunkReader(byte[] key) : IDisposable
    {
        readonly ChunkHasher hasher = new(key);
        SourceEntry? file;
        long nextData;

        public byte[] Bytes { get; } = new byte[Chunk];

        public void Begin(SourceEntry next) => (file, nextData) = (next, -1);

        public UInt128 Read(int chunk)
        {
            var offset = (long)chunk * Chunk;
            if (nextData < offset) nextData = FileCalls.NextData(file!.File!, offset);
            if (nextData >= offset + Chunk) return 0;
            Bytes.AsSpan(file!.Read(Bytes.AsSpan(0, (int)Math.Min(Chunk, file.Status.Size - offset)), offset)).Clear();
            return hasher.Hash(Bytes) ^ hasher.OfZeros;
        }

        public void Dispose() => hasher.Dispose();
    }
}
