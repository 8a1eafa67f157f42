using System.Buffers;
using System.Collections.ObjectModel;
using System.Text.Encodings.Web;
using System.Text.Json;
using Gossip.Core.Queues;

namespace Gossip.Node.Queues;

/// <summary>Serializes the headers in a <see cref="JobEnvelope"/>, as a JSON object.</summary>
static class JobHeaders
{
    public static IReadOnlyDictionary<string, string> None => ReadOnlyDictionary<string, string>.Empty;

    /// <exception cref="ArgumentException">A name or value is invalid.</exception>
    /// <exception cref="QueueException">They are too large.</exception>
    public static byte[] Write(string queue, IEnumerable<KeyValuePair<string, string>> headers)
    {
        // Sorted, so that setting a schedule again with the same headers changes nothing.
        var sorted = headers.OrderBy(header => header.Key, StringComparer.Ordinal).ToArray();
        QueueArguments.CheckHeaders(queue, sorted);
        var buffer = new ArrayBufferWriter<byte>();
        using var writer = new Utf8JsonWriter(buffer, new JsonWriterOptions { Encoder = JavaScriptEncoder.UnsafeRelaxedJsonEscaping });
        writer.WriteStartObject();
        foreach (var (name, value) in sorted) writer.WriteString(name, value);
        writer.WriteEndObject();
        writer.Flush();
        return buffer.WrittenSpan.ToArray();
    }

    /// <summary>Splits a payload into the job's headers and its item.</summary>
    public static (IReadOnlyDictionary<string, string> Headers, ReadOnlyMemory<byte> Json) Read(ReadOnlyMemory<byte> body)
    {
        var (line, json) = JobEnvelope.Unwrap(body);
        if (line.IsEmpty) return (None, body);
        try
        {
            using var document = JsonDocument.Parse(line);
            Dictionary<string, string> headers = new(StringComparer.Ordinal);
            foreach (var header in document.RootElement.EnumerateObject()) headers[header.Name] = header.Value.GetString() ?? "";
            return (headers.AsReadOnly(), json);
        }
        catch (Exception error) when (error is JsonException or InvalidOperationException)
        {
            // Somebody has edited an outbox row or a backup. No handler can read the whole payload, so the job fails and shows it.
            return (None, body);
        }
    }
}
