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

        var unannounced = pages.SelectMany(Examples.ProblemsWithPackageUsings)
            .Where(problem => !ReleasedManual.Breaks.Any(name => problem.Contains($"'{name}'", StringComparison.Ordinal)));

        Assert.Equal("", string.Join('\n', unannounced));
        Assert.True(pages.Sum(page => page.Document.Descendants<CodeBlock>().Count(Examples.IsCSharp)) > 50);
    }

    /// <summary>In 0.6.0, each of these lines alone brought these types into scope.</summary>
    [Theory]
    [InlineData("Gossip", "GossipOptions GossipNode IGossip IWorkload Keyring NodeTimings Taint TaintEffect SchedulingOptions")]
    [InlineData("Gossip.Core.Primitives", "Devices Resources ExtendedResource MilliCpu Bytes Labels")]
    [InlineData("Gossip.Core.Scheduling", "NodeFacts")]
    [InlineData("Gossip.Core.Scheduling.Filters", "IFilter FilterVerdict")]
    [InlineData("Gossip.Core.Scheduling.Scores", "IScore")]
    [InlineData("Gossip.Core.Templates", "PodTemplate Taint TaintEffect")]
    [InlineData("Gossip.Kubernetes", "ApiServices")]
    [InlineData("Gossip.Networking", "MachineNetwork LoopbackNetwork")]
    [InlineData("Gossip.Runtimes.Docker", "DockerRuntime")]
    [InlineData("Gossip.Runtimes.Processes", "ProcessRuntime ProcessIsolation")]
    [InlineData("Gossip.Testing", "TestCluster TestClusterOptions TestHost TestHostState")]
    public void Each_of_its_namespaces_is_enough_for_its_types(string name, string types)
    {
        var uses = string.Concat(types.Split(' ').Select(type => $"_ = typeof({type});"));
        var program = Page.Parse("program.md", $"```csharp\nusing {name};\n{uses}\n```");

        Assert.Contains(ReleasedManual.Pages.Values, page => page.Contains($"using {name};", StringComparison.Ordinal));
        Assert.Empty(Examples.ProblemsWithPackageUsings(program));
    }

    [Fact]
    public void The_changelog_names_each_break()
    {
        var nextRelease = File.ReadAllText(Path.Combine(Page.Root, "CHANGELOG.md")).Split("\n## ")[1];

        Assert.All(ReleasedManual.Breaks, name => Assert.Contains($"`{name}`", nextRelease));
    }
}
