using System.Xml.Linq;

namespace Gossip.Packages.Tests;

/// <summary>What the package promises a host app. The tests of hosting are compiled into a fresh app that has only the package.</summary>
[Collection(nameof(WorkshopCollection))]
public sealed class HostingTests(Workshop workshop)
{
    /// <summary>An app of this name may see the internals that some of the tests look at.</summary>
    const string Name = "Gossip.Library.Tests";

    static readonly string[] Suites =
    [
        "AloneTests", "FirstRunTests", "SpreadTests", "StopTests", "DeclarationTests", "WorkloadTests", "ConfigurationTests", "GossipTests",
    ];

    static readonly string[] Helpers = ["NodeCluster", "Copies", "LogCapture", "../../AssemblyInfo"];

    [Fact]
    public async Task Hosts_start_spread_stop_and_follow_their_code_with_the_packed_library()
    {
        FullRun.Require(FullRun.Repeat);
        var app = await workshop.NewAppAsync("web", Name, "global using Xunit;");
        var sources = Suites.Concat(Helpers).Select(file => $"tests/{Name}/Node/Hosting/{file}.cs")
            .Concat(["src/Gossip.Cli/Demo/FreePorts.cs", .. Directory.GetFiles(Path.Combine(Repository.Root, "tests", "Shared"))]);
        foreach (var source in sources) File.Copy(Path.Combine(Repository.Root, source), Path.Combine(app, Path.GetFileName(source)));
        await workshop.DotnetAsync(app, "add", "package", "xunit.v3", "--version", VersionOf("xunit.v3"), "--no-restore");
        await workshop.DotnetAsync(app, "build", "--nologo", "-v", "quiet", "-o", "out", Repository.NoAnalyzers);

        await workshop.DotnetAsync(app, $"out/{Name}.dll", "-noColor", "-failSkips", "-xml", "results.xml");

        var ran = XDocument.Load(Path.Combine(app, "results.xml")).Descendants("test").Select(test => test.Attribute("type")!.Value);
        Assert.Equal(Suites.Select(suite => $"Gossip.Node.Tests.Hosting.{suite}").ToHashSet(), ran.ToHashSet());
    }

    static string VersionOf(string package) => XDocument.Load(Path.Combine(Repository.Root, "Directory.Packages.props"))
        .Descendants("PackageVersion").Single(one => one.Attribute("Include")!.Value == package).Attribute("Version")!.Value;
}
