using System.Globalization;
using System.Text;

namespace Gossip.Kubernetes.Cel.Patterns;

/// <summary>RE2's named classes of code points. All but the Unicode categories and scripts are ASCII only.</summary>
static class LetterClasses
{
    /// <summary>Two letters for each <see cref="UnicodeCategory"/>, in its order.</summary>
    const string Categories = "LuLlLtLmLoMnMcMeNdNlNoZsZlZpCcCfCsCoPcPdPsPePiPfPoSmScSkSo--";

    public static bool IsWord(int letter) => letter is >= 0 and < 128 && (char.IsAsciiLetterOrDigit((char)letter) || letter == '_');

    /// <summary>Of <c>\d</c>, <c>\s</c> or <c>\w</c>.</summary>
    public static Func<int, bool>? Perl(char name) => name switch
    {
        'd' => Posix("digit"),
        's' => Ranges("\t\n\f\r  "),
        'w' => IsWord,
        _ => null,
    };

    /// <summary>Of <c>[:name:]</c>.</summary>
    public static Func<int, bool>? Posix(string name) => name switch
    {
        "alnum" => Ranges("09AZaz"),
        "alpha" => Ranges("AZaz"),
        "ascii" => Ranges("\0\x7f"),
        "blank" => Ranges("\t\t  "),
        "cntrl" => Ranges("\0\x1f\x7f\x7f"),
        "digit" => Ranges("09"),
        "graph" => Ranges("!~"),
        "lower" => Ranges("az"),
        "print" => Ranges(" ~"),
        "punct" => Ranges("!/:@[`{~"),
        "space" => Ranges("\t\r  "),
        "upper" => Ranges("AZ"),
        "word" => IsWord,
        "xdigit" => Ranges("09AFaf"),
        _ => null,
    };

    /// <summary>Of <c>\p{name}</c>: a category such as Lu, or a script such as Greek.</summary>
    public static Func<int, bool>? Unicode(string name)
    {
        if (name == "Any") return _ => true;
        var included = Categories.Chunk(2).Select(pair => name.Length > 0 && pair.AsSpan().StartsWith(name)).ToArray();
        return included.Contains(true) ? letter => included[(int)CharUnicodeInfo.GetUnicodeCategory(letter)] : Scripts.Find(name);
    }

    public static Func<int, bool> Between(int first, int last) => letter => letter >= first && letter <= last;

    public static Func<int, bool> IgnoringCase(Func<int, bool> matches) => letter =>
        matches(letter) || matches(Fold(letter)) || matches(Rune.ToUpperInvariant(new(letter)).Value);

    /// <summary>The usual lower case of a letter. Some have two, such as σ and ς.</summary>
    public static int Fold(int letter) => Rune.IsValid(letter) ? Rune.ToLowerInvariant(Rune.ToUpperInvariant(new(letter))).Value : letter;

    /// <param name="bounds">The first and the last letter of each range.</param>
    static Func<int, bool> Ranges(string bounds) => letter =>
    {
        for (var at = 0; at < bounds.Length; at += 2)
            if (letter >= bounds[at] && letter <= bounds[at + 1]) return true;
        return false;
    };
}
