using System.Globalization;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;

namespace Gossip.Kubernetes.CustomKinds.Printing;

/// <summary>Reads the JSONPath dialect of client-go, without the braces around it.</summary>
static partial class JsonPathParser
{
    /// <summary>Filters and bracketed keys hold paths themselves.</summary>
    const int MaxDepth = 8;

    /// <summary>Null if the path is not valid.</summary>
    public static PathStep[]? Parse(string path)
    {
        try
        {
            return Steps(path, 0);
        }
        catch (Exception invalid) when (invalid is FormatException or OverflowException or RegexParseException)
        {
            return null;
        }
    }

    static PathStep[] Steps(string path, int depth)
    {
        if (depth > MaxDepth) throw new FormatException();
        List<PathStep> steps = [];
        // What follows a closing brace is another part of the template, and a cell shows only the first.
        for (var at = 0; at < path.Length && path[at] != '}';)
        {
            if (Token().Match(path, at) is not { Success: true } token) throw new FormatException();
            at += token.Length;
            if (token.Groups["descend"].Success) steps.Add(new PathStep.Descendants());
            if (token.Groups["field"] is { Success: true, Value: var field })
                steps.Add(field == "*" ? new PathStep.Children() : new PathStep.Field(field.Replace("\\", "", StringComparison.Ordinal)));
            else if (token.Groups["filter"] is { Success: true, Value: var filter }) steps.Add(Filter(filter, depth + 1));
            else if (token.Groups["brackets"] is { Success: true, Value: var brackets }) steps.Add(Brackets(brackets, depth + 1));
            else if (token.Groups["text"] is { Success: true, Value: var text }) steps.Add(new PathStep.Literal(Regex.Unescape(text)));
            else if (token.Groups["truth"] is { Success: true, Value: var truth }) steps.Add(new PathStep.Literal(truth == "true"));
            else if (token.Groups["number"] is { Success: true, Value: var number }) steps.Add(new PathStep.Literal(Number(number)));
        }
        return [.. steps];
    }

    static JsonNode Number(string text) => long.TryParse(text, CultureInfo.InvariantCulture, out var whole)
        ? JsonValue.Create(whole)
        : JsonValue.Create(double.Parse(text, CultureInfo.InvariantCulture));

    static PathStep.Filter Filter(string text, int depth) => Comparison().Match(text) is { Success: true, Groups: var parts }
        ? new(Steps(parts[1].Value, depth), parts[2].Value, Steps(parts[3].Value, depth))
        : new(Steps(text, depth), "", []);

    static PathStep Brackets(string text, int depth)
    {
        if (text.Contains(',', StringComparison.Ordinal))
            return new PathStep.Union([.. text.Split(',').Select(one => Brackets(one.Trim(' '), depth))]);
        if (text is ['\'', .. var key, '\'']) return new PathStep.Key(key, Steps($".{key}", depth));
        if (text == "*") return new PathStep.Slice(0, null, 1);
        if (Range().Match(text) is not { Success: true, Groups: var parts }) throw new FormatException();
        var start = Bound("start") ?? 0;
        if (parts["end"].Success) return new PathStep.Slice(start, Bound("end"), Bound("step") ?? 1);
        return new PathStep.Slice(start, start == -1 ? null : start + 1L, 1);

        long? Bound(string name) => parts[name].Length == 0 ? null : long.Parse(parts[name].Value, CultureInfo.InvariantCulture);
    }

    [GeneratedRegex(
        """
        \G(?: [ @$]
          | (?<descend>\.\.) (?!\.\.) (?<field>(?=\w) (?>\\.|[^\s.,\[\]$@{}])*)?
          | \.(?!\.) (?<field>(?>\\.|[^\s.,\[\]$@{}])*)
          | \[\?\( (?<filter>(?>"(?>\\.|[^"])*"|'(?>\\.|[^'])*'|[^)"'])*) \)\]
          | \[ (?<brackets>[^\]]*) \]
          | "(?<text>(?>\\.|[^"])*)" | '(?<text>(?>\\.|[^'])*)'
          | (?<truth>true|false)\b
          | (?<number>[-+]?[0-9.]+) )
        """,
        RegexOptions.IgnorePatternWhitespace | RegexOptions.CultureInvariant)]
    private static partial Regex Token();

    [GeneratedRegex("^([^!<>=]+)([!<>=]+)(.+)$", RegexOptions.CultureInvariant)]
    private static partial Regex Comparison();

    [GeneratedRegex("^(?<start>-?[0-9]*)(:(?<end>-?[0-9]*))?(:(?<step>-?[0-9]*))?$", RegexOptions.CultureInvariant)]
    private static partial Regex Range();
}
