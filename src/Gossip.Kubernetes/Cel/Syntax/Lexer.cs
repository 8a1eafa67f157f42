using System.Buffers;

namespace Gossip.Kubernetes.Cel.Syntax;

enum TokenKind : byte { End, Symbol, Name, QuotedName, Number, Text }

/// <param name="Value">Of a string or bytes literal.</param>
readonly record struct Token(TokenKind Kind, int At, string Text, object? Value = null);

/// <summary>Splits an expression into tokens.</summary>
sealed class Lexer(string source)
{
    static readonly SearchValues<char> NameLetters = SearchValues.Create("_0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz");

    int at;

    char Peek(int ahead = 0) => at + ahead < source.Length ? source[at + ahead] : '\0';

    public Token Next()
    {
        SkipBlanks();
        var start = at;
        if (at == source.Length) return new(TokenKind.End, at, "<EOF>");
        if (char.IsAsciiDigit(Peek()) || Peek() == '.' && char.IsAsciiDigit(Peek(1))) return Number();
        if (Peek() == '`') return QuotedName();
        Skip(NameLetters.Contains);
        var word = source[start..at];
        if (Peek() is '"' or '\'' && word.ToLowerInvariant() is ("" or "r" or "b" or "br") and var prefix)
        {
            var value = StringLiteral.Read(source, ref at, isRaw: prefix.Contains('r'), isBytes: prefix.Contains('b'));
            return new(TokenKind.Text, start, source[start..at], value);
        }
        if (word.Length > 0) return new(TokenKind.Name, start, word);
        if ($"{Peek()}{Peek(1)}" is "==" or "!=" or "<=" or ">=" or "&&" or "||") at += 2;
        else if ("()[]{}.,:?+-*/%!<>".Contains(Peek())) at++;
        else throw new CompileException(at, $"Syntax error: token recognition error at: '{Peek()}'");
        return new(TokenKind.Symbol, start, source[start..at]);
    }

    void SkipBlanks()
    {
        while (true)
        {
            Skip(c => c is ' ' or '\t' or '\r' or '\n' or '\f');
            if (Peek() != '/' || Peek(1) != '/') return;
            Skip(c => c != '\n');
        }
    }

    Token Number()
    {
        var start = at;
        var isHex = Peek() == '0' && Peek(1) is 'x' or 'X';
        if (isHex) at += 2;
        Skip(isHex ? char.IsAsciiHexDigit : char.IsAsciiDigit);
        if (Peek() is 'u' or 'U') at++;
        else if (!isHex) SkipFraction();
        return new(TokenKind.Number, start, source[start..at]);
    }

    void SkipFraction()
    {
        if (Peek() == '.' && char.IsAsciiDigit(Peek(1)))
        {
            at++;
            Skip(char.IsAsciiDigit);
        }
        var digits = Peek(1) is '+' or '-' ? 2 : 1;
        if (Peek() is not ('e' or 'E') || !char.IsAsciiDigit(Peek(digits))) return;
        at += digits;
        Skip(char.IsAsciiDigit);
    }

    Token QuotedName()
    {
        var start = at++;
        Skip(c => NameLetters.Contains(c) || c is '.' or '-' or '/' or ' ');
        if (Peek() != '`') throw new CompileException(start, "Syntax error: a quoted name is not closed");
        return new(TokenKind.QuotedName, start, source[(start + 1)..at++]);
    }

    void Skip(Func<char, bool> matches)
    {
        while (at < source.Length && matches(source[at])) at++;
    }
}
