using System.Buffers.Binary;
using System.Text;
using System.Text.Json.Nodes;

namespace Gossip.Volumes.Peers;

/// <summary>One end of a conversation about volumes: frames of JSON or bytes, any of which may be the other end's error.</summary>
/// <param name="close">Ends the conversation.</param>
sealed class VolumeChannel(Stream input, Stream output, Func<ValueTask>? close = null) : IAsyncDisposable
{
    public const int MaxFrame = 4 << 20;

    const int HeaderBytes = 5;

    enum Frame : byte { Json = 1, Bytes, Error }

    byte[] buffer = new byte[4096];

    public Task WriteAsync(JsonObject message, CancellationToken cancel) =>
        WriteAsync(Frame.Json, Encoding.UTF8.GetBytes(message.ToJsonString()), cancel);

    public Task WriteBytesAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel) => WriteAsync(Frame.Bytes, bytes, cancel);

    public Task FailAsync(string message, CancellationToken cancel) => WriteAsync(Frame.Error, Encoding.UTF8.GetBytes(message), cancel);

    /// <exception cref="IOException">The other end failed, or is gone.</exception>
    public async Task<JsonObject> ReadAsync(CancellationToken cancel) =>
        JsonNode.Parse((await ReadAsync(Frame.Json, cancel)).Span)!.AsObject();

    /// <returns>Valid until the next read.</returns>
    /// <inheritdoc cref="ReadAsync(CancellationToken)" path="/exception"/>
    public Task<ReadOnlyMemory<byte>> ReadBytesAsync(CancellationToken cancel) => ReadAsync(Frame.Bytes, cancel);

    public ValueTask DisposeAsync() => close?.Invoke() ?? ValueTask.CompletedTask;

    async Task WriteAsync(Frame kind, ReadOnlyMemory<byte> body, CancellationToken cancel)
    {
        var header = new byte[HeaderBytes];
        header[0] = (byte)kind;
        BinaryPrimitives.WriteInt32LittleEndian(header.AsSpan(1), body.Length);
        await output.WriteAsync(header, cancel);
        if (!body.IsEmpty) await output.WriteAsync(body, cancel);
    }

    async Task<ReadOnlyMemory<byte>> ReadAsync(Frame expected, CancellationToken cancel)
    {
        if (await input.ReadAtLeastAsync(buffer.AsMemory(0, HeaderBytes), HeaderBytes, throwOnEndOfStream: false, cancel) < HeaderBytes)
            throw new VolumeException("the other node ended the call: check that it runs, and that it is no host app or witness");
        var (kind, length) = ((Frame)buffer[0], BinaryPrimitives.ReadInt32LittleEndian(buffer.AsSpan(1)));
        if (length is < 0 or > MaxFrame) throw new VolumeException($"the other node sent {length} bytes at once; the limit is {MaxFrame}");
        if (length > buffer.Length) buffer = new byte[length];
        var body = buffer.AsMemory(0, length);
        await input.ReadExactlyAsync(body, cancel);
        return kind == expected ? body
            : throw new VolumeException(kind == Frame.Error ? Encoding.UTF8.GetString(body.Span) : $"expected {expected}, but got {kind}");
    }
}
