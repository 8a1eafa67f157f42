using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Gossip.Docs.Tests;

/// <summary>Checks every Markdown page of the repository.</summary>
public sealed class ManualTests
{
    const string Index = "docs/README.md";

    public static TheoryData<string> Pages => [.. Page.Names];

    [Theory, MemberData(nameof(Pages))]
    public void Examples_compile(string page) => AssertNone(Examples.Problems(Page.Read(page)));

    [Theory, MemberData(nameof(Pages))]
    public void Links_resolve(string page) => AssertNone(Links.Problems(Page.Read(page)));

    [Theory, InlineData("README.md"), InlineData("docs/guides/embedding.md")]
    public void Pages_and_their_examples_are_found(string page)
    {
        Assert.Contains(page, Page.Names);
        Assert.Contains(Page.Read(page).Document.Descendants<CodeBlock>(), Examples.IsCSharp);
    }

    [Fact]
    public void The_index_links_to_every_page_in_docs()
    {
        var linked = Page.Read(Index).Document.Descendants<LinkInline>().Select(link => $"docs/{link.Url?.Split('#')[0]}")
            .Append(Index).ToHashSet();
        AssertNone(Page.Names.Where(name => name.StartsWith("docs/", StringComparison.Ordinal) && !linked.Contains(name)));
    }

    // Assert.Empty would cut the messages short.
    static void AssertNone(IEnumerable<string> problems)
    {
        var text = string.Join('\n', problems);
        Assert.True(text.Length == 0, text);
    }
}
