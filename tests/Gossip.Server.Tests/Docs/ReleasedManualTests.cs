using Gossip.EndToEnd;
using Markdig.Syntax;

namespace Gossip.Docs.Tests;

/// <summary>The last release's manual still holds for this build.</summary>
[SystemTest]
public sealed class ReleasedManualTests
{
    [Fact]
    public void Its_examples_still_compile()
    {
        var pages = ReleasedManual.Pages.Select(page => Page.Parse(page.Key, page.Value)).ToArray();

        var unannounced = pages.SelectMany(Examples.Problems)
            .Where(problem => !ReleasedManual.Breaks.Any(name => problem.Contains($"'{name}'", StringComparison.Ordinal)));

        Assert.Equal("", string.Join('\n', unannounced));
        Assert.True(pages.Sum(page => page.Document.Descendants<CodeBlock>().Count(Examples.IsCSharp)) > 50);
    }

    [Fact]
    public void The_changelog_names_each_break()
    {
        var nextRelease = File.ReadAllText(Path.Combine(Page.Root, "CHANGELOG.md")).Split("\n## ")[1];

        Assert.All(ReleasedManual.Breaks, name => Assert.Contains($"`{name}`", nextRelease));
    }
}
