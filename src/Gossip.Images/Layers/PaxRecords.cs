using System.Globalization;
using System.Text;

namespace Gossip.Images.Layers;

/// <summary>A PAX extended header: records of the form <c>LENGTH KEY=VALUE\n</c>, whose values are any bytes.</summary>
sealed class PaxRecords
{
    const string AttributePrefix = "SCHILY.xattr.";

    readonly Dictionary<string, string> values = [];
    readonly List<string> sparseNumbers = [];

    public static PaxRecords None { get; } = new([]);

    public PaxRecords(ReadOnlySpan<byte> data)
    {
        while (!data.IsEmpty)
        {
            var space = data.IndexOf((byte)' ');
            if (space < 0 || !int.TryParse(data[..space], NumberStyles.None, CultureInfo.InvariantCulture, out var length)
                || length <= space + 1 || length > data.Length || data[length - 1] != '\n'
                || Encoding.Latin1.GetString(data[(space + 1)..(length - 1)]).Split('=', 2) is not [{ Length: > 0 } key, var value]
                || key.Contains('\0'))
                throw new InvalidDataException("a PAX header has a malformed record");
            // Version 0.0 of sparse files repeats these two keys for each extent.
            if (key is "GNU.sparse.offset" or "GNU.sparse.numbytes") sparseNumbers.Add(value);
            else values[key] = value;
            data = data[length..];
        }
    }

    public IReadOnlyList<(string Name, byte[] Value)> ExtendedAttributes => values.Count == 0 ? [] :
    [
        .. from record in values
           where record.Key.StartsWith(AttributePrefix, StringComparison.Ordinal)
           select (record.Key[AttributePrefix.Length..], Encoding.Latin1.GetBytes(record.Value)),
    ];

    /// <summary>Offsets and lengths in turn, in versions 0.0 and 0.1 of sparse files. Null for other entries.</summary>
    public IEnumerable<long>? SparseMap => Text("GNU.sparse.map") is { } map ? map.Split(',').Select(ParseNumber)
        : sparseNumbers.Count > 0 || Text("GNU.sparse.numblocks") is not null ? sparseNumbers.Select(ParseNumber)
        : null;

    /// <summary>Null if it is missing or empty: then the header's own field holds.</summary>
    public string? Text(string key) => values.GetValueOrDefault(key) switch
    {
        null or "" => null,
        var text => text.Contains('\0') ? throw new InvalidDataException($"the PAX record '{key}' has a zero byte") : text,
    };

    public long? Number(string key) => Text(key) is { } text ? ParseNumber(text) : null;

    public UnixTime? Time(string key)
    {
        if (Text(key)?.Split('.', 2) is not [var whole, .. var rest]) return null;
        var fraction = rest is [var digits] ? digits : "";
        var (seconds, nanoseconds) = (ParseNumber(whole.TrimStart('-')), ParseNumber(fraction.PadRight(9, '0')[..9]));
        return whole[0] != '-' ? new(seconds, nanoseconds)
            : nanoseconds == 0 ? new(-seconds)
            : new(-seconds - 1, 1_000_000_000 - nanoseconds);
    }

    public static long ParseNumber(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        ? number
        : throw new InvalidDataException($"a PAX header has the malformed number {TarEntry.Show(text)}");
}
