using System.Text;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Loading;

/// <summary>Reads <c>.env</c>, <c>env_file</c> and <c>label_file</c>.</summary>
sealed class EnvFile(SourceFile file, Interpolator interpolator, Diagnostics diagnostics, ExpansionBudget budget)
{
    readonly string[] lines = file.Text.Replace("\r\n", "\n", StringComparison.Ordinal).Split('\n');
    int next;

    /// <param name="outer">The variables that take precedence over the file's own in a value.</param>
    /// <param name="earlier">Those of earlier files, which the file's own override.</param>
    /// <param name="isRaw">Values are taken as they are, with their quotes and dollar signs.</param>
    public Dictionary<string, Entry> Read(Func<string, string?> outer, IReadOnlyDictionary<string, string> earlier, bool isRaw = false)
    {
        var values = new Dictionary<string, Entry>(StringComparer.Ordinal);
        string? Find(string name) => outer(name) ?? values.GetValueOrDefault(name)?.Text ?? earlier.GetValueOrDefault(name);
        while (next < lines.Length)
        {
            var line = lines[next++].TrimStart();
            if (line is "" or ['#', ..]) continue;
            if (line.StartsWith("export", StringComparison.Ordinal) && line.AsSpan(6) is [' ' or '\t', ..]) line = line[6..].TrimStart();
            var split = line.AsSpan().IndexOfAny(isRaw ? "=" : "=:");
            var name = (split < 0 ? line : line[..split]).TrimEnd();
            var isName = name.Length > 0 && name.All(c => char.IsLetterOrDigit(c) || c is '_' or '.' or '-' or '[' or ']');
            // A line that is no assignment may be part of a secret, so it is not quoted.
            var at = new Entry(new Origin(file.Path, new Position(next, 1), isName && split >= 0 ? name : ""));
            budget.Spend(at.Size() + ExpansionBudget.SizeOf(split < 0 ? outer(name) : null), at);
            if (!isName) diagnostics.Error(at, "is not a variable: write NAME=value, or start a comment with #");
            else if ((split < 0 ? outer(name) : isRaw ? line[(split + 1)..] : Value(line[(split + 1)..].TrimStart(), at, Find)) is { } text)
                values[name] = at.AsText(text);
        }
        return values;
    }

    string? Value(string text, Entry at, Func<string, string?> find)
    {
        if (text is not [('"' or '\'') and var quote, ..])
        {
            var comment = text.IndexOf(" #", StringComparison.Ordinal);
            return interpolator.Expand((comment < 0 ? text : text[..comment]).TrimEnd(), find, at);
        }
        if (Quoted(text[1..], quote, at) is not { } inside) return null;
        return quote == '"' ? interpolator.Expand(inside, find, at) : inside;
    }

    /// <summary>Takes further lines until the quote is closed.</summary>
    string? Quoted(string text, char quote, Entry at)
    {
        var value = new StringBuilder();
        while (true)
        {
            for (var i = 0; i < text.Length; i++)
            {
                if (text[i] == '\\' && i + 1 < text.Length) value.Append(Unescape(text[++i], quote));
                else if (text[i] != quote) value.Append(text[i]);
                else if (text.AsSpan(i + 1).Trim() is [] or ['#', ..]) return value.ToString();
                else return Fail("has text after its closing quote: put the whole value in quotes");
            }
            if (next == lines.Length) return Fail($"has no closing {quote}: add it");
            value.Append('\n');
            text = lines[next++];
        }

        string? Fail(string message)
        {
            diagnostics.Error(at, message);
            return null;
        }
    }

    static string Unescape(char letter, char quote) => letter switch
    {
        _ when letter == quote => $"{quote}",
        _ when quote == '\'' => $"\\{letter}",
        '$' => "$$",
        '\\' => "\\",
        _ => "abfnrtv".IndexOf(letter, StringComparison.Ordinal) is >= 0 and var known ? $"{"\a\b\f\n\r\t\v"[known]}" : $"\\{letter}",
    };
}
