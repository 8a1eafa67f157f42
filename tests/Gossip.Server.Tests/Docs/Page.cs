using Markdig;
using Markdig.Extensions.AutoIdentifiers;
using Markdig.Syntax;

namespace Gossip.Docs.Tests;

/// <summary>A Markdown page, parsed as GitHub does.</summary>
/// <param name="Name">The path from the repository's root, with forward slashes.</param>
sealed record Page(string Name, MarkdownDocument Document)
{
    static readonly string[] Directories = ["bench", "docs", "examples", "internals", "packaging", "scripts", "src", "tests"];

    static readonly MarkdownPipeline Pipeline =
        new MarkdownPipelineBuilder().UsePipeTables().UseAutoIdentifiers(AutoIdentifierOptions.GitHub).UsePreciseSourceLocation().Build();

    public static string Root { get; } = FindRoot();

    /// <summary>The names of all pages. They are found on disk, so a new page is checked without being listed.</summary>
    public static IEnumerable<string> Names =>
        Directories.Select(name => Path.Combine(Root, name)).Where(Directory.Exists).SelectMany(FilesUnder)
            .Concat(Directory.EnumerateFiles(Root, "*.md"))
            .Select(file => Path.GetRelativePath(Root, file).Replace('\\', '/'))
            .Order(StringComparer.Ordinal);

    public static Page Read(string name) => Parse(name, File.ReadAllText(Path.Combine(Root, name)));

    public static Page Parse(string name, string text) => new(name, Markdown.Parse(text, Pipeline));

    /// <summary>A problem as <c>page:line: message</c>. Markdig and Roslyn both count lines from 0.</summary>
    public string Problem(int line, string message) => $"{Name}:{line + 1}: {message}";

    static IEnumerable<string> FilesUnder(string directory) =>
        Directory.EnumerateDirectories(directory).Where(child => Path.GetFileName(child) is not ("bin" or "obj")).SelectMany(FilesUnder)
            .Concat(Directory.EnumerateFiles(directory, "*.md"));

    static string FindRoot()
    {
        for (var directory = new DirectoryInfo(AppContext.BaseDirectory); directory is not null; directory = directory.Parent)
        {
            if (File.Exists(Path.Combine(directory.FullName, "Gossip.sln"))) return directory.FullName;
        }
        throw new InvalidOperationException($"There is no Gossip.sln above {AppContext.BaseDirectory}.");
    }
}
