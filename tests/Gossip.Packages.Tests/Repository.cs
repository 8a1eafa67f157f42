using System.Xml.Linq;

namespace Gossip.Packages.Tests;

/// <summary>The folder that holds Gossip.sln.</summary>
static class Repository
{
    /// <summary>Two thirds of the time of a build, and they looked at the same sources when this test was built.</summary>
    public const string NoAnalyzers = "-p:RunAnalyzers=false";

    public static string Root { get; } = Find();

    public static string Version => XDocument.Load(Path.Combine(Root, "Directory.Build.props")).Descendants("Version").Single().Value;

    static string Find()
    {
        for (var at = new DirectoryInfo(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "Gossip.sln"))) return at.FullName;
        }
        throw new InvalidOperationException($"no Gossip.sln above {AppContext.BaseDirectory}");
    }
}
