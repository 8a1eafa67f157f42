using System.Globalization;

namespace Gossip.Kubernetes.Cel.Patterns;

/// <summary>Parses RE2's syntax, which has neither backreferences nor lookaround.</summary>
sealed class PatternParser(PatternReader reader)
{
    const int MaxRepeat = 1000, MaxDepth = 200;

    /// <summary>A long text repeats few letters. The key of one that ignores case is its complement.</summary>
    readonly Dictionary<int, PatternNode.Letter> literals = [];

    Flags flags;
    int depth;

    /// <summary>In the order of their letters, <c>imsU</c>.</summary>
    [Flags]
    enum Flags { IgnoreCase = 1, Multiline = 2, DotAll = 4, Ungreedy = 8 }

    /// <exception cref="Values.CelException"/>
    public static PatternNode Parse(string source, Meter meter)
    {
        var reader = new PatternReader(source, meter);
        var parsed = new PatternParser(reader).Choice();
        return reader.Rest.IsEmpty ? parsed : throw reader.Error("unexpected )");
    }

    PatternNode.Choice Choice()
    {
        List<PatternNode> alternatives = [Sequence()];
        while (reader.Accept("|")) alternatives.Add(Sequence());
        return new(alternatives);
    }

    PatternNode.Sequence Sequence()
    {
        var parts = new List<PatternNode>();
        var wasRepeat = false;
        while (reader.Rest is [not ('|' or ')'), ..])
        {
            if (Counts() is not var (min, max))
            {
                AddAtom(parts);
                wasRepeat = false;
                continue;
            }
            if (parts.Count == 0) throw reader.Error("missing argument to repetition operator");
            if (wasRepeat) throw reader.Error("invalid nested repetition operator");
            parts[^1] = new PatternNode.Repeat(parts[^1], min, max, IsGreedy: reader.Accept("?") == flags.HasFlag(Flags.Ungreedy));
            wasRepeat = true;
        }
        return new(parts);
    }

    /// <summary>Null if no repetition is next. A brace that starts none is a literal.</summary>
    (int Min, int? Max)? Counts()
    {
        if (reader.Accept("*")) return (0, null);
        if (reader.Accept("+")) return (1, null);
        if (reader.Accept("?")) return (0, 1);
        if (reader.Rest is not ['{', .. var rest] || rest.IndexOfAnyExcept("0123456789,") is not (> 0 and var end)) return null;
        var bounds = rest[..end].ToString().Split(',');
        if (rest[end] != '}' || bounds is not ([_] or [not "", _])) return null;
        if (Array.Exists(bounds, bound => bound is ['0', _, ..])) return null;
        reader.At += end + 2;
        var min = Count(bounds[0]);
        int? max = bounds[^1].Length == 0 ? null : Count(bounds[^1]);
        return max < min ? throw reader.Error("invalid repeat count") : (min, max);

        int Count(string digits) => int.TryParse(digits, CultureInfo.InvariantCulture, out var count) && count <= MaxRepeat
            ? count
            : throw reader.Error("invalid repeat count");
    }

    void AddAtom(List<PatternNode> parts)
    {
        if (reader.Accept(@"\Q"))
        {
            while (!reader.Rest.IsEmpty && !reader.Accept(@"\E")) parts.Add(Literal(reader.Next()));
        }
        else if ((reader.Accept("(") ? Group() : Boundary() ?? (PatternNode)Letter()) is { } atom) parts.Add(atom);
    }

    PatternNode.Boundary? Boundary()
    {
        var isMultiline = flags.HasFlag(Flags.Multiline);
        if (reader.Accept("^")) return new((before, _) => before < 0 || isMultiline && before == '\n');
        if (reader.Accept("$")) return new((_, after) => after < 0 || isMultiline && after == '\n');
        if (reader.Accept(@"\A")) return new((before, _) => before < 0);
        if (reader.Accept(@"\z")) return new((_, after) => after < 0);
        if (reader.Accept(@"\b")) return new((before, after) => LetterClasses.IsWord(before) != LetterClasses.IsWord(after));
        if (reader.Accept(@"\B")) return new((before, after) => LetterClasses.IsWord(before) == LetterClasses.IsWord(after));
        return null;
    }

    PatternNode.Letter Letter()
    {
        var ignoresCase = flags.HasFlag(Flags.IgnoreCase);
        if (reader.Accept(".")) return new(flags.HasFlag(Flags.DotAll) ? _ => true : letter => letter != '\n');
        if (reader.Accept("[")) return reader.Bracket(ignoresCase);
        return reader.NamedClass(ignoresCase) is { } named ? new(named) : Literal(reader.Literal());
    }

    PatternNode.Letter Literal(int wanted)
    {
        var ignoresCase = flags.HasFlag(Flags.IgnoreCase);
        if (ignoresCase) wanted = LetterClasses.Fold(wanted);
        var key = ignoresCase ? ~wanted : wanted;
        if (literals.TryGetValue(key, out var known)) return known;
        return literals[key] = new(reader.Class(LetterClasses.Between(wanted, wanted), isNegated: false, ignoresCase));
    }

    /// <summary>Null for <c>(?i)</c>, which sets flags for the rest of the group around it.</summary>
    PatternNode.Choice? Group()
    {
        var outer = flags;
        if (reader.Accept("?P<") || reader.Accept("?<"))
        {
            var name = reader.Until(">");
            if (name.Length == 0 || !name.All(c => LetterClasses.IsWord(c))) throw reader.Error("invalid named capture");
        }
        else if (reader.Accept("?") && ReadFlags() == ')') return null;
        if (++depth > MaxDepth) throw reader.Error("expression nests too deeply");
        var body = Choice();
        if (!reader.Accept(")")) throw reader.Error("missing closing )");
        depth--;
        flags = outer;
        return body;
    }

    /// <returns>The colon or parenthesis that ends them.</returns>
    int ReadFlags()
    {
        for (var clears = false; ;)
        {
            var letter = reader.Next();
            if (letter is ':' or ')') return letter;
            if (letter == '-' && !clears) clears = true;
            else if ("imsU".IndexOf((char)letter) is >= 0 and var bit)
                flags = clears ? flags & ~(Flags)(1 << bit) : flags | (Flags)(1 << bit);
            else throw reader.Error("invalid or unsupported Perl syntax");
        }
    }
}
