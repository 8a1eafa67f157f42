namespace Gossip.Core.Primitives;

/// <summary>
/// Makes uids look random. A node's uids share a writer id and have consecutive numbers, but operators name what they create after a few
/// digits of one. Three Feistel rounds mix the halves, and can be undone, so an owner reference still leads to its row.
/// </summary>
static class UidScrambler
{
    /// <summary>A sequence number has 62 bits. The two above them mark a scrambled uid, and are a GUID's variant bits.</summary>
    const ulong NumberMask = (1UL << 62) - 1, Mark = 1UL << 63;

    public static Uid Scramble(Uid uid)
    {
        var mixed = Rounds(uid);
        return new Uid(mixed.Birth.Writer.Value, mixed.Birth.Seq | Mark);
    }

    /// <summary>A uid without the mark is returned as it is.</summary>
    public static Uid Unscramble(Uid uid) => (uid.Birth.Seq & ~NumberMask) == Mark ? Rounds(uid) : uid;

    /// <summary>The first and the last round are the same, so this is its own inverse.</summary>
    static Uid Rounds(Uid uid)
    {
        var high = uid.Birth.Writer.Value;
        var low = uid.Birth.Seq & NumberMask;
        low ^= StableHash.Mix(high) & NumberMask;
        high ^= StableHash.Mix(low);
        low ^= StableHash.Mix(high) & NumberMask;
        return new Uid(high, low);
    }
}
