using MessagePack;

namespace Gossip.AspNetCore;

/// <summary>A stopping host returns a request whose handler has not run, so that its sender waits for the instance instead.</summary>
/// <param name="Stage">The furthest that it has reached.</param>
/// <param name="Waited">For its instance, so far.</param>
/// <param name="Headers">Of the response, from the pass on the stopping host.</param>
sealed record HandBack(RequestStage Stage, TimeSpan Waited, Header[] Headers)
{
    /// <summary>A request is not handed back if the app has read more of its body, which the sender keeps in memory.</summary>
    public const int MaxReadBytes = 1 << 20;

    /// <summary>The sender is ahead of the app by a link's window of 256 KiB, and by Kestrel's buffer of 1 MiB.</summary>
    public const int MaxKeptBytes = MaxReadBytes + (2 << 20);

    public ReadOnlySpan<byte> Encode() => HttpCodec.Encode(this, static (ref writer, back) =>
    {
        writer.Write((byte)back.Stage);
        writer.Write(back.Waited.Ticks);
        HttpCodec.WriteHeaders(ref writer, back.Headers);
    });

    public static HandBack Decode(byte[] message)
    {
        var reader = new MessagePackReader(message);
        return new((RequestStage)reader.ReadByte(), new(reader.ReadInt64()), HttpCodec.ReadHeaders(ref reader));
    }
}
