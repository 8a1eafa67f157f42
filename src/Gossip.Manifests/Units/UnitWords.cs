using System.Globalization;
using System.Text;
using System.Text.Unicode;

namespace Gossip.Formats.Units;

/// <param name="Raw">As it was written, with its quotes and escapes.</param>
readonly record struct UnitWord(string Text, string Raw);

/// <summary>systemd's quoting: both kinds of quotes anywhere in a word, and C escapes inside and outside of them.</summary>
static class UnitWords
{
    const string EscapeLetters = "abfnrtvs\\\"'", Escaped = "\a\b\f\n\r\t\v \\\"'";

    /// <summary>Null if a quote is not closed, or escapes make bytes that are not UTF-8.</summary>
    /// <param name="hasEscapes">False for lists of unit names, where <c>\x2d</c> is part of a name.</param>
    public static List<UnitWord>? Split(string value, bool hasEscapes = true)
    {
        var (words, bytes, text) = (new List<UnitWord>(), new List<byte>(), Encoding.UTF8.GetBytes(value));
        for (var at = 0; at < text.Length; at++)
        {
            if (text[at] is (byte)' ' or (byte)'\t') continue;
            var (start, quote) = (at, 0);
            for (; at < text.Length && (quote != 0 || text[at] is not ((byte)' ' or (byte)'\t')); at++)
            {
                if (text[at] == '\\' && hasEscapes) at += Unescape(text.AsSpan(at + 1), bytes);
                else if (quote == 0 && text[at] is (byte)'"' or (byte)'\'') quote = text[at];
                else if (quote != 0 && text[at] == quote) quote = 0;
                else bytes.Add(text[at]);
            }
            byte[] word = [.. bytes];
            if (quote != 0 || !Utf8.IsValid(word)) return null;
            words.Add(new UnitWord(Encoding.UTF8.GetString(word), Encoding.UTF8.GetString(text, start, at - start)));
            bytes.Clear();
        }
        return words;
    }

    /// <summary>Undoes <c>systemd-escape</c>: a dash is a slash, and <c>\x2d</c> is a dash.</summary>
    public static string UnescapeName(string name)
    {
        var (bytes, text) = (new List<byte>(), Encoding.UTF8.GetBytes(name));
        for (var at = 0; at < text.Length; at++)
        {
            if (text.AsSpan(at).StartsWith("\\x"u8)) at += Unescape(text.AsSpan(at + 1), bytes);
            else bytes.Add(text[at] == '-' ? (byte)'/' : text[at]);
        }
        return Encoding.UTF8.GetString([.. bytes]);
    }

    /// <summary>Returns how many bytes after the backslash it used. An unknown escape stays as it is.</summary>
    static int Unescape(ReadOnlySpan<byte> rest, List<byte> into)
    {
        var letter = rest.IsEmpty ? '\0' : (char)rest[0];
        if (EscapeLetters.IndexOf(letter, StringComparison.Ordinal) is >= 0 and var known)
        {
            into.Add((byte)Escaped[known]);
            return 1;
        }
        var length = letter switch { 'u' => 5, 'U' => 9, _ => 3 };
        var code = rest.Length < length ? 0
            : letter is 'x' or 'u' or 'U' ? Hex(rest[1..length])
            : rest[..3].ContainsAnyExceptInRange((byte)'0', (byte)'7') ? 0
            : (rest[0] - '0') * 64 + (rest[1] - '0') * 8 + (rest[2] - '0');
        if (length == 3 && code is > 0 and < 256) into.Add((byte)code);
        else if (length > 3 && code > 0 && Rune.IsValid(code)) into.AddRange(Encoding.UTF8.GetBytes(char.ConvertFromUtf32(code)));
        else
        {
            length = Math.Min(1, rest.Length);
            into.Add((byte)'\\');
            into.AddRange(rest[..length]);
        }
        return length;
    }

    static int Hex(ReadOnlySpan<byte> digits) =>
        int.TryParse(digits, NumberStyles.AllowHexSpecifier, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
