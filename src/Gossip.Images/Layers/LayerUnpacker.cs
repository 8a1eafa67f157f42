using System.Security.Cryptography;
using Gossip.Images.Formats;
using Gossip.Images.Storage;

namespace Gossip.Images.Layers;

static class LayerUnpacker
{
    /// <summary>Unpacks a blob into an empty directory and verifies it. When it returns, the files survive a power cut.</summary>
    /// <param name="lowers">The directories of the layers below, lowest first.</param>
    /// <returns>Roughly how much of the disk it takes.</returns>
    public static long Unpack(Stream blob, Digest diffId, string directory, IEnumerable<string> lowers, UnpackBudget budget)
    {
        var below = new List<OpenDirectory>();
        try
        {
            foreach (var lower in lowers.Reverse()) below.Add(OpenDirectory.At(lower));
            using var target = OpenDirectory.At(directory);
            using var content = Compression.Decompress(blob);
            using var hash = Digest.CreateHash(diffId.Algorithm);
            using var archive = new BufferedStream(new Measured(content, hash, budget), 64 * 1024);
            using var writer = new LayerWriter(target, below, budget, new WritePace(directory));
            writer.Write(new TarReader(archive));
            archive.CopyTo(Stream.Null); // the digest also covers what follows the last entry
            if (Digest.Of(hash) is var actual && actual != diffId)
                throw new InvalidDataException($"it does not match its diff ID. Build the image again (it has {actual.Short})");
            target.SyncFileSystem();
            return writer.DiskBytes;
        }
        finally
        {
            foreach (var lower in below) lower.Dispose();
        }
    }

    sealed class Measured(Stream content, IncrementalHash hash, UnpackBudget budget) : ForwardStream
    {
        public override int Read(Span<byte> buffer)
        {
            var count = content.Read(buffer);
            budget.AddBytes(count);
            hash.AppendData(buffer[..count]);
            return count;
        }
    }
}
