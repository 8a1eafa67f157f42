using System.Text;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Units;

/// <summary>One assignment, with its continuation lines joined.</summary>
sealed record UnitEntry(string File, Position At, string Section, string Key, string Value);

/// <summary>The lines of a unit file, as in systemd.syntax(7). A line that systemd would skip as malformed is an error.</summary>
static class UnitSyntax
{
    public const int MaxLength = 256 << 10, MaxEntries = 2_000;

    static readonly char[] Blanks = [' ', '\t'];

    public static List<UnitEntry> Read(SourceFile file, Diagnostics diagnostics)
    {
        List<UnitEntry> entries = [];
        string? section = null;
        if (file.Text.Length > MaxLength) return Stop(default, $"is larger than {MaxLength >> 10} KiB: move its scripts to files");
        foreach (var (number, line) in LogicalLines(file.Text))
        {
            var (at, equals) = (new Position(number, 1), line.IndexOf('=', StringComparison.Ordinal));
            if (line.Contains('\0', StringComparison.Ordinal)) return Stop(at, "has a NUL character: save it as text");
            if (line is ['[', .. var name, ']']) section = name;
            else if (line[0] == '[') return Stop(at, "has a malformed section header: write [Name] on a line of its own");
            else if (equals <= 0) diagnostics.Error(file.Path, at, "", "is not Key=value: end the line before it with \\ to continue that");
            else if (section is null) diagnostics.Error(file.Path, at, line[..equals], "is outside any section: add one such as [Service]");
            else if (entries.Count == MaxEntries) return Stop(at, $"has more than {MaxEntries} settings");
            else entries.Add(new UnitEntry(file.Path, at, section, line[..equals].Trim(Blanks), line[(equals + 1)..].Trim(Blanks)));
        }
        return entries;

        List<UnitEntry> Stop(Position at, string message)
        {
            diagnostics.Error(file.Path, at, "", message);
            return entries;
        }
    }

    public static string WithUnixLineEnds(string text) => text.Replace("\r\n", "\n", StringComparison.Ordinal).Replace('\r', '\n');

    /// <summary>A comment is skipped even between continuation lines, and is never continued itself.</summary>
    static IEnumerable<(int Number, string Text)> LogicalLines(string text)
    {
        var (joined, first, number) = (new StringBuilder(), 0, 0);
        foreach (var line in WithUnixLineEnds(text).Split('\n').Append(""))
        {
            number++;
            if (line.TrimStart(Blanks) is ['#' or ';', ..]) continue;
            if (joined.Length == 0) first = number;
            joined.Append(line);
            if ((line.Length - line.TrimEnd('\\').Length) % 2 == 1)
            {
                joined[^1] = ' ';
                continue;
            }
            if (joined.ToString().Trim(Blanks) is { Length: > 0 } whole) yield return (first, whole);
            joined.Clear();
        }
    }
}
