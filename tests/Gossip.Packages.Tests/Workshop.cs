using System.Globalization;
using System.Security.Cryptography;

namespace Gossip.Packages.Tests;

/// <summary>
/// A folder outside the repository with the packages of this build as a feed, and room for apps that use them. Everything in it goes at
/// the end.
/// </summary>
public sealed class Workshop : IAsyncLifetime
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-packages-");

    /// <summary>The directory of a release that scripts/release has already built from these sources, or null.</summary>
    static readonly string? Built = Environment.GetEnvironmentVariable("GOSSIP_RELEASE") is { Length: > 0 } path
        ? Path.GetFullPath(path, Repository.Root)
        : null;

    /// <summary>For a build of its own, one never used before, so that no package of an older build can be taken for one of this.</summary>
    public string Version { get; } = Built is not null
        ? Repository.Version
        : string.Create(CultureInfo.InvariantCulture, $"0.0.0-test.{DateTime.UtcNow:yyyyMMddHHmmss}");

    public string Root => folder.FullName;

    /// <summary>What scripts/release built.</summary>
    public string Release => Built ?? Path.Combine(Root, "release");

    public string Feed => Path.Combine(Release, "nuget");

    /// <summary>What the builds of scripts/release printed.</summary>
    public string Packing { get; private set; } = "";

    /// <summary>A key of a cluster, as text.</summary>
    public string Key { get; } = Convert.ToBase64String(RandomNumberGenerator.GetBytes(32));

    public async ValueTask InitializeAsync()
    {
        var script = Path.Combine(Repository.Root, "scripts", "release");
        if (Built is null) await Command.RunAsync(Root, [$"GOSSIP_PACKAGE_VERSION={Version}"], script, Release);
        Packing = await File.ReadAllTextAsync(Path.Combine(Release, "build.log"));
        // An older build of the same version in the machine's cache would win over the feed.
        var isStale = Directory.Exists(MachinePackages)
            && Directory.EnumerateDirectories(MachinePackages, "gossip*").Any(package => Directory.Exists(Path.Combine(package, Version)));
        var fallback = isStale ? "" : $"""<add key="machine" value="{MachinePackages}" />""";
        // Besides the feed the machine's own sources hold, since nothing is cleared.
        await File.WriteAllTextAsync(Path.Combine(Root, "nuget.config"), $"""
            <configuration>
              <packageSources><add key="gossip" value="{Feed}" /></packageSources>
              <fallbackPackageFolders>{fallback}</fallbackPackageFolders>
            </configuration>
            """);
    }

    public ValueTask DisposeAsync()
    {
        folder.Delete(recursive: true);
        return ValueTask.CompletedTask;
    }

    /// <summary>Makes a new app from one of the SDK's templates, gives it the package, and makes the given text its Program.cs.</summary>
    /// <returns>The app's folder.</returns>
    public async Task<string> NewAppAsync(string template, string name, string program, params string[] properties)
    {
        var app = Path.Combine(Root, name);
        await DotnetAsync(Root, "new", template, "-n", name, "-o", app, "--no-restore");
        if (File.Exists(Path.Combine(app, "Worker.cs"))) File.Delete(Path.Combine(app, "Worker.cs")); // the template's own work
        await File.WriteAllTextAsync(Path.Combine(app, "Program.cs"), program);
        var project = Path.Combine(app, $"{name}.csproj");
        var text = await File.ReadAllTextAsync(project);
        var added = $"""
              <PropertyGroup>{string.Concat(properties)}</PropertyGroup>
              <ItemGroup><PackageReference Include="Gossip" Version="{Version}" /></ItemGroup>
            </Project>
            """;
        await File.WriteAllTextAsync(project, text.Replace("</Project>", added, StringComparison.Ordinal));
        return app;
    }

    /// <summary>Publishes an app with the .NET runtime for another system.</summary>
    /// <returns>The directory of the result.</returns>
    public async Task<string> PublishAsync(string app, string runtime)
    {
        await DotnetAsync(app, "publish", "-v", "quiet", "-r", runtime, "--self-contained", "-o", "out", Repository.NoAnalyzers);
        return Path.Combine(app, "out");
    }

    /// <summary>Runs the SDK with packages of its own, besides those that the machine has.</summary>
    public Task<string> DotnetAsync(string where, params IEnumerable<string> arguments) =>
        Command.RunAsync(where, [$"NUGET_PACKAGES={Path.Combine(Root, "packages")}"], "dotnet", arguments);

    static string MachinePackages =>
        Environment.GetEnvironmentVariable("NUGET_PACKAGES") is { Length: > 0 } given
            ? given
            : Path.Combine(Environment.GetFolderPath(Environment.SpecialFolder.UserProfile), ".nuget", "packages");
}

/// <summary>All tests of this project: one after the other, over the same packages.</summary>
[CollectionDefinition(nameof(WorkshopCollection), DisableParallelization = true)]
public sealed class WorkshopCollection : ICollectionFixture<Workshop>;
