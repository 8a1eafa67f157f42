global using Header = System.Collections.Generic.KeyValuePair<string, Microsoft.Extensions.Primitives.StringValues>;
using System.Buffers;
using System.Net;
using Gossip.Core.Wire;
using MessagePack;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Primitives;

namespace Gossip.AspNetCore;

delegate void WriteFields<in T>(ref MessagePackWriter writer, T value);

/// <summary>A message is a sequence of MessagePack values. A reader ignores what follows those that it knows.</summary>
static class HttpCodec
{
    /// <summary>The result is valid until this thread encodes another message.</summary>
    public static ReadOnlySpan<byte> Encode<T>(T value, WriteFields<T> write)
    {
        var buffer = Codec.Scratch();
        var writer = new MessagePackWriter(buffer);
        write(ref writer, value);
        writer.Flush();
        return buffer.Written;
    }

    public static ReadOnlySpan<byte> EncodeTrailers(IHeaderDictionary? trailers) =>
        trailers is { Count: > 0 } ? Encode(trailers.ToArray(), WriteHeaders) : default;

    public static Header[] DecodeTrailers(byte[] message)
    {
        var reader = new MessagePackReader(message);
        return reader.End ? [] : ReadHeaders(ref reader);
    }

    /// <summary>Servers respond to a <see cref="BadHttpRequestException"/> with its status, so that type is kept.</summary>
    public static ReadOnlySpan<byte> EncodeError(Exception error) => Encode(error, static (ref writer, error) =>
    {
        const int MaxLength = 4096;
        writer.Write((error as BadHttpRequestException)?.StatusCode ?? 0);
        writer.Write(error.Message.AsSpan(0, Math.Min(error.Message.Length, MaxLength)));
        writer.Write(error.GetType().FullName);
    });

    /// <param name="host">Where the app has thrown. Null for an error in reading the body.</param>
    public static IOException DecodeError(byte[] message, string? host = null)
    {
        var reader = new MessagePackReader(message);
        var status = reader.ReadInt32();
        var text = reader.ReadString()!;
        var type = reader.ReadString();
        if (host is not null) text = $"The endpoint has thrown {type} on the host {host}, which logs the details: {text}";
        return status == 0 ? new IOException(text) : new BadHttpRequestException(text, status);
    }

    public static void WriteHeaders(ref MessagePackWriter writer, Header[] headers)
    {
        writer.WriteMapHeader(headers.Length);
        foreach (var (name, values) in headers)
        {
            writer.Write(name);
            writer.WriteArrayHeader(values.Count);
            foreach (var value in values) writer.Write(value);
        }
    }

    public static Header[] ReadHeaders(ref MessagePackReader reader)
    {
        var headers = new Header[reader.ReadMapHeader()];
        for (var i = 0; i < headers.Length; i++) headers[i] = new(reader.ReadString()!, ReadValues(ref reader));
        return headers;
    }

    public static void WriteAddress(ref MessagePackWriter writer, IPAddress? address)
    {
        writer.Write(address?.GetAddressBytes());
        if (address is { IsIPv6LinkLocal: true }) writer.Write(address.ScopeId);
    }

    public static IPAddress? ReadAddress(ref MessagePackReader reader)
    {
        var address = reader.ReadBytes() is { } bytes ? new IPAddress(bytes.FirstSpan) : null;
        if (address is { IsIPv6LinkLocal: true }) address.ScopeId = reader.ReadInt64();
        return address;
    }

    public static void WriteOptional(ref MessagePackWriter writer, long? number)
    {
        if (number is { } value) writer.Write(value);
        else writer.WriteNil();
    }

    public static long? ReadOptional(ref MessagePackReader reader) => reader.TryReadNil() ? null : reader.ReadInt64();

    public static byte[]? ReadBytes(ref MessagePackReader reader) => reader.ReadBytes()?.ToArray();

    static StringValues ReadValues(ref MessagePackReader reader)
    {
        var count = reader.ReadArrayHeader();
        if (count == 1) return reader.ReadString();
        var values = new string?[count];
        for (var i = 0; i < count; i++) values[i] = reader.ReadString();
        return values;
    }
}
