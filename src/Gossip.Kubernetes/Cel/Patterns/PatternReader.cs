using System.Globalization;
using System.Text;
using Gossip.Kubernetes.Cel.Values;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Cel.Patterns;

/// <summary>A position in a regular expression, and the reading of what stands for one code point: escapes and classes.</summary>
sealed class PatternReader(string source, Meter meter)
{
    /// <summary>All parsing moves this, so it is where the meter is checked.</summary>
    public int At
    {
        get;
        set
        {
            meter.Check();
            field = value;
        }
    }

    public ReadOnlySpan<char> Rest => source.AsSpan(At);

    public bool Accept(string text)
    {
        if (!Rest.StartsWith(text)) return false;
        At += text.Length;
        return true;
    }

    /// <summary>Also moves past the end marker.</summary>
    public string Until(string end)
    {
        var text = Rest.IndexOf(end) is >= 0 and var length ? Rest[..length].ToString() : throw Error($"missing closing {end}");
        At += text.Length + end.Length;
        return text;
    }

    public int Next()
    {
        if (Rest.IsEmpty) throw Error("unexpected end");
        Rune.DecodeFromUtf16(Rest, out var rune, out var length);
        At += length;
        return rune.Value;
    }

    public CelException Error(string problem) => new($"error parsing regexp: {problem}: `{Names.Shorten(source)}`");

    /// <summary>After the opening bracket.</summary>
    public PatternNode.Letter Bracket(bool ignoresCase)
    {
        var isNegated = Accept("^");
        var parts = new List<Func<int, bool>>();
        do parts.Add(Posix(ignoresCase) ?? NamedClass(ignoresCase) ?? Range(ignoresCase));
        while (!Accept("]"));
        return new(letter =>
        {
            foreach (var part in parts)
                if (part(letter)) return !isNegated;
            return isNegated;
        }, parts.Count);
    }

    /// <summary>Null if no class such as <c>\d</c> or <c>\pL</c> is next.</summary>
    public Func<int, bool>? NamedClass(bool ignoresCase)
    {
        if (Rest is not ['\\', var name, ..] || !"dswpDSWP".Contains(name)) return null;
        At += 2;
        if (LetterClasses.Perl(char.ToLowerInvariant(name)) is { } perl) return Class(perl, char.IsUpper(name), ignoresCase);
        var category = Accept("{") ? Until("}") : char.ConvertFromUtf32(Next());
        return Class(LetterClasses.Unicode(category.TrimStart('^')), char.IsUpper(name) != category.StartsWith('^'), ignoresCase);
    }

    /// <summary>A code point, as it is or escaped.</summary>
    public int Literal()
    {
        if (!Accept("\\")) return Next();
        var letter = Next();
        if (letter < 128 && !char.IsAsciiLetterOrDigit((char)letter)) return letter;
        if (letter < 128 && "afnrtv".IndexOf((char)letter) is >= 0 and var control) return "\a\f\n\r\t\v"[control];
        if (letter == 'x')
        {
            var digits = Accept("{") ? Until("}") : $"{(char)Next()}{(char)Next()}";
            if (uint.TryParse(digits, NumberStyles.AllowHexSpecifier, null, out var code) && code <= 0x10FFFF) return (int)code;
        }
        // A single digit other than zero would be a backreference.
        var isOctal = letter == '0' || letter is >= '1' and <= '7' && Rest is [>= '0' and <= '7', ..];
        if (!isOctal) throw Error("invalid escape sequence");
        var value = letter - '0';
        for (var more = 0; more < 2 && Rest is [>= '0' and <= '7', ..]; more++) value = value * 8 + Next() - '0';
        return value;
    }

    public Func<int, bool> Class(Func<int, bool>? matches, bool isNegated, bool ignoresCase)
    {
        if (matches is null) throw Error("invalid character class range");
        if (ignoresCase) matches = LetterClasses.IgnoringCase(matches);
        return isNegated ? letter => !matches(letter) : matches;
    }

    Func<int, bool>? Posix(bool ignoresCase)
    {
        const int MaxLength = 32; // a search of the whole rest at each bracket would take quadratic time
        if (!Rest.StartsWith("[:") || Rest[2..Math.Min(Rest.Length, MaxLength)].IndexOf(":]") < 0) return null;
        At += 2;
        var isNegated = Accept("^");
        return Class(LetterClasses.Posix(Until(":]")), isNegated, ignoresCase);
    }

    Func<int, bool> Range(bool ignoresCase)
    {
        var first = Literal();
        var last = Rest is ['-', not ']', ..] && Accept("-") ? Literal() : first;
        return Class(first <= last ? LetterClasses.Between(first, last) : null, isNegated: false, ignoresCase);
    }
}
