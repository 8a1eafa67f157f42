using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using System.Xml.Linq;

namespace Gossip.Packages.Tests;

[Collection(nameof(WorkshopCollection))]
public sealed class ContentsTests(Workshop workshop)
{
    const string Notices = "THIRD-PARTY-NOTICES.txt";

    [Fact]
    public void Packing_warns_of_nothing() => Assert.DoesNotContain("warning", workshop.Packing, StringComparison.OrdinalIgnoreCase);

    [Fact]
    public void Every_package_of_ours_that_one_depends_on_is_packed()
    {
        var packed = Packages().Select(each => each.Id).ToHashSet(StringComparer.Ordinal);

        Assert.Superset(new HashSet<string>(["Gossip", "Gossip.Core", "Gossip.Kubernetes", "Gossip.Cli"], StringComparer.Ordinal), packed);
        Assert.Contains("Gossip.AspNetCore", packed);
        Assert.Contains("Gossip.Ingress", packed);
        Assert.Contains("Gossip.Manifests", packed);
        Assert.Contains("Gossip.Registry", packed);
        Assert.Contains("Gossip.Dashboard", packed);
        Assert.Contains("Gossip.Runtimes.Oci", packed);
        Assert.Contains("Gossip.DistributedLock", packed);
        Assert.Contains("Gossip.EntityFrameworkCore", packed);
        Assert.Contains("Gossip.ServiceDiscovery", packed);
        Assert.Contains("Gossip.SignalR", packed);
        Assert.Contains("Gossip.Testing", packed);
        Assert.Contains("Gossip.Transports.Lidgren", packed);
        Assert.All(Packages(), package => Assert.All(Dependencies(package).Where(IsOurs), each => Assert.Contains(each, packed)));
    }

    [Fact]
    public void Our_packages_depend_on_each_other_by_exact_version()
    {
        var versions = Packages().SelectMany(package => package.Nuspec.Descendants())
            .Where(each => each.Name.LocalName == "dependency" && IsOurs((string)each.Attribute("id")!))
            .Select(each => (string?)each.Attribute("version"));

        Assert.Equal($"[{workshop.Version}]", Assert.Single(versions.Distinct()));
    }

    [Fact]
    public void The_tool_has_a_notice_for_every_package_that_it_contains()
    {
        var tool = Packages().Single(package => package.Id == "Gossip.Cli").Files;
        var libraries = JsonNode.Parse(tool.Single(file => file.Key.EndsWith("/gossip.deps.json", StringComparison.Ordinal)).Value)!;
        var contained = libraries["libraries"]!.AsObject().Where(library => (string?)library.Value!["type"] == "package")
            .Select(library => library.Key.Split('/')[0]).ToHashSet();

        Assert.Contains("YamlDotNet", contained);
        Assert.Superset(contained, Encoding.UTF8.GetString(tool[Notices]).Split('\n').ToHashSet());
        Assert.Contains($"third-party/lidgren/{Notices}", tool.Keys);
    }

    [Fact]
    public void The_tool_has_SQLite_only_for_x64_and_arm64()
    {
        var builds = Packages().Single(package => package.Id == "Gossip.Cli").Files.Keys
            .Where(file => file.Contains("e_sqlite3", StringComparison.Ordinal)).Select(file => file.Split('/')[^3]);

        Assert.Equal(
            ["linux-arm64", "linux-musl-arm64", "linux-musl-x64", "linux-x64", "osx-arm64", "osx-x64", "win-arm64", "win-x64"], builds);
    }

    [Fact]
    public void A_package_has_a_readme_a_licence_documentation_and_symbols()
    {
        foreach (var package in Packages())
        {
            var files = package.Files.Keys;
            Assert.Contains("README.md", files);
            Assert.Contains("LICENSE", files);
            var (bundled, notices) = package.Id switch
            {
                "Gossip.Cli" => (" AND MIT AND BSD-3-Clause AND OFL-1.1", "third-party/inter/LICENSE.txt"),
                "Gossip.Dashboard" => (" AND MIT AND OFL-1.1", "third-party/inter/LICENSE.txt"),
                "Gossip.Transports.Lidgren" => (" AND MIT", Notices),
                "Gossip.Kubernetes" => ("", Notices),
                _ => ("", "LICENSE"),
            };
            Assert.Contains(notices, files);
            Assert.Equal($"Apache-2.0{bundled}", package.Metadata("license"));
            Assert.Equal("README.md", package.Metadata("readme"));
            Assert.NotEqual("Package Description", package.Metadata("description"));
            Assert.Equal(workshop.Version, package.Metadata("version"));

            var symbols = Open(Path.ChangeExtension(package.Path, ".snupkg")).Files.Keys;
            foreach (var library in files.Where(file => IsLibrary(file) && IsOurs(Path.GetFileName(file))))
            {
                Assert.Contains(Path.ChangeExtension(library, ".xml"), files);
                Assert.Contains(Path.ChangeExtension(library, ".pdb"), symbols);
            }
        }
    }

