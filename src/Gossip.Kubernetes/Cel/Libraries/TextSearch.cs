namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>Searches for a part of a text. That can take the product of their lengths, so it checks the meter between windows.</summary>
static class TextSearch
{
    /// <summary>The characters that one window may compare.</summary>
    const int MaxWork = 1 << 24;

    /// <summary>The first offset of the part from <paramref name="from"/> on, or -1.</summary>
    public static int First(string text, string part, int from, Meter meter)
    {
        var step = StepFor(part);
        for (; from + part.Length <= text.Length; from += step)
        {
            meter.Check();
            var window = text.AsSpan(from, Math.Min(text.Length - from, step + part.Length - 1));
            if (window.IndexOf(part) is >= 0 and var found) return from + found;
        }
        return -1;
    }

    /// <summary>The last offset of the part up to <paramref name="until"/>, or -1.</summary>
    public static int Last(string text, string part, int until, Meter meter)
    {
        var step = StepFor(part);
        for (until = Math.Min(until, text.Length - part.Length); until >= 0; until -= step)
        {
            meter.Check();
            var start = Math.Max(0, until - step + 1);
            if (text.AsSpan(start..(until + part.Length)).LastIndexOf(part) is >= 0 and var found) return start + found;
        }
        return -1;
    }

    static int StepFor(string part) => Math.Max(1, MaxWork / Math.Max(1, part.Length));
}
