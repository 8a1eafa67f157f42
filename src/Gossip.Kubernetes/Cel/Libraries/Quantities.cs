using System.Globalization;
using System.Numerics;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary>Kubernetes' quantity library. Amounts are exact to a billionth, and may be negative or beyond 64 bits.</summary>
static class Quantities
{
    /// <summary>Bounds the digits and the exponent, and so the work.</summary>
    const int MaxDigits = 300;

    const string Name = "kubernetes.Quantity", Pattern = "^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$";

    static readonly BigInteger One = 1_000_000_000;

    sealed record Amount(BigInteger Nanos) : ICelValue
    {
        public CelType Type => CelType.Quantity;

        public long? Whole => Nanos % One == 0 && BigInteger.Abs(Nanos / One) <= long.MaxValue ? (long)(Nanos / One) : null;
    }

    public static void AddTo(Functions table)
    {
        table.Add($"quantity(string) {Name}", a =>
            (object?)Parse(a.Text(0)) ?? new CelError($"quantities must match the regular expression '{Pattern}'"));
        table.Add("isQuantity(string) bool", a => Parse(a.Text(0)) is not null);
        table.Add($"{Name} sign() int", a => (long)Nanos(a[0]).Sign);
        table.Add($"sign({Name}) int", a => (long)Nanos(a[0]).Sign);
        table.Add($"{Name} isInteger() bool", a => a.Get<Amount>(0).Whole is not null);
        table.Add($"{Name} asInteger() int", a => (object?)a.Get<Amount>(0).Whole ?? new CelError("cannot convert value to integer"));
        table.Add($"{Name} asApproximateFloat() double", a => (double)Nanos(a[0]) / (double)One);
        table.Add($"{Name} isGreaterThan({Name}) bool", a => Nanos(a[0]) > Nanos(a[1]));
        table.Add($"{Name} isLessThan({Name}) bool", a => Nanos(a[0]) < Nanos(a[1]));
        table.Add($"{Name} compareTo({Name}) int", a => (long)(Nanos(a[0]) - Nanos(a[1])).Sign);
        foreach (var other in (string[])[Name, "int"])
        {
            table.Add($"{Name} add({other}) {Name}", a => new Amount(Nanos(a[0]) + Nanos(a[1])));
            table.Add($"{Name} sub({other}) {Name}", a => new Amount(Nanos(a[0]) - Nanos(a[1])));
        }
    }

    static BigInteger Nanos(object value) => value is long whole ? whole * One : ((Amount)value).Nanos;

    static Amount? Parse(string text)
    {
        if (text.Length is 0 or > MaxDigits) return null;
        var unsigned = text[0] is '+' or '-' ? text[1..] : text;
        var number = string.Concat(unsigned.TakeWhile(c => char.IsAsciiDigit(c) || c == '.'));
        var parts = number.Split('.');
        if (parts.Length > 2 || ScaleOf(unsigned[number.Length..]) is not var (tens, twos)) return null;
        var digits = BigInteger.Parse($"0{string.Concat(parts)}", CultureInfo.InvariantCulture) << twos;
        tens += 9 - (parts.ElementAtOrDefault(1)?.Length ?? 0);
        var power = BigInteger.Pow(10, Math.Abs(tens));
        var nanos = tens >= 0 ? digits * power : (digits + power - 1) / power; // rounded up
        return new(text[0] == '-' ? -nanos : nanos);
    }

    static (int Tens, int Twos)? ScaleOf(string suffix) => suffix switch
    {
        "" => (0, 0),
        [var letter] when "num".Contains(letter) => (3 * "num".IndexOf(letter) - 9, 0),
        [var letter] when "kMGTPE".Contains(letter) => (3 * "kMGTPE".IndexOf(letter) + 3, 0),
        [var letter, 'i'] when "KMGTPE".Contains(letter) => (0, 10 * "KMGTPE".IndexOf(letter) + 10),
        ['e' or 'E', .. var rest] when int.TryParse(rest, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var tens)
            && tens is >= -MaxDigits and <= MaxDigits => (tens, 0),
        _ => null,
    };
}
