using System.IO.Enumeration;

namespace Gossip.EndToEnd.Comparison;

/// <summary>One subject of a row in a table of internals/comparisons.md. It may have wildcards.</summary>
sealed record ListedDifference(string[] Kinds, string Subject, string Outcome)
{
    public bool Covers(Difference found) => Outcome == found.Outcome && (Kinds is ["All"] || Kinds.Contains(found.Kind))
        && FileSystemName.MatchesSimpleExpression(Subject, found.Subject, ignoreCase: false);

    /// <param name="header">How the table's first line begins.</param>
    public static ListedDifference[] Read(string header)
    {
        var folder = AppContext.BaseDirectory;
        while (!File.Exists(Path.Combine(folder, "Gossip.sln"))) folder = Path.GetDirectoryName(folder)!;
        var rows = File.ReadLines(Path.Combine(folder, "internals", "comparisons.md"))
            .SkipWhile(line => !line.StartsWith(header, StringComparison.Ordinal)).Skip(2)
            .TakeWhile(line => line.StartsWith('|')).Select(line => line.Split('|', StringSplitOptions.TrimEntries));
        return [..
            from row in rows
            let kinds = row[1].Split(", ")
            from subject in row[2].Split(", ")
            select new ListedDifference(kinds, subject.Trim('`'), row[3])];
    }

    public static IEnumerable<string> Missing(List<Difference> found, ListedDifference[] listed) =>
        found.Where(one => !listed.Any(row => row.Covers(one)))
            .Select(one => $"not listed: {one.Kind} | {one.Subject} | {one.Outcome} | {one.Detail}");

    public static IEnumerable<string> Outdated(List<Difference> found, ListedDifference[] listed) =>
    [
        .. listed.Where(row => !found.Any(row.Covers))
            .Select(row => $"no longer differs: {string.Join(", ", row.Kinds)} | {row.Subject} | {row.Outcome}"),
        .. from row in listed
           from kind in row.Kinds
           where kind != "All"
               && !found.Any(one => one.Kind == kind && listed.Any(other => other.Kinds == row.Kinds && other.Covers(one)))
           group row by (kind, row.Kinds) into unused
           select $"no longer differs: {unused.Key.kind} | {unused.First().Subject} | {unused.First().Outcome}",
    ];
}
