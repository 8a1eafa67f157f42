namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>CEL counts and orders code points, where .NET has UTF-16 units.</summary>
static class CodePoints
{
    public static int Count(ReadOnlySpan<char> text)
    {
        var count = text.Length;
        if (!text.ContainsAnyInRange('\uDC00', '\uDFFF')) return count;
        foreach (var unit in text)
            if (char.IsLowSurrogate(unit)) count--;
        return count;
    }

    /// <summary>The offset of a code point, which may be the end of the text; null if it is outside.</summary>
    public static int? Offset(string text, long index)
    {
        var offset = 0;
        for (; index > 0 && offset < text.Length; index--) offset = Next(text, offset);
        return index == 0 ? offset : null;
    }

    /// <summary>The offset after the code point at this one; at the end of the text, the same.</summary>
    public static int Next(string text, int offset) =>
        offset == text.Length ? offset : offset + (char.IsSurrogatePair(text, offset) ? 2 : 1);

    public static string Reverse(string text)
    {
        var reversed = new char[text.Length];
        var end = text.Length;
        foreach (var rune in text.EnumerateRunes())
        {
            end -= rune.Utf16SequenceLength;
            rune.EncodeToUtf16(reversed.AsSpan(end));
        }
        return new(reversed);
    }

    public static int Compare(string left, string right)
    {
        var same = left.AsSpan().CommonPrefixLength(right);
        return Rank(left).CompareTo(Rank(right));

        int Rank(string text) => same == text.Length ? -1 : char.IsSurrogate(text[same]) ? text[same] + 0x10000 : text[same];
    }
}
