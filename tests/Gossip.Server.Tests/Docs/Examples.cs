using System.Globalization;
using System.Text.RegularExpressions;
using System.Xml.Linq;
using Markdig.Syntax;
using Microsoft.CodeAnalysis;
using Microsoft.CodeAnalysis.CSharp;
using Microsoft.CodeAnalysis.CSharp.Syntax;

namespace Gossip.Docs.Tests;

/// <summary>
/// Compiles each C# block of a page on its own, unchanged, as the Program.cs of a <c>dotnet new web</c> project. Warnings are errors.
/// Every block may use the variables <c>builder</c>, <c>app</c> and <c>options</c> without declaring them. A block with no <c>using</c>
/// directive is a fragment and gets <c>using Gossip;</c>; one with any must list all that it needs.
/// </summary>
static partial class Examples
{
    static readonly SyntaxTree Preamble = CSharpSyntaxTree.ParseText("""
        global using System;
        global using System.Collections.Generic;
        global using System.IO;
        global using System.Linq;
        global using System.Net.Http;
        global using System.Threading;
        global using System.Threading.Tasks;
        global using Microsoft.AspNetCore.Builder;
        global using Microsoft.AspNetCore.Http;
        global using Microsoft.Extensions.Configuration;
        global using Microsoft.Extensions.DependencyInjection;
        global using Microsoft.Extensions.Hosting;
        global using Microsoft.Extensions.Logging;
        global using static Given;

        static class Given
        {
            public static WebApplicationBuilder builder => null!;
            public static WebApplication app => null!;
            public static Gossip.GossipOptions options => null!;
        }
        """);

    static readonly SyntaxTree FragmentUsings = CSharpSyntaxTree.ParseText("global using Gossip;");

    static readonly SyntaxTree PackageUsings = CSharpSyntaxTree.ParseText(string.Concat(
        XDocument.Load(Path.Combine(AppContext.BaseDirectory, "Gossip.targets")).Descendants("Using")
            .Select(item => $"global using {item.Attribute("Include")!.Value};")));

    // The frameworks and Gossip's packages. The test's own libraries are left out, because a user does not have them.
    static readonly MetadataReference[] References =
    [
        .. ((string)AppContext.GetData("TRUSTED_PLATFORM_ASSEMBLIES")!).Split(Path.PathSeparator)
            .Where(file => !file.StartsWith(AppContext.BaseDirectory, StringComparison.Ordinal)
                || UserAssembly().IsMatch(Path.GetFileName(file)))
            .Where(file => file != typeof(Examples).Assembly.Location)
            .Select(file => MetadataReference.CreateFromFile(file)),
    ];

    /// <summary>Today's manual must not depend on the package's global usings, which a project can turn off.</summary>
    public static IEnumerable<string> Problems(Page page) => Problems(page, []);

    /// <summary>As in a project that references the package, and leaves its global usings on.</summary>
    public static IEnumerable<string> ProblemsWithPackageUsings(Page page) => Problems(page, [PackageUsings]);

    static IEnumerable<string> Problems(Page page, SyntaxTree[] usings) =>
        page.Document.Descendants<CodeBlock>().SelectMany(block => Check(page, block, usings));

    public static bool IsCSharp(CodeBlock block) => Language(block) is "csharp" or "cs" or "c#";

    static string Language(CodeBlock block) => (block as FencedCodeBlock)?.Info?.ToLowerInvariant() ?? "";

    static IEnumerable<string> Check(Page page, CodeBlock block, SyntaxTree[] usings)
    {
        var code = block.Lines.ToString();
        if (IsCSharp(block))
        {
            return Compile(code, usings).Select(error => page.Problem(
                block.Line + 1 + error.Location.GetLineSpan().StartLinePosition.Line,
                $"{error.Id}: {error.GetMessage(CultureInfo.InvariantCulture)}"));
        }
        // C# must not escape the compiler by having no language, or the wrong one. A diff may show code that no longer compiles.
        if (Language(block).Length == 0) return [page.Problem(block.Line, "use a fenced code block with a language")];
        return Language(block) != "diff" && CSharpStatement().IsMatch(code)
            ? [page.Problem(block.Line, "this looks like C#: tag it csharp")]
            : [];
    }

    static IEnumerable<Diagnostic> Compile(string code, SyntaxTree[] usings)
    {
        var tree = CSharpSyntaxTree.ParseText(code);
        var root = tree.GetCompilationUnitRoot();
        var kind = root.Members.OfType<GlobalStatementSyntax>().Any() ? OutputKind.ConsoleApplication : OutputKind.DynamicallyLinkedLibrary;
        if (root.Usings.Count == 0) usings = [FragmentUsings, .. usings];
        var compilation = CSharpCompilation.Create(
            "Example", [Preamble, .. usings, tree], References,
            new CSharpCompilationOptions(kind, nullableContextOptions: NullableContextOptions.Enable));
        // CS1701 and CS1702 are about unified assembly versions. The SDK turns them off too.
        return compilation.GetDiagnostics()
            .Where(found => found.Severity >= DiagnosticSeverity.Warning && found.Id is not ("CS1701" or "CS1702"));
    }

    [GeneratedRegex(@"^(Gossip|DistributedLock|Microsoft\.EntityFrameworkCore|Microsoft\.Extensions|xunit\.v3)\.")]
    private static partial Regex UserAssembly();

    [GeneratedRegex(@"^\s*(using [A-Z][\w.]*;|var \w+ = |(await )?\w+(\.\w+)+(<\w+>)?\(.*\);)", RegexOptions.Multiline)]
    private static partial Regex CSharpStatement();
}
