using System.Globalization;
using System.Text;
using System.Text.Unicode;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>The functions that are named after types.</summary>
static class Conversions
{
    static CultureInfo Invariant => CultureInfo.InvariantCulture;

    public static void AddTo(Functions table)
    {
        table.Add("dyn(A) dyn", a => a[0]);
        table.Add("type(A) type", a => CelType.Of(a[0]));
        foreach (var type in Operators.Ordered) table.Add($"{type}({type}) {type}", a => a[0]);
        table.Add("int(uint) int", a => checked((long)a.Get<ulong>(0)));
        table.Add("int(double) int", a => a[0] is double real and > long.MinValue ? checked((long)real) : throw new OverflowException());
        table.Add("int(string) int", a =>
            long.TryParse(a.Text(0), NumberStyles.AllowLeadingSign, Invariant, out var number) ? number : Failed("int"));
        table.Add("int(timestamp) int", a => a.Get<CelTimestamp>(0).UnixSeconds);
        table.Add("int(duration) int", a => a.Get<CelDuration>(0).Nanoseconds);
        table.Add("uint(int) uint", a => checked((ulong)a.Int(0)));
        table.Add("uint(double) uint", a => a[0] is double real and >= 0 ? checked((ulong)real) : throw new OverflowException());
        table.Add("uint(string) uint", a =>
            ulong.TryParse(a.Text(0), NumberStyles.None, Invariant, out var number) ? number : Failed("uint"));
        table.Add("double(int) double", a => Equality.Real(a[0]));
        table.Add("double(uint) double", a => Equality.Real(a[0]));
        table.Add("double(string) double", a => ToDouble(a.Text(0)));
        table.Add("bool(string) bool", a => a.Text(0) switch
        {
            "1" or "t" or "T" or "true" or "TRUE" or "True" => true,
            "0" or "f" or "F" or "false" or "FALSE" or "False" => false,
            _ => Failed("bool"),
        });
        table.Add("bytes(string) bytes", a => Encoding.UTF8.GetBytes(a.Text(0)));
        table.Add("duration(string) duration", a => CelDuration.Parse(a.Text(0)) ?? Failed(CelType.Duration.Name));
        table.Add("timestamp(string) timestamp", a => CelTimestamp.Parse(a.Text(0)) ?? Failed(CelType.Timestamp.Name));
        table.Add("timestamp(int) timestamp", a => CelTimestamp.OfUnix(a.Int(0)));
        foreach (var type in Operators.Ordered.Where(type => type != "string")) table.Add($"string({type}) string", a => ToText(a[0]));
    }

    public static string ToText(object value) => value switch
    {
        bool holds => holds ? "true" : "false",
        double real => ToText(real),
        byte[] bytes => Utf8.IsValid(bytes)
            ? Encoding.UTF8.GetString(bytes)
            : throw new CelException("invalid UTF-8 in bytes, cannot convert to string"),
        _ => Convert.ToString(value, Invariant)!,
    };

    /// <summary>As Go's <c>%g</c>: the fewest digits, with an exponent below 1e-4 and from 1e6.</summary>
    static string ToText(double real)
    {
        if (!double.IsFinite(real)) return double.IsNaN(real) ? "NaN" : real > 0 ? "+Inf" : "-Inf";
        var shortest = real.ToString("R", Invariant);
        if (real == 0 || Math.Abs(real) is >= 1e-4 and < 1e6) return shortest;
        var digits = shortest.Split('E')[0].Replace(".", "").Trim('-', '0');
        var exponent = int.Parse(real.ToString("E16", Invariant).Split('E')[1], Invariant);
        return $"{(real < 0 ? "-" : "")}{digits.Insert(1, ".").TrimEnd('.')}e{exponent.ToString("+00;-00", Invariant)}";
    }

    static object ToDouble(string text)
    {
        const NumberStyles Style = NumberStyles.AllowLeadingSign | NumberStyles.AllowDecimalPoint | NumberStyles.AllowExponent;
        if (text.EndsWith("inf", StringComparison.OrdinalIgnoreCase)) text += "inity";
        return double.TryParse(text, Style, Invariant, out var number) ? number : Failed("double");
    }

    static object Failed(string type) => new CelError($"type conversion error from 'string' to '{type}'");
}
