using System.Globalization;
using System.Text.RegularExpressions;

namespace Gossip.Formats.Units;

/// <summary>systemd's scalar types. Each method returns null for text that is not valid.</summary>
static partial class UnitValues
{
    /// <summary>Linux's signals, from number 1.</summary>
    static readonly string[] Signals = ("HUP INT QUIT ILL TRAP ABRT BUS FPE KILL USR1 SEGV USR2 PIPE ALRM TERM STKFLT CHLD CONT STOP TSTP "
        + "TTIN TTOU URG XCPU XFSZ VTALRM PROF WINCH IO PWR SYS").Split(' ');

    /// <summary>The statuses of the LSB from 0, and of BSD from 64.</summary>
    static readonly string[] LsbStatuses =
        "SUCCESS FAILURE INVALIDARGUMENT NOTIMPLEMENTED NOPERMISSION NOTINSTALLED NOTCONFIGURED NOTRUNNING".Split(' ');

    static readonly string[] BsdStatuses =
        "USAGE DATAERR NOINPUT NOUSER NOHOST UNAVAILABLE SOFTWARE OSERR OSFILE CANTCREAT IOERR TEMPFAIL PROTOCOL NOPERM CONFIG".Split(' ');

    public static bool? Boolean(string text) => text.ToLowerInvariant() switch
    {
        "1" or "yes" or "y" or "true" or "t" or "on" => true,
        "0" or "no" or "n" or "false" or "f" or "off" => false,
        _ => null,
    };

    public static int? Integer(string text, int min, int max) =>
        int.TryParse(text, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var number) && number >= min && number <= max
            ? number
            : null;

    /// <summary>Such as <c>90</c> or <c>1min 30s</c>. <c>infinity</c> is <see cref="TimeSpan.MaxValue"/>.</summary>
    public static TimeSpan? Span(string text)
    {
        if (text == "infinity") return TimeSpan.MaxValue;
        if (text.Length > 200 || SpanForm().Match(text) is not { Success: true } found) return null;
        var microseconds = 0m;
        foreach (var (number, unit) in found.Groups[1].Captures.Zip(found.Groups[2].Captures))
        {
            if (Microseconds(unit.Value) is not { } scale) return null;
            microseconds += decimal.Truncate(decimal.Parse(number.Value, CultureInfo.InvariantCulture) * scale);
        }
        return microseconds < TimeSpan.MaxValue.Ticks / 10 ? TimeSpan.FromTicks((long)microseconds * 10) : null;
    }

    /// <summary>Bytes, with a suffix to the base 1024.</summary>
    public static long? Size(string text) => SizeForm().Match(text) is { Success: true } found
        && decimal.Parse(found.Groups[1].Value, CultureInfo.InvariantCulture)
            * (1L << 10 * "BKMGT".IndexOf(found.Groups[2].Value, StringComparison.Ordinal)) is >= 1 and < 1L << 60 and var bytes
            ? (long)bytes
            : null;

    /// <summary>A percentage of one CPU, in thousandths.</summary>
    public static int? MilliCpu(string text) => text is [.. var digits, '%']
        && decimal.TryParse(digits, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var percent)
        && percent is > 0 and <= 1_000_000 ? (int)Math.Ceiling(percent * 10) : null;

    public static int? Signal(string text) =>
        Array.IndexOf(Signals, text.StartsWith("SIG", StringComparison.Ordinal) ? text[3..] : text) is >= 0 and var index
            ? index + 1
            : Integer(text, 1, 64);

    /// <summary>An exit code, its name, or a signal's name, which is 128 plus its number.</summary>
    public static int? ExitStatus(string text) => text is [>= '0' and <= '9', ..] ? Integer(text, 0, 255)
        : Array.IndexOf(LsbStatuses, text) is >= 0 and var lsb ? lsb
        : Array.IndexOf(BsdStatuses, text) is >= 0 and var bsd ? 64 + bsd
        : 128 + Signal(text);

    static long? Microseconds(string unit) => unit switch
    {
        "us" or "usec" or "µs" or "μs" => 1,
        "ms" or "msec" => 1_000,
        "" or "s" or "sec" or "second" or "seconds" => 1_000_000,
        "m" or "min" or "minute" or "minutes" => 60_000_000,
        "h" or "hr" or "hour" or "hours" => 3_600_000_000,
        "d" or "day" or "days" => 86_400_000_000,
        "w" or "week" or "weeks" => 604_800_000_000,
        "M" or "month" or "months" => 2_629_800_000_000,
        "y" or "year" or "years" => 31_557_600_000_000,
        _ => null,
    };

    [GeneratedRegex(@"\A(?>\+?([0-9]{1,12}(?:\.[0-9]{1,12})?|\.[0-9]{1,12})(?![0-9.])[ \t]*(\p{L}*)[ \t]*)+\z")]
    private static partial Regex SpanForm();

    [GeneratedRegex(@"\A([0-9]{1,15}(?:\.[0-9]{1,9})?) *([BKMGT]?)\z")]
    private static partial Regex SizeForm();
}
