using System.IO.Compression;
using ZstdSharp;
using ZstdSharp.Unsafe;

namespace Gossip.Images.Layers;

static class Compression
{
    /// <summary>A window of 128 MiB, the most that the zstd command takes by default. A frame that needs more is rejected.</summary>
    const int MaxWindowLog = 27;
    const int BufferBytes = 64 * 1024;

    /// <summary>Reads gzip, zstd or plain data, as its first bytes say: media types are often wrong. The result owns the stream.</summary>
    /// <exception cref="InvalidDataException">It has another compression. Reading throws this too, for corrupt data.</exception>
    public static Stream Decompress(Stream blob)
    {
        var head = new byte[10];
        var length = blob.ReadAtLeast(head, head.Length, throwOnEndOfStream: false);
        var whole = new Rejoined(head.AsMemory(0, length), blob);
        return head switch
        {
            [0x1F, 0x8B, 0x08, ..] => new GZipStream(new BufferedStream(whole, BufferBytes), CompressionMode.Decompress),
            [0x28, 0xB5, 0x2F, 0xFD, ..] or [>= 0x50 and <= 0x5F, 0x2A, 0x4D, 0x18, ..] => new Zstd(whole), // or a skippable frame
            [0xFD, 0x37, 0x7A, 0x58, 0x5A, 0x00, ..] => throw Unsupported("xz"),
            [0x42, 0x5A, 0x68, _, 0x31, 0x41, 0x59, 0x26, 0x53, 0x59] => throw Unsupported("bzip2"),
            _ => whole,
        };
    }

    static InvalidDataException Unsupported(string name) => new($"it is compressed with {name}. Use gzip or zstd");

    /// <summary>A stream with the bytes that were already read from it.</summary>
    sealed class Rejoined(ReadOnlyMemory<byte> head, Stream rest) : ForwardStream
    {
        public override int Read(Span<byte> buffer)
        {
            if (head.IsEmpty) return rest.Read(buffer);
            var count = Math.Min(head.Length, buffer.Length);
            head.Span[..count].CopyTo(buffer);
            head = head[count..];
            return count;
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing) rest.Dispose();
            base.Dispose(disposing);
        }
    }

    sealed class Zstd : ForwardStream
    {
        readonly DecompressionStream frames;

        public Zstd(Stream compressed)
        {
            frames = new DecompressionStream(compressed, BufferBytes, leaveOpen: false);
            frames.SetParameter(ZSTD_dParameter.ZSTD_d_windowLogMax, MaxWindowLog);
        }

        public override int Read(Span<byte> buffer)
        {
            try
            {
                return frames.Read(buffer);
            }
            catch (ZstdException error) when (error.Code == ZSTD_ErrorCode.ZSTD_error_frameParameter_windowTooLarge)
            {
                throw new InvalidDataException("its zstd window is larger than the limit of 128 MiB. Use a smaller one", error);
            }
            catch (Exception error) when (error is ZstdException or EndOfStreamException)
            {
                throw new InvalidDataException($"its zstd data is corrupt: {error.Message}", error);
            }
        }

        protected override void Dispose(bool disposing)
        {
            if (disposing) frames.Dispose();
            base.Dispose(disposing);
        }
    }
}
