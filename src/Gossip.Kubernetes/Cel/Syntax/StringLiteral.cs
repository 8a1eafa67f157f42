using System.Text;

namespace Gossip.Kubernetes.Cel.Syntax;

/// <summary>Reads string and bytes literals, with their escapes.</summary>
static class StringLiteral
{
    const string Escapes = "abfnrtv\\?\"'`", Escaped = "\a\b\f\n\r\t\v\\?\"'`";

    /// <param name="at">At the opening quote; moved past the closing one.</param>
    public static object Read(string source, ref int at, bool isRaw, bool isBytes)
    {
        var start = at;
        var triple = new string(source[at], 3);
        var quote = source.AsSpan(at).StartsWith(triple) ? triple : triple[..1];
        var bytes = new List<byte>();
        for (at += quote.Length; !source.AsSpan(at).StartsWith(quote);)
        {
            if (at == source.Length || quote.Length == 1 && source[at] is '\n' or '\r')
                throw new CompileException(start, "Syntax error: a string is not closed");
            if (!isRaw && source[at] == '\\')
            {
                ReadEscape(source, ref at, isBytes, bytes);
                continue;
            }
            Rune.DecodeFromUtf16(source.AsSpan(at), out var rune, out var length);
            Add(rune, bytes);
            at += length;
        }
        at += quote.Length;
        return isBytes ? bytes.ToArray() : Encoding.UTF8.GetString([.. bytes]);
    }

    static void ReadEscape(string source, ref int at, bool isBytes, List<byte> bytes)
    {
        var letter = at + 1 < source.Length ? source[at + 1] : '\0';
        if (Escapes.IndexOf(letter) is >= 0 and var known)
        {
            bytes.Add((byte)Escaped[known]);
            at += 2;
            return;
        }
        var (skip, count, radix) = letter switch
        {
            'x' or 'X' => (2, 2, 16),
            'u' when !isBytes => (2, 4, 16),
            'U' when !isBytes => (2, 8, 16),
            >= '0' and <= '3' => (1, 3, 8),
            _ => throw Invalid(at),
        };
        var digits = at + skip + count <= source.Length ? source.Substring(at + skip, count) : throw Invalid(at);
        if (!digits.All(c => radix == 8 ? c is >= '0' and <= '7' : char.IsAsciiHexDigit(c))) throw Invalid(at);
        var code = Convert.ToUInt32(digits, radix);
        if (isBytes) bytes.Add((byte)code);
        else Add(Rune.IsValid(code) ? new Rune(code) : throw Invalid(at), bytes);
        at += skip + count;
    }

    static void Add(Rune rune, List<byte> bytes)
    {
        Span<byte> encoded = stackalloc byte[4];
        bytes.AddRange(encoded[..rune.EncodeToUtf8(encoded)]);
    }

    static CompileException Invalid(int at) => new(at, "Syntax error: invalid escape sequence");
}
