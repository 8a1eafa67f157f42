using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Syntax;

/// <summary>A node of a parsed expression. Immutable once it is checked.</summary>
/// <param name="At">The offset in the source that errors point to.</param>
abstract record Expr(int At)
{
    public sealed record Literal(int At, object Value) : Expr(At);

    public sealed record Identifier(int At, string Name) : Expr(At);

    public sealed record Select(int At, Expr Operand, string Field, bool IsOptional) : Expr(At);

    public sealed record Has(int At, Select Of) : Expr(At);

    public sealed record Index(int At, Expr Operand, Expr Key, bool IsOptional) : Expr(At);

    /// <summary>Operators are calls too, with names such as <c>_+_</c>. A receiver is the first argument.</summary>
    public sealed record Call(int At, string Name, bool HasReceiver, Expr[] Arguments) : Expr(At)
    {
        public Overload[] Overloads { get; } = Functions.Find(Name);

        /// <summary>It is <c>or</c> or <c>orValue</c>, whose argument is evaluated only if it is needed.</summary>
        public bool IsAlternative { get; } = HasReceiver && Name is "or" or "orValue";

        /// <summary>Kubernetes evaluates many calls with a constant for free, such as <c>in ['a']</c> or <c>duration('1h')</c>.</summary>
        public int Steps { get; } = Name is "or" or "orValue" || Array.Exists(Arguments, IsConstant) ? 0 : 1;

        public Func<object[], long>? Cost { get; } = Costs.Of(Name);

        /// <summary>Set by the checker if only one fits. An empty list does not show its item type to the evaluator.</summary>
        public Overload? Chosen { get; set; }
    }

    /// <summary>A whole chain of <c>&amp;&amp;</c> or of <c>||</c>, so that a long one is not deep.</summary>
    public sealed record Logical(int At, bool IsAnd, Expr[] Terms) : Expr(At);

    public sealed record Conditional(int At, Expr Condition, Expr Then, Expr Else) : Expr(At);

    public sealed record ListOf(int At, Entry[] Items) : Expr(At)
    {
        /// <summary>Its value, if all its items are literals.</summary>
        public CelList? Constant { get; } = Array.TrueForAll(Items, item => item is { Value: Literal, IsOptional: false })
            ? new(Array.ConvertAll(Items, item => ((Literal)item.Value).Value))
            : null;
    }

    public sealed record MapOf(int At, Entry[] Entries) : Expr(At);

    /// <param name="Variables">One, or a list's index and item, or a map's key and value.</param>
    public sealed record Comprehension(int At, Macro Macro, Expr Range, string[] Variables, Expr? Filter, Expr Body) : Expr(At);

    /// <param name="Key">Null in a list.</param>
    public sealed record Entry(Expr? Key, Expr Value, bool IsOptional);

    static bool IsConstant(Expr expr) => expr is Literal or ListOf { Constant: not null };
}

enum Macro : byte { All, Exists, ExistsOne, ToList, ToMap, ToEntries, OptionalMap, OptionalFlatMap }

/// <summary>An expression has a syntax error or a type error.</summary>
sealed class CompileException(int at, string message) : Exception(message)
{
    public int At => at;
}
