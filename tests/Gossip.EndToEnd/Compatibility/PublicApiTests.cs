using System.Collections;
using System.Diagnostics;
using System.Reflection;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>The packages keep the public types and members of the last release.</summary>
[SystemTest]
public sealed class PublicApiTests
{
    const string ApiCompat = "Microsoft.DotNet.ApiCompat.Tool@10.0.401";

    static readonly string[] Libraries =
    [
        "Gossip.Core", "Gossip.Node", "Gossip.Kubernetes", "Gossip.Networking", "Gossip.Runtimes", "Gossip.Runtimes.Docker",
        "Gossip.Runtimes.Processes", "Gossip.Dashboard", "Gossip.Images", "Gossip.Ingress", "Gossip.Manifests", "Gossip.Registry",
        "Gossip.Runtimes.Oci", "Gossip.Transports.Lidgren",
    ];

    /// <summary>The build fails unless these files match the code. They also hold constants, default arguments and nullability.</summary>
    [Theory, InlineData(Releases.First), InlineData(Releases.Latest)]
    [InlineData("cf45a33"), InlineData(Releases.Third), InlineData(Releases.Fourth)] // 0.2.0 to 0.4.0, which need no build for this
    public async Task Every_released_declaration_is_still_declared(string commit)
    {
        var released = await DeclarationsAsync(commit);
        var current = await DeclarationsAsync();

        ReleasedFacts.AssertKept(released, current);
        if (commit != Releases.First) return;
        Assert.Contains(ReleasedFacts.Lost(current, released), added => added.Contains("GossipOptions.RunProcesses"));
    }

    /// <summary>Finds what the declarations do not show: a new abstract member, a sealed type, a lost base type.</summary>
    [Theory, InlineData(Releases.First), InlineData(Releases.Latest)]
    public async Task Code_compiled_against_the_release_still_binds(string commit)
    {
        var released = await Releases.DirectoryAsync(commit);

        var forward = await CompareAsync(released, AppContext.BaseDirectory);
        Assert.True(forward.ExitCode == 0, forward.Output + forward.Error);

        if (commit != Releases.First) return;
        var backward = await CompareAsync(AppContext.BaseDirectory, released);
        Assert.NotEqual(0, backward.ExitCode);
        Assert.Contains("GossipOptions.RunProcesses", backward.Output + backward.Error);
    }

    [Theory, InlineData(Releases.First), InlineData(Releases.Latest)]
    public async Task Options_keep_their_defaults(string commit)
    {
        var released = Defaults(await Releases.DirectoryAsync(commit));

        ReleasedFacts.AssertKept(released, Defaults(AppContext.BaseDirectory));
        Assert.Contains("GossipOptions.Cluster = gossip", released);
    }

    static async Task<string[]> DeclarationsAsync(params string[] commit)
    {
        const string Removed = "*REMOVED*";
        var found = await RunAsync("git", ["grep", "-h", "", .. commit, "--", "src/*/PublicAPI.*.txt"]);
        Assert.True(found.ExitCode == 0, found.Error);
        var lines = found.Output.Split('\n').ToLookup(line => line.StartsWith(Removed, StringComparison.Ordinal));
        return [.. lines[false].Except(lines[true].Select(line => line[Removed.Length..]))];
    }

    static IEnumerable<string> LibrariesIn(string directory) =>
        Libraries.Where(name => directory == AppContext.BaseDirectory || File.Exists(Path.Combine(directory, $"{name}.dll")));

    static Task<GossipOutcome> CompareAsync(string contract, string implementation)
    {
        var common = LibrariesIn(contract).Intersect(LibrariesIn(implementation));
        string Assemblies(string directory) => string.Join(',', common.Select(name => Path.Combine(directory, $"{name}.dll")));
        return RunAsync(
            "dotnet",
            ["tool", "exec", ApiCompat, "--yes", "--", "--left", Assemblies(contract), "--right", Assemblies(implementation)]);
    }

    static Task<GossipOutcome> RunAsync(string program, string[] arguments) =>
        GossipProgram.RunAsync(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = Releases.Repository,
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        });

    static string[] Defaults(string directory)
    {
        var build = new BuildAssemblies(directory);
        return
        [
            .. from type in LibrariesIn(directory).SelectMany(name => build[name].GetExportedTypes())
               where type.Name.EndsWith("Options", StringComparison.Ordinal) && type.GetConstructor([]) is not null
               let options = Activator.CreateInstance(type)
               from property in type.GetProperties(BindingFlags.Public | BindingFlags.Instance)
               let value = property.GetValue(options)
               // Timings are tuned from release to release, and resources are the machine's.
               where value is null or IConvertible or TimeSpan or ICollection
               select $"{type.Name}.{property.Name} = {(value is ICollection items ? $"{items.Count} items" : value)}",
        ];
    }
}
