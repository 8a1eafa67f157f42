namespace Gossip.Core.Primitives;

/// <summary>Shell patterns for names: <c>*</c>, <c>?</c>, <c>[a-c]</c>, <c>[^a-c]</c> and <c>\</c>.</summary>
static class Glob
{
    /// <summary>Whether every class is closed and every backslash escapes something.</summary>
    public static bool IsValid(string pattern)
    {
        var at = 0;
        while (at >= 0 && at < pattern.Length) at = Step(pattern, at, ' ').Next;
        return at >= 0;
    }

    /// <summary>Only the last star is ever retried, so the time is at most the product of the lengths.</summary>
    public static bool Matches(string pattern, string name)
    {
        var (at, afterStar, retryFrom) = (0, -1, 0);
        for (var i = 0; i < name.Length;)
        {
            if (at < pattern.Length && pattern[at] == '*') (afterStar, retryFrom) = (++at, i);
            else if (at < pattern.Length && Step(pattern, at, name[i]) is (true, >= 0 and var next)) (at, i) = (next, i + 1);
            else if (afterStar >= 0) (at, i) = (afterStar, ++retryFrom);
            else return false;
        }
        return !pattern.AsSpan(at).ContainsAnyExcept('*');
    }

    /// <summary>Compares one element of the pattern. The next position is -1 if the element is malformed.</summary>
    static (bool IsMatch, int Next) Step(string pattern, int at, char found)
    {
        if (pattern[at] == '?') return (true, at + 1);
        if (pattern[at] != '[') return TryTake(pattern, ref at, out var literal) ? (literal == found, at) : (false, -1);
        var (isNegated, isIn) = (++at < pattern.Length && pattern[at] is '^' or '!', false);
        if (isNegated) at++;
        do
        {
            if (!TryTake(pattern, ref at, out var low)) return (false, -1);
            var high = low;
            if (at + 1 < pattern.Length && pattern[at] == '-' && pattern[at + 1] != ']')
            {
                at++;
                if (!TryTake(pattern, ref at, out high)) return (false, -1);
            }
            isIn |= low <= found && found <= high;
        }
        while (at >= pattern.Length || pattern[at] != ']');
        return (isIn != isNegated, at + 1);
    }

    static bool TryTake(string pattern, ref int at, out char taken)
    {
        if (at < pattern.Length && pattern[at] == '\\') at++;
        taken = at < pattern.Length ? pattern[at] : '\0';
        return at++ < pattern.Length;
    }
}
