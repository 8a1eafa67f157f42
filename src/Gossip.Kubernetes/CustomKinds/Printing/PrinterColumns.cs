using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.CustomKinds.Printing;

/// <summary>The table of a custom kind. A cell shows the first match of its column's path, if that has the column's type.</summary>
static partial class PrinterColumns
{
    /// <param name="version">Of a definition.</param>
    public static Column[] Of(JsonObject version) => version["additionalPrinterColumns"] is JsonArray { Count: > 0 } columns
        ? [Column.OfName, .. columns.Select(ColumnOf)]
        : [Column.OfName, Column.OfAge with { Type = "date" }];

    static Column ColumnOf(JsonNode? column)
    {
        var text = column.Below("jsonPath").AsText();
        var path = new Lazy<PathStep[]?>(() => JsonPathParser.Parse(text));
        var type = column.Below("type").AsText() is { Length: > 0 } named ? named : "string";
        return new Column(
            column.Below("name").AsText(),
            (shown, now) => path.Value is { } steps && JsonPathSearch.Find(shown, steps) is [var first, ..] ? Cell(first, type, now) : null,
            column.Below("priority").AsInteger() > 0, type, column.Below("format").AsText());
    }

    static JsonNode? Cell(JsonNode? found, string type, DateTimeOffset now) => (type, JsonPathSearch.ValueOf(found)) switch
    {
        ("string", string text) => text,
        ("string", double number) => Fraction(number, 1e-4, 1e6),
        ("string", _) => found is null ? "<no value>" : Json(found),
        ("integer" or "number", long number) => number,
        ("integer", double number) => (long)number,
        ("number", double number) when double.IsFinite(number) => number,
        ("boolean", bool truth) => truth,
        ("date", string time) => Age(time, now),
        _ => (JsonNode?)null,
    };

    static string Age(string time, DateTimeOffset now)
    {
        if (time is "" or "null" or "0001-01-01T00:00:00Z") return "<unknown>";
        return Rfc3339().IsMatch(time) && DateTimeOffset.TryParse(time, CultureInfo.InvariantCulture, out var then)
            ? Ages.Format(now - then)
            : "<invalid>";
    }

    /// <summary>As Go writes JSON, with sorted keys.</summary>
    static string Json(JsonNode? node) => (node, JsonPathSearch.ValueOf(node)) switch
    {
        (JsonObject fields, _) => "{" + string.Join(',',
            fields.OrderBy(one => one.Key, StringComparer.Ordinal).Select(one => $"{Quote(one.Key)}:{Json(one.Value)}")) + "}",
        (JsonArray items, _) => $"[{string.Join(',', items.Select(Json))}]",
        (_, string text) => Quote(text),
        (_, long number) => number.ToString(CultureInfo.InvariantCulture),
        (_, double number) => Fraction(number, 1e-6, 1e21).Replace("e-0", "e-", StringComparison.Ordinal),
        _ => node?.ToJsonString() ?? "null",
    };

    static string Quote(string text) => '"' + Escaped().Replace(text, found => found.Value[0] switch
    {
        '"' or '\\' => $"\\{found.Value}",
        '\n' => "\\n",
        '\r' => "\\r",
        '\t' => "\\t",
        var other => $"\\u{(int)other:x4}",
    }) + '"';

    /// <summary>As Go prints it: in the fewest digits, and with an exponent if it is outside a range.</summary>
    static string Fraction(double number, double minPlain, double maxPlain)
    {
        var shortest = number.ToString("R", CultureInfo.InvariantCulture);
        var isPlain = Math.Abs(number) >= minPlain && Math.Abs(number) < maxPlain;
        var hasExponent = shortest.Contains('E', StringComparison.Ordinal);
        if (!double.IsFinite(number) || hasExponent && !isPlain) return shortest.Replace('E', 'e');
        var exact = decimal.Parse(shortest, NumberStyles.Float, CultureInfo.InvariantCulture);
        return exact.ToString(isPlain ? "G" : "0.################e+00", CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(@"[""\\<>&\u0000-\u001f\u2028\u2029]", RegexOptions.CultureInvariant)]
    private static partial Regex Escaped();

    [GeneratedRegex(@"^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[-+]\d\d:\d\d)$", RegexOptions.CultureInvariant)]
    private static partial Regex Rfc3339();
}
