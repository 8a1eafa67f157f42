using System.Collections.Concurrent;
using System.IO.Compression;
using System.Security.Cryptography;
using System.Text;
using System.Text.RegularExpressions;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>What a client saw, as text without the values that differ between any two requests.</summary>
sealed partial class Transcript
{
    const int MaxText = 2000;

    readonly ConcurrentQueue<string> lines = [];
    readonly ConcurrentDictionary<string, string> masks = [];

    [GeneratedRegex("""
        CfDJ8[\w%+/-]+                       # a Data Protection payload
        | (?<=expires=)\w+,\ \d+\ \w+\ 2[^;]+  # a cookie's end, unless it deletes the cookie
        | (?<=\nAge:\ )\d+
        | (?<=Sec-WebSocket-Accept:\ )\S+
        | (?<="traceId":")[^"]+
        """, RegexOptions.IgnorePatternWhitespace)]
    private static partial Regex RandomValue { get; }

    public static string Digest(byte[] bytes) => $"{bytes.Length} bytes {Convert.ToHexString(SHA256.HashData(bytes), 0, 8)}";

    public void Add(string line) => lines.Enqueue(line);

    public void Mask(string value, string name) => masks[value] = name;

    public void AddHeaders(IEnumerable<KeyValuePair<string, IEnumerable<string>>> headers, string prefix = "")
    {
        foreach (var (name, values) in headers.Where(header => header.Key != "Date").OrderBy(header => header.Key, StringComparer.Ordinal))
            foreach (var value in values) Add($"{prefix}{name}: {Shorten(value)}");
    }

    public void AddHead(HttpResponseMessage response)
    {
        Add($"HTTP/{response.Version} {(int)response.StatusCode} {response.ReasonPhrase}");
        var unparsed = response.Headers.NonValidated.Concat(response.Content.Headers.NonValidated);
        AddHeaders(unparsed.Select(header => KeyValuePair.Create(header.Key, header.Value.AsEnumerable())));
    }

    public async Task<string> AddBodyAsync(HttpResponseMessage response, CancellationToken cancel)
    {
        var body = await response.Content.ReadAsStreamAsync(cancel);
        if (response.Content.Headers.ContentEncoding.Contains("gzip")) body = new GZipStream(body, CompressionMode.Decompress);
        using var reader = new StreamReader(body);
        var text = await reader.ReadToEndAsync(cancel);
        AddBody(text);
        AddHeaders(response.TrailingHeaders, "trailer ");
        return text;
    }

    // A stack trace depends on which awaits completed at once.
    public void AddBody(string text) => Add($"body [{Shorten(text.Split("   at ")[0])}]");

    public override string ToString()
    {
        var text = string.Join('\n', lines);
        foreach (var (value, name) in masks) text = text.Replace(value, name, StringComparison.Ordinal);
        return RandomValue.Replace(text, "<random>");
    }

    static string Shorten(string text) => text.Length <= MaxText ? text : Digest(Encoding.UTF8.GetBytes(text));
}
