namespace Gossip.Core.Queues;

/// <summary>A job's headers are the first line of its payload.</summary>
static class JobEnvelope
{
    static ReadOnlySpan<byte> Prefix => "gossip-headers "u8;

    public static bool HasHeaders(ReadOnlyMemory<byte> body) => body.Span.StartsWith(Prefix);

    /// <param name="headers">Without a line break. Empty for none.</param>
    public static byte[] Wrap(ReadOnlySpan<byte> headers, byte[] json) =>
        headers.IsEmpty ? json : [.. Prefix, .. headers, (byte)'\n', .. json];

    public static (ReadOnlyMemory<byte> Headers, ReadOnlyMemory<byte> Json) Unwrap(ReadOnlyMemory<byte> body)
    {
        var end = HasHeaders(body) ? body.Span.IndexOf((byte)'\n') : -1;
        return end < 0 ? (default, body) : (body[Prefix.Length..end], body[(end + 1)..]);
    }
}
