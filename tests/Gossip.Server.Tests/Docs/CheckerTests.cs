namespace Gossip.Docs.Tests;

/// <summary>Shows that the checks fail on broken pages, and point to the right line.</summary>
public sealed class CheckerTests
{
    [Theory]
    [InlineData("options.NoSuchOption = 1;", "CS1061")]
    [InlineData("options.Seeds.Add();", "CS7036")]
    [InlineData("options.Port = 7373", "CS1002")]
    [InlineData("options.Cluster = null;", "CS8625")]
    [InlineData("_ = typeof(Gossip.Node.Listening);", "CS0122")] // internal types are not for users
    [InlineData("using Gossip.Node; options.Keyring = Keyring.Generate();", "CS0103")] // a program must list its namespaces
    [InlineData("sealed class Mailer : IWorkload;", "CS0535")]
    public void A_broken_example_is_reported(string code, string error)
    {
        var problems = Examples.Problems(Sample($"```csharp\n// comment\n{code}\n```"));
        Assert.StartsWith($"docs/sample.md:5: {error}", Assert.Single(problems), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("```\noptions.Port = 1;\n```")]
    [InlineData("    options.Port = 1;")]
    [InlineData("```text\noptions.Seeds.Add(\"a\");\n```")]
    [InlineData("```cs\noptions.NoSuchOption = 1;\n```")]
    [InlineData("- item\n\n  ```csharp\n  options.NoSuchOption = 1;\n  ```")]
    public void An_example_cannot_avoid_the_compiler(string markdown) => Assert.Single(Examples.Problems(Sample(markdown)));

    [Theory]
    [InlineData("[text](missing.md)", "no such file")]
    [InlineData("![image](missing.png)", "no such file")]
    [InlineData("[text][name]\n\n[name]: missing.md", "no such file")]
    [InlineData("[text](../internals/architecture.md#missing)", "no such heading")]
    [InlineData("[text](#missing)", "no such heading")]
    [InlineData("| [text](#missing) |\n|---|\n| cell |", "no such heading")]
    [InlineData("[text](../..)", "outside the repository")]
    [InlineData("[text]()", "empty")]
    public void A_broken_link_is_reported(string markdown, string message)
    {
        var problem = Assert.Single(Links.Problems(Sample(markdown)));
        Assert.StartsWith("docs/sample.md:3: ", problem, StringComparison.Ordinal);
        Assert.Contains(message, problem, StringComparison.Ordinal);
    }

    [Fact]
    public void Valid_links_pass() => Assert.Empty(Links.Problems(Sample(
        "[a](#labels-taints-and-gossip-run) [b](getting-started/concepts.md#words) [c](../examples) ![d](guestbook.png) "
        + "[e](https://example.com)")));

    static Page Sample(string markdown) => Page.Parse("docs/sample.md", $"# Labels, taints and `gossip run`\n\n{markdown}\n");
}
