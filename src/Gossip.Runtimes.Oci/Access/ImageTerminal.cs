using System.Threading.Channels;
using Gossip.Core.Ports;
using Gossip.Runtimes.Oci.Containers;
using Gossip.Runtimes.Volumes;
using static Gossip.SystemCalls;

namespace Gossip.Runtimes.Oci.Access;

/// <summary>The terminal of a container with <c>tty: true</c>, for a client that attaches. runc holds its master side.</summary>
static class ImageTerminal
{
    const nuint SetWindowSize = 0x5414; // TIOCSWINSZ
    const uint TerminalMajor = 136;

    public static async Task FollowSizesAsync(ImageContainer container, ChannelReader<TerminalSize> sizes, CancellationToken detached)
    {
        try
        {
            await foreach (var size in sizes.ReadAllAsync(detached).ConfigureAwait(false)) Resize(container, size);
        }
        catch (Exception gone) when (gone is OperationCanceledException or IOException or PodAccessException)
        {
            // The client has left, or the container has ended.
        }
    }

    /// <summary>runc expects the terminal that shows the output to return the cursor at each line feed. A client's does not.</summary>
    public static Stream WithCarriageReturns(Stream output) => new LineEnds(output);

    static void Resize(ImageContainer container, TerminalSize size)
    {
        using var root = container.OpenRoot();
        using var device = root.Find("/dev/console");
        if (device is not { Type: FileType.CharacterDevice, Device.Major: TerminalMajor }) return;
        using var terminal = device.OpenTerminal();
        Span<ushort> window = [size.Rows, size.Columns, 0, 0];
        _ = ioctl(terminal, SetWindowSize, window);
    }

    sealed class LineEnds(Stream output) : Stream
    {
        byte last;

        public override bool CanRead => false;
        public override bool CanSeek => false;
        public override bool CanWrite => true;
        public override long Length => throw new NotSupportedException();
        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override void Write(byte[] buffer, int offset, int count) => output.Write(Convert(buffer.AsSpan(offset, count)));

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            output.WriteAsync(Convert(buffer.Span), cancellationToken);

        public override void Flush() => output.Flush();
        public override Task FlushAsync(CancellationToken cancellationToken) => output.FlushAsync(cancellationToken);
        public override int Read(byte[] buffer, int offset, int count) => throw new NotSupportedException();
        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();
        public override void SetLength(long value) => throw new NotSupportedException();

        byte[] Convert(ReadOnlySpan<byte> text)
        {
            var converted = new List<byte>(text.Length);
            foreach (var next in text)
            {
                if (next == '\n' && last != '\r') converted.Add((byte)'\r');
                converted.Add(last = next);
            }
            return [.. converted];
        }
    }
}
