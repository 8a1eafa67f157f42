using MessagePack;

namespace Gossip.AspNetCore;

/// <summary>How the app has begun its response. The server chooses the framing by that.</summary>
enum ResponseStart : byte { WithoutBody, WithBody, Upgrade, Connect }

sealed record ResponseHead(int Status, string? ReasonPhrase, Header[] Headers, ResponseStart Start = default)
{
    /// <summary>Middleware has seen that it ran before, and may have left its headers to that first pass.</summary>
    public bool KeepsFirstPass { get; init; }

    public RateSetting? MinRate { get; init; }

    /// <summary>The key function has returned another key after the middleware than during routing.</summary>
    public bool WasMispredicted { get; init; }

    /// <summary>The instance's host has no endpoint for the request.</summary>
    public bool IsUnmapped { get; init; }

    /// <summary>See <see cref="HttpsRedirect"/>.</summary>
    public bool IsHttpsRedirect { get; init; }

    public ReadOnlySpan<byte> Encode() => HttpCodec.Encode(this, static (ref writer, head) =>
    {
        writer.Write(head.Status);
        writer.Write(head.ReasonPhrase);
        HttpCodec.WriteHeaders(ref writer, head.Headers);
        writer.Write((byte)head.Start);
        writer.Write(head.KeepsFirstPass);
        RateSetting.Write(ref writer, head.MinRate);
        writer.Write(head.WasMispredicted);
        writer.Write(head.IsUnmapped);
        writer.Write(head.IsHttpsRedirect);
    });

    public static ResponseHead Decode(byte[] message)
    {
        var reader = new MessagePackReader(message);
        return new(reader.ReadInt32(), reader.ReadString(), HttpCodec.ReadHeaders(ref reader), (ResponseStart)reader.ReadByte())
        {
            KeepsFirstPass = reader.ReadBoolean(),
            MinRate = RateSetting.Read(ref reader),
            WasMispredicted = reader.ReadBoolean(),
            IsUnmapped = reader.ReadBoolean(),
            IsHttpsRedirect = reader.ReadBoolean(),
        };
    }
}
