using System.Collections.Immutable;

namespace Gossip.Core.Primitives;

/// <summary>The numbers from the first to the last, both among them: of addresses or ports.</summary>
readonly record struct Interval(uint First, uint Last) : IComparable<Interval>
{
    /// <summary>Every number.</summary>
    public static readonly Interval All = new(0, uint.MaxValue);

    /// <summary>A single number.</summary>
    public static Interval Of(uint number) => new(number, number);

    /// <summary>Whether the number is one of them.</summary>
    public bool Contains(uint number) => number >= First && number <= Last;

    /// <inheritdoc/>
    public int CompareTo(Interval other) => First != other.First ? First.CompareTo(other.First) : Last.CompareTo(other.Last);

    /// <summary>The same numbers in as few intervals as there can be, rising.</summary>
    public static ImmutableArray<Interval> Union(IEnumerable<Interval> some)
    {
        var union = ImmutableArray.CreateBuilder<Interval>();
        foreach (var next in some.OrderBy(one => one))
            if (union.Count > 0 && union[^1] is var last && (next.First <= last.Last || next.First == last.Last + 1))
                union[^1] = last with { Last = Math.Max(last.Last, next.Last) };
            else union.Add(next);
        return union.DrainToImmutable();
    }

    /// <summary>What is left of it, rising, when all of these are taken out.</summary>
    public IEnumerable<Interval> Without(IEnumerable<Interval> holes)
    {
        var first = First;
        foreach (var hole in Union(holes))
        {
            if (hole.Last < first) continue;
            if (hole.First > Last) break;
            if (hole.First > first) yield return new Interval(first, hole.First - 1);
            if (hole.Last >= Last) yield break;
            first = hole.Last + 1;
        }
        yield return new Interval(first, Last);
    }
}
