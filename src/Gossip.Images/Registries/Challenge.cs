using System.Text;

namespace Gossip.Images.Registries;

/// <summary>One way to authenticate that a server offers in <c>WWW-Authenticate</c>. Source: RFC 9110, section 11.6.1.</summary>
sealed record Challenge(string Scheme, Dictionary<string, string> Parameters)
{
    public bool Is(string scheme) => Scheme.Equals(scheme, StringComparison.OrdinalIgnoreCase);

    /// <summary>Lenient: registries leave out quotes and commas.</summary>
    public static List<Challenge> Parse(string header)
    {
        var challenges = new List<Challenge>();
        var rest = header.AsSpan();
        while (!(rest = rest.TrimStart(", \t")).IsEmpty)
        {
            var word = TakeUntil(ref rest, ", \t=");
            rest = rest.TrimStart(" \t");
            if (rest is not ['=', ..])
            {
                challenges.Add(new Challenge(word, new(StringComparer.OrdinalIgnoreCase)));
                continue;
            }
            rest = rest[1..].TrimStart(" \t");
            var value = rest is ['"', ..] ? TakeQuoted(ref rest) : TakeUntil(ref rest, ", \t");
            challenges.LastOrDefault()?.Parameters.TryAdd(word, value);
        }
        return challenges;
    }

    static string TakeUntil(ref ReadOnlySpan<char> text, string ends)
    {
        var taken = text.IndexOfAny(ends) is >= 0 and var end ? text[..end] : text;
        text = text[taken.Length..];
        return taken.ToString();
    }

    static string TakeQuoted(ref ReadOnlySpan<char> text)
    {
        var (value, at) = (new StringBuilder(), 1);
        for (; at < text.Length && text[at] != '"'; at++) value.Append(text[at] == '\\' && at + 1 < text.Length ? text[++at] : text[at]);
        text = text[Math.Min(at + 1, text.Length)..];
        return value.ToString();
    }
}
