using System.Collections.Immutable;
using System.Globalization;

namespace Gossip.Core.Kinds;

/// <summary>The values that one field of a <see cref="CalendarEvent"/> allows: <c>*</c>, or a list such as <c>1,4..8,10/5</c>.</summary>
sealed class CalendarField
{
    public static readonly CalendarField Any = new([]);

    /// <summary>A range that repeats to the end of the field has no last value.</summary>
    readonly ImmutableArray<(int First, int? Last, int Step)> ranges;

    CalendarField(ImmutableArray<(int, int?, int)> ranges) => this.ranges = ranges;

    public bool IsAny => ranges.IsEmpty;

    public bool Has(int value)
    {
        foreach (var (first, last, step) in ranges)
            if (value >= first && value <= (last ?? value) && (value - first) % step == 0) return true;
        return IsAny;
    }

    /// <summary>For days that count back from the month's last, which is 1. A repetition still runs towards the month's end.</summary>
    public bool HasFromEnd(int value) =>
        IsAny || ranges.Any(range => (value - range.First) % range.Step == 0
            && (range.Last is { } last ? value >= range.First && value <= last : value <= range.First));

    /// <summary>Null if the text is not valid.</summary>
    public static CalendarField? Parse(string text, int min, int max, bool isFromEnd = false)
    {
        if (text == "*") return Any;
        var ranges = ImmutableArray.CreateBuilder<(int, int?, int)>();
        foreach (var item in text.Split(','))
        {
            var parts = item.Split('/');
            var ends = parts[0].Split("..");
            var step = parts.Length == 1 ? 1 : Number(parts[1]);
            var (first, last) = (Value(ends[0]), Value(ends[^1]));
            if (parts.Length > 2 || ends.Length > 2 || step <= 0 || first < min || last < first) return null;
            last -= (last - first) % step;
            var isOpen = parts.Length == 2 && ends.Length == 1;
            if (last > max || isOpen && (isFromEnd ? first - step < min : step > max - first)) return null;
            ranges.Add((first, isOpen ? null : last, step));
        }
        return new CalendarField(ranges.DrainToImmutable());

        // A year may have two digits.
        int Value(string digits) => Number(digits) is var number && min >= 1970 && number is >= 0 and < 100
            ? number + (number < 70 ? 2000 : 1900)
            : number;
    }

    static int Number(string digits) => int.TryParse(digits, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1;
}
