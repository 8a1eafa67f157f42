using MessagePack;

namespace Gossip.AspNetCore;

/// <summary>How the app has begun its response. The server chooses the framing by that.</summary>
enum ResponseStart : byte { WithoutBody, WithBody, Upgrade, Connect }

sealed record ResponseHead(int Status, string? ReasonPhrase, Header[] Headers, ResponseStart Start = default)
{
    /// <summary>Middleware has seen that it ran before, and may have left its headers to that first pass.</summary>
    public bool KeepsFirstPass { get; init; }

    public RateSetting? MinRate { get; init; }

    public ReadOnlySpan<byte> Encode() => HttpCodec.Encode(this, static (ref writer, head) =>
    {
        writer.Write(head.Status);
        writer.Write(head.ReasonPhrase);
        HttpCodec.WriteHeaders(ref writer, head.Headers);
        writer.Write((byte)head.Start);
        writer.Write(head.KeepsFirstPass);
        RateSetting.Write(ref writer, head.MinRate);
    });

    public static ResponseHead Decode(byte[] message)
    {
        var reader = new MessagePackReader(message);
        return new(reader.ReadInt32(), reader.ReadString(), HttpCodec.ReadHeaders(ref reader), (ResponseStart)reader.ReadByte())
        {
            KeepsFirstPass = reader.ReadBoolean(),
            MinRate = RateSetting.Read(ref reader),
        };
    }
}
