using System.Text;

namespace Gossip.Formats.Units;

/// <summary>The <c>%</c> specifiers of systemd.unit(5), for a unit of the system manager.</summary>
static class Specifiers
{
    /// <summary>Known only where the unit runs. <see cref="CommandPlanner"/> expands them.</summary>
    const string OfMachine = "HlmbvaowWBMA";

    /// <summary>Null, with the offending specifier, if one cannot be expanded.</summary>
    /// <param name="forRunner">Leaves the machine's specifiers in the result, in which a percent sign is then <c>%%</c>.</param>
    public static string? Expand(string text, UnitName unit, bool forRunner, out string problem)
    {
        var expanded = new StringBuilder();
        problem = "";
        for (var at = 0; at < text.Length; at++)
        {
            var letter = text[at] == '%' && at + 1 < text.Length ? text[at + 1] : '\0';
            if (!char.IsAsciiLetterOrDigit(letter) && letter != '%')
            {
                expanded.Append(text[at], text[at] == '%' && forRunner ? 2 : 1);
                continue;
            }
            at++;
            var isOfMachine = OfMachine.Contains(letter, StringComparison.Ordinal);
            if (ValueOf(letter, unit) is { } value) expanded.Append(forRunner ? value.Replace("%", "%%", StringComparison.Ordinal) : value);
            else if (isOfMachine && forRunner) expanded.Append('%').Append(letter);
            else
            {
                problem = isOfMachine
                    ? $"has %{letter}, which depends on the machine and cannot be used in this setting"
                    : $"has the unsupported specifier %{letter}: write %% for a percent sign";
                return null;
            }
        }
        return expanded.ToString();
    }

    static string? ValueOf(char letter, UnitName unit) => letter switch
    {
        '%' => "%",
        'n' => unit.ToString(),
        'N' => unit.Stem,
        'p' => unit.Prefix,
        'P' => UnitWords.UnescapeName(unit.Prefix),
        'i' => unit.Instance ?? "",
        'I' => UnitWords.UnescapeName(unit.Instance ?? ""),
        'j' => unit.Prefix.Split('-')[^1],
        'J' => UnitWords.UnescapeName(unit.Prefix.Split('-')[^1]),
        'f' => $"/{UnitWords.UnescapeName(unit.Instance ?? unit.Prefix).TrimStart('/')}",
        'u' or 'g' => "root",
        'U' or 'G' => "0",
        'h' => "/root",
        's' => "/bin/sh",
        't' => "/run",
        'S' => "/var/lib",
        'C' => "/var/cache",
        'L' => "/var/log",
        'E' => "/etc",
        'D' => "/usr/share",
        'T' => "/tmp",
        'V' => "/var/tmp",
        _ => null,
    };
}
