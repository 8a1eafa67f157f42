using System.Numerics;
using System.Runtime.InteropServices;
using Gossip.Core.Primitives;

namespace Gossip.Core.Queues;

/// <summary>An ordered set of item keys. Keys are mostly consecutive, so a bitmap takes under two bytes for each.</summary>
sealed class KeySet
{
    const ulong BitMask = 63;

    /// <summary>By the first of 64 keys.</summary>
    readonly Dictionary<Dot, ulong> words = [];
    readonly SortedSet<Dot> firsts = [];

    public int Count { get; private set; }

    public IEnumerable<Dot> Keys => After(Dot.None);

    public bool Contains(Dot key) => (words.GetValueOrDefault(FirstOf(key)) & BitOf(key)) != 0;

    public bool Add(Dot key) => AddBits(FirstOf(key), BitOf(key));

    public bool Remove(Dot key) => RemoveBits(FirstOf(key), BitOf(key));

    public void UnionWith(KeySet other)
    {
        foreach (var (first, bits) in other.words) AddBits(first, bits);
    }

    public void ExceptWith(KeySet other)
    {
        foreach (var (first, bits) in other.words) RemoveBits(first, bits);
    }

    public KeySet Where(Func<Dot, bool> isWanted)
    {
        var some = new KeySet();
        foreach (var key in Keys.Where(isWanted)) some.Add(key);
        return some;
    }

    public void RemoveWhere(Func<Dot, bool> isUnwanted) => ExceptWith(Where(isUnwanted));

    public void Clear()
    {
        words.Clear();
        firsts.Clear();
        Count = 0;
    }

    /// <summary>The greater keys, in order.</summary>
    public IEnumerable<Dot> After(Dot key)
    {
        if (Count == 0 || FirstOf(key).CompareTo(firsts.Max) > 0) yield break;
        foreach (var first in firsts.GetViewBetween(FirstOf(key), firsts.Max))
            for (var bits = words[first]; bits != 0; bits &= bits - 1)
                if (first with { Seq = first.Seq + (ulong)BitOperations.TrailingZeroCount(bits) } is var next && next.CompareTo(key) > 0)
                    yield return next;
    }

    /// <summary>The smaller keys, greatest first. <see cref="Dot.None"/> stands for the end.</summary>
    public IEnumerable<Dot> Before(Dot key)
    {
        var isEnd = key == Dot.None;
        if (Count == 0 || (!isEnd && key.CompareTo(firsts.Min) < 0)) yield break;
        foreach (var first in (isEnd ? firsts : firsts.GetViewBetween(firsts.Min, key)).Reverse())
            for (var bits = words[first]; bits != 0; bits ^= 1UL << BitOperations.Log2(bits))
                if (first with { Seq = first.Seq + (ulong)BitOperations.Log2(bits) } is var next && (isEnd || next.CompareTo(key) < 0))
                    yield return next;
    }

    /// <summary>In order, each at most this long.</summary>
    public IEnumerable<KeyRange> Ranges(ulong maxLength = ulong.MaxValue)
    {
        KeyRange? open = null;
        foreach (var run in RunsInWords())
        {
            var continues = open is { } before && before.First.Writer == run.First.Writer && before.Last + 1 == run.First.Seq;
            if (!continues && open is { } ended) yield return ended;
            var range = continues ? open!.Value with { Last = run.Last } : run;
            while (range.Last - range.First.Seq >= maxLength)
            {
                yield return range with { Last = range.First.Seq + maxLength - 1 };
                range = range with { First = range.First with { Seq = range.First.Seq + maxLength } };
            }
            open = range;
        }
        if (open is { } last) yield return last;
    }

    /// <summary>A moving queue lists its ranges twice a second, so this takes up to 64 keys in a step.</summary>
    IEnumerable<KeyRange> RunsInWords()
    {
        foreach (var first in firsts)
            for (var bits = words[first]; bits != 0; bits &= (bits | (bits - 1)) + 1)
            {
                var start = BitOperations.TrailingZeroCount(bits);
                var length = BitOperations.TrailingZeroCount(~(bits >> start));
                yield return new KeyRange(first with { Seq = first.Seq + (ulong)start }, first.Seq + (ulong)(start + length - 1));
            }
    }

    bool AddBits(Dot first, ulong bits)
    {
        ref var word = ref CollectionsMarshal.GetValueRefOrAddDefault(words, first, out var exists);
        if (!exists) firsts.Add(first);
        var added = BitOperations.PopCount(bits & ~word);
        word |= bits;
        Count += added;
        return added > 0;
    }

    bool RemoveBits(Dot first, ulong bits)
    {
        if (!words.TryGetValue(first, out var word) || (word & bits) == 0) return false;
        Count -= BitOperations.PopCount(word & bits);
        if ((word & ~bits) != 0) words[first] = word & ~bits;
        else
        {
            words.Remove(first);
            firsts.Remove(first);
        }
        return true;
    }

    static Dot FirstOf(Dot key) => key with { Seq = key.Seq & ~BitMask };

    static ulong BitOf(Dot key) => 1UL << (int)(key.Seq & BitMask);
}
