using System.Text;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>The standard string functions and those of the strings extension.</summary>
static class Strings
{
    const StringComparison Ordinal = StringComparison.Ordinal;

    public static void AddTo(Functions table)
    {
        table.Add("string startsWith(string) bool", a => a.Text(0).StartsWith(a.Text(1), Ordinal));
        table.Add("string endsWith(string) bool", a => a.Text(0).EndsWith(a.Text(1), Ordinal));
        table.Add("string contains(string) bool", a => First(a, 0) >= 0);
        table.Add("string charAt(int) string", a => a.Text(0)[Offset(a, 1)..CodePoints.Next(a.Text(0), Offset(a, 1))]);
        table.Add("string indexOf(string) int", a => Index(a, First(a, 0)));
        table.Add("string indexOf(string,int) int", a => IndexFrom(a, First));
        table.Add("string lastIndexOf(string) int", a => Index(a, Last(a, a.Text(0).Length)));
        table.Add("string lastIndexOf(string,int) int", a => IndexFrom(a, Last));
        table.Add("string lowerAscii() string", a => Map(a.Text(0), c => char.IsAsciiLetterUpper(c) ? char.ToLowerInvariant(c) : c));
        table.Add("string upperAscii() string", a => Map(a.Text(0), c => char.IsAsciiLetterLower(c) ? char.ToUpperInvariant(c) : c));
        table.Add("string replace(string,string) string", a => Replace(a, -1));
        table.Add("string replace(string,string,int) string", a => Replace(a, a.Int(3)));
        table.Add("string split(string) list:string", a => new CelList([.. Split(a.Text(0), a.Text(1), -1, a.Meter)]));
        table.Add("string split(string,int) list:string", a => new CelList([.. Split(a.Text(0), a.Text(1), a.Int(2), a.Meter)]));
        table.Add("string substring(int) string", a => a.Text(0)[Offset(a, 1)..]);
        table.Add("string substring(int,int) string", a => a.Int(1) <= a.Int(2)
            ? a.Text(0)[Offset(a, 1)..Offset(a, 2)]
            : new CelError($"invalid substring range. start: {a.Int(1)}, end: {a.Int(2)}"));
        table.Add("string trim() string", a => a.Text(0).Trim());
        table.Add("string reverse() string", a => CodePoints.Reverse(a.Text(0)));
        table.Add("list:string join() string", a => Join(a.List(0).Items, "", a.Meter));
        table.Add("list:string join(string) string", a => Join(a.List(0).Items, a.Text(1), a.Meter));
        table.Add("strings.quote(string) string", a => Quote(a.Text(0)));
    }

    public static string Quote(string text)
    {
        const string Escaped = "\a\b\f\n\r\t\v\\\"", Escapes = "abfnrtv\\\"";
        var quoted = new StringBuilder("\"", text.Length + 2);
        foreach (var letter in text)
        {
            if (Escaped.IndexOf(letter) is >= 0 and var at) quoted.Append('\\').Append(Escapes[at]);
            else quoted.Append(letter);
        }
        return quoted.Append('"').ToString();
    }

    /// <param name="separator">If it is empty, each code point is a part.</param>
    /// <param name="count">The most parts; negative for no limit.</param>
    public static IEnumerable<string> Split(string text, string separator, long count, Meter meter)
    {
        if (count == 0 || text.Length == 0 && separator.Length == 0) yield break;
        var from = 0;
        for (; count != 1; count--)
        {
            meter.Check();
            var end = separator.Length > 0 ? TextSearch.First(text, separator, from, meter) : CodePoints.Next(text, from);
            if (end < 0 || end == text.Length) break;
            yield return text[from..end];
            from = end + separator.Length;
        }
        yield return text[from..];
    }

    public static string Join(IEnumerable<object> items, string separator, Meter meter)
    {
        var joined = new StringBuilder();
        var before = "";
        foreach (var item in items)
        {
            Append(joined, before, meter);
            Append(joined, item as string ?? throw new CelException("join: an item is not a string"), meter);
            before = separator;
        }
        return joined.ToString();
    }

    /// <summary>Appends if there is memory for the part, and for the string that the builder becomes.</summary>
    public static void Append(StringBuilder text, ReadOnlySpan<char> part, Meter meter)
    {
        meter.Check(sizeof(char) * (text.Length + 2L * part.Length));
        text.Append(part);
    }

    static int First(Arguments a, int from) => TextSearch.First(a.Text(0), a.Text(1), from, a.Meter);

    static int Last(Arguments a, int until) => TextSearch.Last(a.Text(0), a.Text(1), until, a.Meter);

    /// <summary>Kubernetes takes an index past the end, which the CEL specification does not.</summary>
    static long IndexFrom(Arguments a, Func<Arguments, int, int> search)
    {
        if (a.Text(1).Length == 0) return a.Int(2);
        return a.Int(2) >= CodePoints.Count(a.Text(0)) ? -1 : Index(a, search(a, Offset(a, 2)));
    }

    static int Offset(Arguments a, int argument) =>
        CodePoints.Offset(a.Text(0), a.Int(argument)) ?? throw new CelException($"index out of range: {a.Int(argument)}");

    static long Index(Arguments a, int offset) => offset < 0 ? -1 : CodePoints.Count(a.Text(0).AsSpan(0, offset));

    static string Map(string text, Converter<char, char> change) => new(Array.ConvertAll(text.ToCharArray(), change));

    /// <param name="count">Negative for no limit.</param>
    static string Replace(Arguments a, long count)
    {
        var (text, old) = (a.Text(0), a.Text(1));
        var replaced = new StringBuilder();
        var copied = 0;
        for (var at = First(a, 0); at >= 0 && count != 0; count--)
        {
            Append(replaced, text.AsSpan(copied..at), a.Meter);
            Append(replaced, a.Text(2), a.Meter);
            copied = at + old.Length;
            // The empty string occurs before each code point and at the end.
            if (old.Length > 0) at = First(a, copied);
            else at = at == text.Length ? -1 : CodePoints.Next(text, at);
        }
        Append(replaced, text.AsSpan(copied), a.Meter);
        return replaced.ToString();
    }
}
