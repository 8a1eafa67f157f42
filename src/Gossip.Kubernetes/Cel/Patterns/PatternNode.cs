namespace Gossip.Kubernetes.Cel.Patterns;

/// <summary>A part of a parsed regular expression.</summary>
abstract record PatternNode
{
    /// <summary>One code point.</summary>
    public sealed record Letter(Func<int, bool> Matches, int Cost = 1) : PatternNode;

    /// <summary>A condition on the code points before and after a position. They are -1 at the ends of the text.</summary>
    public sealed record Boundary(Func<int, int, bool> Holds) : PatternNode;

    public sealed record Sequence(List<PatternNode> Parts) : PatternNode;

    public sealed record Choice(List<PatternNode> Alternatives) : PatternNode;

    /// <param name="Max">Null for no limit.</param>
    public sealed record Repeat(PatternNode Body, int Min, int? Max, bool IsGreedy) : PatternNode;
}
