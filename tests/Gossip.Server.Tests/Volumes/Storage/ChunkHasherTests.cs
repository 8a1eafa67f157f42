using Gossip.Volumes.Storage;

namespace Gossip.Volumes.Tests.Storage;

public sealed class ChunkHasherTests : IDisposable
{
    const int Chunk = ChunkHasher.ChunkBytes;

    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-chunks-");

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public void Only_chunks_with_other_bytes_differ_whether_zeros_are_written_or_holes()
    {
        using var hasher = new ChunkHasher(ChunkHasher.NewKey());
        var sparse = Hashes(hasher, "sparse", (2 * Chunk - 1, [1]), (5 * Chunk + 9, [2]));
        var full = Hashes(hasher, "full", (0, new byte[8 * Chunk]), (2 * Chunk - 1, [1]), (5 * Chunk + 9, [3]), (7 * Chunk, [4]));

        Assert.Equal([5, 7], Enumerable.Range(0, 8).Where(i => sparse[i] != full[i]));
        Assert.Equal([1, 5], Enumerable.Range(0, 8).Where(i => sparse[i] != hasher.OfZeros));
    }

    UInt128[] Hashes(ChunkHasher hasher, string name, params (long Offset, byte[] Bytes)[] writes)
    {
        using var file = File.OpenHandle(Path.Combine(directory.FullName, name), FileMode.Create, FileAccess.ReadWrite);
        foreach (var (offset, bytes) in writes) RandomAccess.Write(file, bytes, offset);
        var hashes = new UInt128[8];
        hasher.Hash(file, 0, hashes);
        return hashes;
    }
}
