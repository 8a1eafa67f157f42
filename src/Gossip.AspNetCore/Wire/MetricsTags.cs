using System.Globalization;
using MessagePack;
using Microsoft.AspNetCore.Http.Features;

namespace Gossip.AspNetCore;

/// <summary>What the app adds to a forwarded request's metrics, which the receiving host records.</summary>
sealed class MetricsTags : IHttpMetricsTagsFeature
{
    public const string ErrorType = "error.type";

    public ICollection<KeyValuePair<string, object?>> Tags { get; } = [];
    public bool MetricsDisabled { get; set; }
    public bool IsEmpty => Tags.Count == 0 && !MetricsDisabled;

    /// <summary>The receiving host's server would name the exception that stands for this one.</summary>
    public void AddError(Exception error)
    {
        if (!Tags.Any(tag => tag.Key == ErrorType)) Tags.Add(new(ErrorType, error.GetType().FullName));
    }

    public ReadOnlySpan<byte> Encode() => HttpCodec.Encode(this, static (ref writer, metrics) =>
    {
        writer.Write(metrics.MetricsDisabled);
        writer.WriteMapHeader(metrics.Tags.Count);
        foreach (var (name, value) in metrics.Tags)
        {
            writer.Write(name);
            WriteValue(ref writer, value);
        }
    });

    /// <summary>Replaces a first pass's tags of the same names, because some metrics systems reject duplicates.</summary>
    public static void Apply(byte[] message, IHttpMetricsTagsFeature target)
    {
        var reader = new MessagePackReader(message);
        target.MetricsDisabled |= reader.ReadBoolean();
        for (var count = reader.ReadMapHeader(); count > 0; count--)
        {
            var name = reader.ReadString()!;
            foreach (var earlier in target.Tags.Where(tag => tag.Key == name).ToArray()) target.Tags.Remove(earlier);
            target.Tags.Add(new(name, ReadValue(ref reader)));
        }
    }

    /// <summary>An int stays an int, because a direct request's tag must compare equal to count in the same series.</summary>
    static void WriteValue(ref MessagePackWriter writer, object? value)
    {
        if (value is null) writer.WriteNil();
        else if (value is bool flag) writer.Write(flag);
        else if (value is int number) writer.WriteInt32(number);
        else if (value is long large) writer.WriteInt64(large);
        else if (value is double real) writer.Write(real);
        else writer.Write(Convert.ToString(value, CultureInfo.InvariantCulture));
    }

    static object? ReadValue(ref MessagePackReader reader) => reader.NextCode switch
    {
        MessagePackCode.True or MessagePackCode.False => reader.ReadBoolean(),
        MessagePackCode.Int32 => reader.ReadInt32(),
        MessagePackCode.Int64 => reader.ReadInt64(),
        MessagePackCode.Float64 => reader.ReadDouble(),
        _ => reader.ReadString(),
    };
}
