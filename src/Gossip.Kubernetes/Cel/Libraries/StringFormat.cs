using System.Globalization;
using System.Runtime.CompilerServices;
using System.Text;
using Gossip.Kubernetes.Cel.Values;

namespace Gossip.Kubernetes.Cel.Libraries;

/// <summary><c>'%s has %d'.format([name, count])</c>.</summary>
static class StringFormat
{
    const int DefaultPrecision = 6, MaxPrecision = 100;

    /// <summary>A character has up to three bytes, and <c>%X</c> writes the two digits of each twice.</summary>
    const int HexBytesPerCharacter = 27;

    public static void AddTo(Functions table) =>
        table.Add("string format(list:dyn) string", a => Format(a.Text(0), a.List(1), a.Meter));

    static string Format(string format, CelList values, Meter meter)
    {
        var text = new StringBuilder();
        var used = 0;
        for (var at = 0; at < format.Length; at++)
        {
            if (format[at] != '%' || Letter(++at) == '%')
            {
                text.Append(format[at]);
                continue;
            }
            var precision = Letter(at) == '.' ? 0 : DefaultPrecision;
            if (Letter(at) == '.')
                while (char.IsAsciiDigit(Letter(++at))) precision = Math.Min(precision * 10 + Letter(at) - '0', MaxPrecision);
            if (used == values.Count) throw new CelException($"index {used} out of range");
            var value = values[used++];
            meter.Check(Costs.LengthOf(value) * HexBytesPerCharacter);
            Strings.Append(text, Clause(Letter(at), precision, value, meter), meter);
        }
        return text.ToString();

        char Letter(int at) => at < format.Length ? format[at] : throw new CelException("unexpected end of string");
    }

    static string Clause(char verb, int precision, object value, Meter meter) => (verb, value) switch
    {
        ('s', _) or ('d', long or ulong or double) or ('f' or 'e', double.NaN or double.PositiveInfinity or double.NegativeInfinity) =>
            Show(value, meter),
        ('f', long or ulong or double) => Equality.Real(value).ToString($"F{precision}", CultureInfo.InvariantCulture),
        ('e', long or ulong or double) => Scientific(Equality.Real(value), precision),
        ('b', bool holds) => holds ? "1" : "0",
        ('b', long or ulong) => InRadix(value, 2),
        ('o', long or ulong) => InRadix(value, 8),
        ('x', long or ulong) => InRadix(value, 16),
        ('x', string text) => Clause(verb, precision, Encoding.UTF8.GetBytes(text), meter),
        ('x', byte[] bytes) => Show(Convert.ToHexStringLower(bytes), meter),
        ('X', long or ulong or string or byte[]) => Clause('x', precision, value, meter).ToUpperInvariant(),
        _ => throw new CelException($"error during formatting: the clause %{verb} is unknown or does not take this type"),
    };

    static string InRadix(object number, int radix) => number is long signed
        ? $"{(signed < 0 ? "-" : "")}{Convert.ToString(signed < 0 ? unchecked(-signed) : signed, radix)}"
        : Convert.ToString(unchecked((long)(ulong)number), radix);

    /// <summary>.NET pads an exponent to three digits, and CEL to two.</summary>
    static string Scientific(double real, int precision)
    {
        var text = real.ToString($"e{precision}", CultureInfo.InvariantCulture);
        return text[^3] == '0' ? text.Remove(text.Length - 3, 1) : text;
    }

    static string Show(object value, Meter meter)
    {
        RuntimeHelpers.EnsureSufficientExecutionStack();
        var text = value switch
        {
            CelNull => "null",
            CelType type => type.Name,
            double real => real.ToString(CultureInfo.InvariantCulture),
            CelList list => $"[{Strings.Join(list.Items.Select(item => Show(item, meter)), ", ", meter)}]",
            CelMap map => $"{{{Strings.Join(Entries(map, meter), ", ", meter)}}}",
            string or bool or long or ulong or byte[] or CelDuration or CelTimestamp => Conversions.ToText(value),
            _ => throw new CelException("error during formatting: the clause %s does not take this type"),
        };
        meter.Check();
        return text;
    }

    static IEnumerable<string> Entries(CelMap map, Meter meter) => map.Keys
        .OrderBy(key => Show(key, meter), StringComparer.Ordinal)
        .Select(key => $"{Show(key, meter)}: {Show(map.Find(key)!, meter)}");
}
