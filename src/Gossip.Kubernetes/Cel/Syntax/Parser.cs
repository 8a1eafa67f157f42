using System.Globalization;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Syntax;

/// <summary>A recursive descent parser of CEL's grammar, without protobuf messages.</summary>
sealed class Parser
{
    /// <summary>The limits of Kubernetes' parser.</summary>
    public const int MaxLength = 100_000, MaxDepth = 250;

    /// <summary>Binary operators, from the loosest to the tightest.</summary>
    static readonly string[][] Levels = [["==", "!=", "<", "<=", ">", ">=", "in"], ["+", "-"], ["*", "/", "%"]];

    static readonly string[] Reserved =
    [
        "as", "break", "const", "continue", "else", "for", "function", "if", "import", "in", "let", "loop", "package", "namespace",
        "return", "var", "void", "while",
    ];

    readonly Lexer lexer;
    Token token;
    int depth;

    Parser(string source)
    {
        lexer = new Lexer(source);
        token = lexer.Next();
    }

    /// <summary>A chain such as <c>a + b + c</c> may still be too deep: <see cref="Checker"/> rejects that.</summary>
    /// <exception cref="CompileException"/>
    public static Expr Parse(string source)
    {
        if (source.Length > MaxLength) throw new CompileException(0, $"the expression has over {MaxLength} characters");
        var parser = new Parser(source);
        var parsed = parser.Expression();
        return parser.token.Kind == TokenKind.End ? parsed : throw parser.Unexpected("<EOF>");
    }

    public static bool IsKeyword(string name) => name is "true" or "false" or "null" || Reserved.Contains(name);

    public static CompileException TooDeep(int at) => new(at, $"the expression is nested over {MaxDepth} levels deep");

    Expr Expression()
    {
        if (++depth > MaxDepth) throw TooDeep(token.At);
        var parsed = Logical(isAnd: false);
        if (Is("?"))
        {
            var at = Take().At;
            var then = Logical(isAnd: false);
            Expect(":");
            parsed = new Expr.Conditional(at, parsed, then, Expression());
        }
        depth--;
        return parsed;
    }

    Expr Logical(bool isAnd)
    {
        List<Expr> terms = [Term()];
        var at = token.At;
        while (Accept(isAnd ? "&&" : "||")) terms.Add(Term());
        return terms is [var only] ? only : new Expr.Logical(at, isAnd, [.. terms]);

        Expr Term() => isAnd ? Binary(0) : Logical(isAnd: true);
    }

    Expr Binary(int level)
    {
        if (level == Levels.Length) return Unary();
        var left = Binary(level + 1);
        while (Levels[level].Any(Is))
        {
            var sign = Take();
            left = new Expr.Call(sign.At, sign.Text == "in" ? "@in" : $"_{sign.Text}_", false, [left, Binary(level + 1)]);
        }
        return left;
    }

    Expr Unary()
    {
        if (!Is("!") && !Is("-")) return Members(Primary());
        var sign = token;
        var count = 0;
        while (Accept(sign.Text)) count++;
        // The lowest integer has no positive counterpart, so its sign is part of the literal.
        var isSignedNumber = sign.Text == "-" && count == 1 && token.Kind == TokenKind.Number && token.Text[^1] is not ('u' or 'U');
        if (isSignedNumber) return Members(Number(isNegative: true));
        var operand = Members(Primary());
        return count % 2 == 0 ? operand : new Expr.Call(sign.At, $"{sign.Text}_", false, [operand]);
    }

    Expr Members(Expr operand)
    {
        while (Is(".") || Is("["))
        {
            var opening = Take();
            var isOptional = Accept("?");
            if (opening.Text == "[")
            {
                operand = new Expr.Index(opening.At, operand, Expression(), isOptional);
                Expect("]");
                continue;
            }
            var name = token.Kind is TokenKind.Name or TokenKind.QuotedName ? Take().Text : throw Unexpected("a field name");
            operand = Is("(") && !isOptional
                ? Macros.Method(token.At, operand, name, Arguments())
                : Macros.Field(opening.At, operand, name, isOptional);
        }
        return operand;
    }

    Expr Primary()
    {
        var at = token.At;
        if (token.Kind == TokenKind.Number) return Number(isNegative: false);
        if (token.Kind == TokenKind.Text) return new Expr.Literal(at, Take().Value!);
        if (Accept("[")) return new Expr.ListOf(at, Entries("]"));
        if (Accept("{")) return new Expr.MapOf(at, Entries("}"));
        if (Accept("("))
        {
            var inner = Expression();
            Expect(")");
            return inner;
        }
        Accept(".");
        var name = token.Kind == TokenKind.Name ? Take().Text : throw Unexpected("a value");
        if (name is "true" or "false") return new Expr.Literal(at, name == "true");
        if (name == "null") return new Expr.Literal(at, CelNull.Value);
        if (Reserved.Contains(name)) throw new CompileException(at, $"reserved identifier: {name}");
        return Is("(") ? Macros.Function(token.At, name, Arguments()) : new Expr.Identifier(at, name);
    }

    Expr.Literal Number(bool isNegative)
    {
        var (_, at, text, _) = Take();
        var isHex = text is ['0', 'x' or 'X', ..];
        if (!isHex && text.AsSpan().ContainsAny('.', 'e', 'E'))
            return double.Parse(text, CultureInfo.InvariantCulture) is var real && double.IsFinite(real)
                ? new(at, isNegative ? -real : real)
                : throw new CompileException(at, "invalid double literal");
        var digits = text.AsSpan(isHex ? 2 : 0).TrimEnd("uU");
        if (ulong.TryParse(digits, isHex ? NumberStyles.AllowHexSpecifier : NumberStyles.None, null, out var magnitude))
        {
            if (text[^1] is 'u' or 'U') return new(at, magnitude);
            var signed = isNegative ? -(Int128)magnitude : magnitude;
            if (signed >= long.MinValue && signed <= long.MaxValue) return new(at, (long)signed);
        }
        throw new CompileException(at, "invalid int literal");
    }

    Expr[] Arguments()
    {
        Expect("(");
        if (Accept(")")) return [];
        List<Expr> arguments = [Expression()];
        while (Accept(",")) arguments.Add(Expression());
        Expect(")");
        return [.. arguments];
    }

    Expr.Entry[] Entries(string closing)
    {
        var entries = new List<Expr.Entry>();
        while (!Is(closing))
        {
            var isOptional = Accept("?");
            var key = closing == "}" ? Expression() : null;
            if (key is not null) Expect(":");
            entries.Add(new(key, Expression(), isOptional));
            if (!Accept(",")) break;
        }
        Expect(closing);
        return [.. entries];
    }

    bool Is(string text) => token.Kind is TokenKind.Symbol or TokenKind.Name && token.Text == text;

    Token Take()
    {
        var taken = token;
        token = lexer.Next();
        return taken;
    }

    bool Accept(string text)
    {
        if (!Is(text)) return false;
        Take();
        return true;
    }

    void Expect(string text)
    {
        if (!Accept(text)) throw Unexpected($"'{text}'");
    }

    CompileException Unexpected(string expected) => new(token.At, $"Syntax error: mismatched input '{token.Text}' expecting {expected}");
}