    [Fact]
    public void A_package_has_its_own_readme_without_relative_links() => Assert.All(Packages(), package =>
    {
        var readme = Encoding.UTF8.GetString(package.Files["README.md"]);
        Assert.StartsWith($"# {package.Id}\n", readme, StringComparison.Ordinal);
        Assert.DoesNotMatch(@"\]\((?!https://)", readme);
    });

    [Fact]
    public void A_library_brings_what_it_names_in_its_project_and_no_more()
    {
        foreach (var package in Packages().Where(each => each.Metadata("packageTypes") is null))
        {
            var project = XDocument.Load(Path.Combine(Repository.Root, "src", AssemblyOf(package), $"{AssemblyOf(package)}.csproj"));
            var named = project.Descendants().Where(each => each.Name.LocalName is "PackageReference" or "ProjectReference")
                .Where(each => (string?)each.Attribute("PrivateAssets") != "all")
                .Select(each => PackageOf((string)each.Attribute("Include")!));
            Assert.Equal(named.Order(StringComparer.Ordinal), Dependencies(package).Order(StringComparer.Ordinal));
        }
    }

    [Fact]
    public void The_libraries_are_marked_as_AOT_compatible()
    {
        var unmarked =
            from package in Packages()
            where package.Metadata("packageTypes") is null
            let library = package.Files[$"lib/net11.0/{AssemblyOf(package)}.dll"]
            where !Holds(library, "IsAotCompatible\u0004True") || !Holds(library, "IsTrimmable\u0004True")
            select package.Id;

        Assert.Equal(["Gossip.EntityFrameworkCore", "Gossip.SignalR", "Gossip.Testing"], unmarked.Order(StringComparer.Ordinal));
    }

    [Fact]
    public void No_package_knows_where_it_was_built()
    {
        foreach (var package in Packages().SelectMany(each => new[] { each, Open(Path.ChangeExtension(each.Path, ".snupkg")) }))
        {
            foreach (var (name, bytes) in package.Files.Where(each => IsOurs(Path.GetFileName(each.Key))))
            {
                Assert.False(Holds(bytes, Repository.Root), $"{package.Id}: {name} holds the path of the folder that it was built in");
            }
        }
    }

    static bool Holds(byte[] bytes, string text) =>
        bytes.AsSpan().IndexOf(Encoding.UTF8.GetBytes(text)) >= 0 || bytes.AsSpan().IndexOf(Encoding.Unicode.GetBytes(text)) >= 0;

    static bool IsLibrary(string file) =>
        file.StartsWith("lib/", StringComparison.Ordinal) && file.EndsWith(".dll", StringComparison.Ordinal);

    static bool IsOurs(string name) =>
        name.Equals("Gossip", StringComparison.OrdinalIgnoreCase) || name.StartsWith("Gossip.", StringComparison.OrdinalIgnoreCase);

    // The package Gossip is the project Gossip.Node; all others have one name.
    static string AssemblyOf(Package package) => package.Id == "Gossip" ? "Gossip.Node" : package.Id;

    static string PackageOf(string reference)
    {
        if (!reference.EndsWith(".csproj", StringComparison.Ordinal)) return reference;
        var project = Path.GetFileNameWithoutExtension(reference);
        return project == "Gossip.Node" ? "Gossip" : project;
    }

    static IEnumerable<string> Dependencies(Package package) =>
        package.Nuspec.Descendants().Where(each => each.Name.LocalName == "dependency").Select(each => (string)each.Attribute("id")!);

    IReadOnlyList<Package> Packages() => [.. Directory.GetFiles(workshop.Feed, "*.nupkg").Order(StringComparer.Ordinal).Select(Open)];

    static Package Open(string path)
    {
        using var zip = ZipFile.OpenRead(path);
        var files = new SortedDictionary<string, byte[]>(StringComparer.Ordinal);
        foreach (var entry in zip.Entries)
        {
            using var content = entry.Open();
            using var bytes = new MemoryStream();
            content.CopyTo(bytes);
            files.Add(entry.FullName, bytes.ToArray());
        }
        return new Package(path, files);
    }

    sealed record Package(string Path, IReadOnlyDictionary<string, byte[]> Files)
    {
        public XDocument Nuspec { get; } = XDocument.Load(
            new MemoryStream(Files.Single(each => each.Key.EndsWith(".nuspec", StringComparison.Ordinal)).Value));

        public string Id => Metadata("id")!;

        public string? Metadata(string name) =>
            Nuspec.Root!.Elements().Single().Elements().FirstOrDefault(each => each.Name.LocalName == name)?.Value;
    }
}
