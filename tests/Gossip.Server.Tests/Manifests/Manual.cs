using System.Text;

namespace Gossip.Formats.Tests;

/// <summary>The generated tables of the manual.</summary>
static class Manual
{
    public static string Repository { get; } = FindRepository();

    /// <summary>Compares a table of reference/keys.md with the keys. With GOSSIP_WRITE_DOCS=1 it is rewritten first.</summary>
    /// <param name="guide">The page whose headings the notes link to.</param>
    /// <param name="marker">The page has <c>&lt;!-- MARKER --&gt;</c> and <c>&lt;!-- /MARKER --&gt;</c>, each on its own line.</param>
    public static void AssertTable(string guide, string marker, IEnumerable<KeySupport> keys)
    {
        var table = new StringBuilder("| Key | Support | Note |\n|---|---|---|\n");
        foreach (var row in keys.GroupBy(key => (key.Support, key.Note)).OrderBy(row => row.Key.Support))
        {
            var names = string.Join(", ", row.Select(key => $"`{key.Key}`"));
            var note = row.Key.Note.Replace("|", "\\|").Replace("](#", $"](../guides/{guide}#");
            table.Append($"| {names} | {row.Key.Support} | {note} |\n");
        }
        AssertSection("reference/keys.md", marker, table.ToString());
    }

    public static void AssertSection(string page, string marker, string expected)
    {
        var path = Path.Combine(Repository, "docs", page);
        lock (Repository)
        {
            var text = File.ReadAllText(path).ReplaceLineEndings("\n");
            var (opening, closing) = ($"<!-- {marker} -->\n", $"<!-- /{marker} -->");
            var (start, end) = (text.IndexOf(opening, StringComparison.Ordinal), text.IndexOf(closing, StringComparison.Ordinal));
            Assert.True(start >= 0 && end > start, $"docs/{page} lacks the markers of {marker}");
            var wanted = $"{text[..(start + opening.Length)]}\n{expected}\n{text[end..]}";
            if (Environment.GetEnvironmentVariable("GOSSIP_WRITE_DOCS") == "1") File.WriteAllText(path, text = wanted);
            Assert.True(text == wanted, $"docs/{page} is out of date: run this test with GOSSIP_WRITE_DOCS=1");
        }
    }

    static string FindRepository()
    {
        var directory = new DirectoryInfo(AppContext.BaseDirectory);
        while (!File.Exists(Path.Combine(directory.FullName, "Gossip.sln"))) directory = directory.Parent!;
        return directory.FullName;
    }
}
