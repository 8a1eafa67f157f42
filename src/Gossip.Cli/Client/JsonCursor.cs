using System.Text.Json;

namespace Gossip.Cli.Client;

/// <summary>Reads a JSON document that is too large for memory, a token or a value at a time.</summary>
sealed class JsonCursor(Stream source)
{
    byte[] buffer = new byte[1 << 20];
    int start, end;
    bool hasBegun, hasEnded;
    JsonReaderState state;

    /// <summary>The JSON of what was read last, until the next read.</summary>
    public Memory<byte> Raw { get; private set; }

    /// <summary>The name, if a property name was read last.</summary>
    public string Name { get; private set; } = "";

    /// <returns><see cref="JsonTokenType.None"/> at the end.</returns>
    public JsonTokenType ReadToken() => Read(isWhole: false, int.MaxValue);

    /// <summary>Reads an object or array up to its end.</summary>
    public JsonTokenType ReadValue(int maxBytes = int.MaxValue) => Read(isWhole: true, maxBytes);

    JsonTokenType Read(bool isWhole, int maxBytes)
    {
        for (; ; Fill(maxBytes))
        {
            var reader = new Utf8JsonReader(buffer.AsSpan(start..end), hasEnded, state);
            if (!reader.Read())
            {
                if (hasEnded) return JsonTokenType.None;
                continue;
            }
            var (type, from) = (reader.TokenType, (int)reader.TokenStartIndex);
            if (type == JsonTokenType.PropertyName) Name = reader.GetString()!;
            else if (isWhole && !reader.TrySkip()) continue;
            Raw = buffer.AsMemory(start + from, (int)reader.BytesConsumed - from);
            (start, state) = (start + (int)reader.BytesConsumed, reader.CurrentState);
            return type;
        }
    }

    void Fill(int maxBytes)
    {
        if (end - start >= Math.Min(maxBytes, Array.MaxLength)) throw new JsonException("a value is larger than any in a backup");
        buffer.AsSpan(start..end).CopyTo(buffer);
        (start, end) = (0, end - start);
        if (end == buffer.Length) Array.Resize(ref buffer, (int)Math.Min(2L * end, Array.MaxLength));
        end += source.ReadAtLeast(buffer.AsSpan(end), buffer.Length - end, throwOnEndOfStream: false);
        hasEnded = end < buffer.Length;
        if (!hasBegun && buffer.AsSpan(..end).StartsWith("\uFEFF"u8)) start = 3;
        hasBegun = true;
    }
}
