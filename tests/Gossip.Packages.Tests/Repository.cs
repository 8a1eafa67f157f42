using System.Xml.Linq;

namespace Gossip.Packages.Tests;

/// <summary>The folder that holds Gossip.sln.</summary>
static class Repository
{
    /// <summary>They looked at the same sources when this test was built.</summary>
    public const string NoAnalyzers = "-p:RunAnalyzers=false";

    public static string Root { get; } = Find();

    public static string Version => Property("Version");

    public static string Property(string name) =>
        XDocument.Load(Path.Combine(Root, "Directory.Build.props")).Descendants(name).Single().Value;

    static string Find()
    {
        for (var at = new DirectoryInfo(AppContext.BaseDirectory); at is not null; at = at.Parent)
        {
            if (File.Exists(Path.Combine(at.FullName, "Gossip.sln"))) return at.FullName;
        }
        throw new InvalidOperationException($"no Gossip.sln above {AppContext.BaseDirectory}");
    }
}
