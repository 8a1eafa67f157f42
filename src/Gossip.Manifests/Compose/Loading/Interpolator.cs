using System.Text;
using Gossip.Formats.Compose.Model;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Compose.Loading;

/// <summary>Expands <c>$VAR</c>, <c>${VAR}</c> and the forms with <c>-</c>, <c>+</c> and <c>?</c>. One instance serves a project.</summary>
sealed class Interpolator(Diagnostics diagnostics, ExpansionBudget budget)
{
    /// <param name="at">Where problems are reported.</param>
    public string Expand(string text, Func<string, string?> find, Entry at) =>
        text.Contains('$', StringComparison.Ordinal) ? Expand(text, find, at, 0) : text;

    string Expand(ReadOnlySpan<char> text, Func<string, string?> find, Entry at, int depth)
    {
        if (depth > ComposeLimits.Depth) return Fail(at, $"nests variables deeper than {ComposeLimits.Depth} levels: simplify it");
        var result = new StringBuilder();
        while (text.IndexOf('$') is >= 0 and var dollar)
        {
            result.Append(text[..dollar]);
            text = text[(dollar + 1)..];
            if (text is ['{', ..])
            {
                var end = ClosingBrace(text);
                if (end < 0) return Fail(at, "has ${ without }: close it, or write $$ for a dollar sign");
                result.Append(Braced(text[1..end], find, at, depth));
                text = text[(end + 1)..];
            }
            else if (NameLength(text) is > 0 and var length)
            {
                result.Append(Braced(text[..length], find, at, depth));
                text = text[length..];
            }
            else
            {
                result.Append('$');
                if (text is ['$', ..]) text = text[1..];
            }
        }
        return result.Append(text).ToString();
    }

    string Braced(ReadOnlySpan<char> inside, Func<string, string?> find, Entry at, int depth)
    {
        budget.Spend(ExpansionBudget.ValueBytes + inside.Length, at);
        var name = inside[..NameLength(inside)].ToString();
        var (value, rest) = (find(name), inside[name.Length..].ToString());
        if (name.Length == 0 || rest is not ("" or ['-' or '+' or '?', ..] or [':', '-' or '+' or '?', ..]))
            return Fail(at, "has an invalid ${...}: write ${NAME} or ${NAME:-default}, or $$ for a dollar sign");
        if (rest.Length == 0)
        {
            if (value is null) diagnostics.Warn(at, $"uses the variable {name}, which is not set: it counts as empty");
            return Spend(value ?? "", at);
        }
        var sign = rest[0] == ':' ? 1 : 0;
        var present = sign == 1 && value is "" ? null : value;
        string Word() => Expand(rest.AsSpan(sign + 1), find, at, depth + 1);
        return (rest[sign], present) switch
        {
            ('+', null) => "",
            ('+', _) or ('-', null) => Word(),
            (_, null) => Fail(at, $"needs the variable {name}: {(Word() is { Length: > 0 } why ? why : "set it, or add it to .env")}"),
            _ => Spend(present, at),
        };
    }

    /// <summary>Each line of an env file can double the one before it.</summary>
    string Spend(string value, Entry at)
    {
        budget.Spend(ExpansionBudget.SizeOf(value), at);
        return value;
    }

    string Fail(Entry at, string message)
    {
        diagnostics.Error(at, message);
        return "";
    }

    static int NameLength(ReadOnlySpan<char> text)
    {
        var length = 0;
        while (length < text.Length && (text[length] == '_' || char.IsAsciiLetterOrDigit(text[length]))) length++;
        return length > 0 && char.IsAsciiDigit(text[0]) ? 0 : length;
    }

    /// <summary>The brace that matches the first character, or else the last one.</summary>
    static int ClosingBrace(ReadOnlySpan<char> text)
    {
        for (int i = 0, open = 0; i < text.Length; i++)
            if (text[i] == '{') open++;
            else if (text[i] == '}' && --open == 0) return i;
        return text.LastIndexOf('}');
    }
}
