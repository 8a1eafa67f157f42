using MessagePack;
using Microsoft.AspNetCore.Server.Kestrel.Core;

namespace Gossip.AspNetCore;

/// <summary>The minimum data rate that the app has set in place of the server's. Null turns it off, as gRPC does for streams.</summary>
sealed record RateSetting(MinDataRate? Rate)
{
    public static void Write(ref MessagePackWriter writer, RateSetting? setting)
    {
        writer.Write(setting is not null);
        if (setting is null) return;
        writer.Write(setting.Rate is not null);
        if (setting.Rate is null) return;
        writer.Write(setting.Rate.BytesPerSecond);
        writer.Write(setting.Rate.GracePeriod.Ticks);
    }

    public static RateSetting? Read(ref MessagePackReader reader) => !reader.ReadBoolean() ? null
        : new RateSetting(reader.ReadBoolean() ? new MinDataRate(reader.ReadDouble(), new TimeSpan(reader.ReadInt64())) : null);
}

/// <summary>What the receiving host's server is to enforce while it reads a request's body.</summary>
sealed record BodyLimits(long? MaxSize, RateSetting? MinRate)
{
    public ReadOnlySpan<byte> Encode() => HttpCodec.Encode(this, static (ref writer, limits) =>
    {
        HttpCodec.WriteOptional(ref writer, limits.MaxSize);
        RateSetting.Write(ref writer, limits.MinRate);
    });

    public static BodyLimits Decode(byte[] message)
    {
        var reader = new MessagePackReader(message);
        return new BodyLimits(HttpCodec.ReadOptional(ref reader), RateSetting.Read(ref reader));
    }
}
