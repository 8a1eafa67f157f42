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
        table.Add("string contains(string) bool", a => Searched(a).Contains(a.Text(1), Ordinal));
        table.Add("string charAt(int) string", a => a.Text(0)[Offset(a, 1)..].EnumerateRunes().Take(1).Aggregate("", (_, one) => $"{one}"));
        table.Add("string indexOf(string) int", a => Index(a, Searched(a).IndexOf(a.Text(1), Ordinal)));
        table.Add("string indexOf(string,int) int", a => Index(a, Searched(a).IndexOf(a.Text(1), Offset(a, 2), Ordinal)));
        table.Add("string lastIndexOf(string) int", a => Index(a, Searched(a).LastIndexOf(a.Text(1), Ordinal)));
        table.Add("string lastIndexOf(string,int) int", a =>
            Index(a, Searched(a).AsSpan(0, Math.Min(a.Text(0).Length, Offset(a, 2) + a.Text(1).Length)).LastIndexOf(a.Text(1))));
        table.Add("string lowerAscii() string", a => Map(a.Text(0), c => char.IsAsciiLetterUpper(c) ? char.ToLowerInvariant(c) : c));
        table.Add("string upperAscii() string", a => Map(a.Text(0), c => char.IsAsciiLetterLower(c) ? char.ToUpperInvariant(c) : c));
        table.Add("string replace(string,string) string", a => Replace(a, -1));
        table.Add("string replace(string,string,int) string", a => Replace(a, a.Int(3)));
        table.Add("string split(string) list:string", a => new CelList(Split(a, -1)));
        table.Add("string split(string,int) list:string", a => new CelList(Split(a, a.Int(2))));
        table.Add("string substring(int) string", a => a.Text(0)[Offset(a, 1)..]);
        table.Add("string substring(int,int) string", a => a.Int(1) <= a.Int(2)
            ? a.Text(0)[Offset(a, 1)..Offset(a, 2)]
            : new CelError($"invalid substring range. start: {a.Int(1)}, end: {a.Int(2)}"));
        table.Add("string trim() string", a => a.Text(0).Trim());
        table.Add("string reverse() string", a => string.Concat(a.Text(0).EnumerateRunes().Reverse()));
        table.Add("list:string join() string", a => Join(a.List(0).Items, "", a.Budget));
        table.Add("list:string join(string) string", a => Join(a.List(0).Items, a.Text(1), a.Budget));
        table.Add("strings.quote(string) string", a => Quote(a.Text(0)));
    }

    public static string Quote(string text)
    {
        const string Escaped = "\a\b\f\n\r\t\v\\\"", Escapes = "abfnrtv\\\"";
        return $"\"{string.Concat(text.Select(c => Escaped.IndexOf(c) is >= 0 and var at ? $"\\{Escapes[at]}" : $"{c}"))}\"";
    }

    /// <summary>The receiver, after charging for the worst case of a search in it.</summary>
    static string Searched(Arguments a)
    {
        a.Budget.Scan((long)a.Text(0).Length * a.Text(1).Length / 16);
        return a.Text(0);
    }

    static int Offset(Arguments a, int argument) =>
        CodePoints.Offset(a.Text(0), a.Int(argument)) ?? throw new CelException($"index out of range: {a.Int(argument)}");

    static long Index(Arguments a, int offset) => offset < 0 ? -1 : CodePoints.Count(a.Text(0).AsSpan(0, offset));

    static string Map(string text, Converter<char, char> change) => new(Array.ConvertAll(text.ToCharArray(), change));

    /// <param name="count">Negative for no limit.</param>
    static string[] Split(Arguments a, long count)
    {
        var text = Searched(a);
        a.Budget.Visit(text.Length);
        var max = (int)(count < 0 ? int.MaxValue : Math.Min(count, int.MaxValue));
        if (a.Text(1).Length > 0 || max == 0) return text.Split(a.Text(1), max);
        string[] letters = [.. text.EnumerateRunes().Select(rune => rune.ToString())];
        return letters.Length <= max ? letters : [.. letters[..(max - 1)], string.Concat(letters[(max - 1)..])];
    }

    static string Replace(Arguments a, long count)
    {
        if (count == 0) return a.Text(0);
        count = Math.Min(count, int.MaxValue);
        if (a.Text(1).Length > 0) return Join(Split(a, count < 0 ? -1 : count + 1), a.Text(2), a.Budget);
        // The empty string occurs before each code point and at the end.
        var letters = Split(a, count);
        string[] parts = count < 0 || letters.Length < count ? ["", .. letters, ""] : ["", .. letters];
        return Join(parts, a.Text(2), a.Budget);
    }

    static string Join(IEnumerable<object> items, string separator, CostBudget budget)
    {
        string[] parts = [.. items.Select(item => item as string ?? throw new CelException("join: an item is not a string"))];
        budget.Scan(parts.Sum(part => 10L + part.Length + separator.Length) * 4); // before the result is allocated
        return string.Join(separator, parts);
    }
}
