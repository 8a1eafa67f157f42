using Markdig.Renderers.Html;
using Markdig.Syntax;
using Markdig.Syntax.Inlines;

namespace Gossip.Docs.Tests;

/// <summary>Checks relative links, images and anchors. External links are skipped, because the test must run offline.</summary>
static class Links
{
    public static IEnumerable<string> Problems(Page page) =>
        from link in page.Document.Descendants<LinkInline>()
        let problem = Check(page, link.Url ?? "")
        where problem is not null
        select page.Problem(link.Line, $"{link.Url}: {problem}");

    static string? Check(Page page, string url)
    {
        if (url.Length == 0) return "the link is empty";
        if (url.Contains("://", StringComparison.Ordinal) || url.StartsWith("mailto:", StringComparison.Ordinal)) return null;
        var parts = url.Split('#', 2).Select(Uri.UnescapeDataString).ToArray();
        if (parts[0].Length == 0) return CheckAnchor(page, parts[1]);

        var path = Path.GetFullPath(Path.Combine(Page.Root, Path.GetDirectoryName(page.Name)!, parts[0]));
        var name = Path.GetRelativePath(Page.Root, path);
        if (name.StartsWith("..", StringComparison.Ordinal)) return "the target is outside the repository";
        if (!Path.Exists(path)) return "no such file or directory";
        if (parts.Length == 1) return null;
        return name.EndsWith(".md", StringComparison.Ordinal) ? CheckAnchor(Page.Read(name), parts[1]) : "only pages have anchors";
    }

    static string? CheckAnchor(Page target, string anchor) =>
        target.Document.Descendants<HeadingBlock>().Any(heading => heading.GetAttributes().Id == anchor) ? null : "no such heading";
}
