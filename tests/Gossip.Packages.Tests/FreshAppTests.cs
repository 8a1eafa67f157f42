namespace Gossip.Packages.Tests;

/// <summary>What a new user does: a new app, the package, and the README's lines.</summary>
[Collection(nameof(WorkshopCollection))]
public sealed class FreshAppTests(Workshop workshop)
{
    // What comes with the package besides the framework's extensions: no runtime but the host's own, no Docker, no Kubernetes. Cronos reads
    // schedules, which any node may have to keep; it is 60 kB and needs nothing else.
    static readonly HashSet<string> MayCome = new(StringComparer.Ordinal)
    {
        "Gossip.Core", "Gossip.Node", "MessagePack", "MessagePack.Annotations", "Microsoft.NET.StringTools", "Cronos",
        "System.Diagnostics.EventLog", "System.Diagnostics.EventLog.Messages",
        "e_sqlite3", // native, and loaded only for a large queue backlog
    };

    static readonly TimeSpan FirstRun = TimeSpan.FromSeconds(60); // three copies start within seconds; a busy machine takes longer
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(30); // the host's own default, after which it gives up

    [Theory]
    [InlineData("worker", "ConsoleApp")]
    [InlineData("web", "WebApp")]
    public async Task The_lines_of_the_readme_run_as_they_stand_on_one_host_alone(string template, string name)
    {
        var app = await workshop.NewAppAsync(template, name, template == "web" ? Readme.WebProgram : Readme.ConsoleProgram);
        await workshop.DotnetAsync(app, "build", "--nologo", "-v", "quiet", "-c", "Release", "-o", "out", "-warnaserror");

        string[] environment = [$"GOSSIP_KEY={workshop.Key}", "ASPNETCORE_URLS=http://127.0.0.1:0"];
        await using var host = new HostProcess(app, environment, "dotnet", $"out/{name}.dll");
        await host.PrintsAsync(FirstRun, "mailer 0 of 3", "mailer 1 of 3", "mailer 2 of 3");
        await host.EndsAsync(Grace);

        Assert.Empty(Unexpected(Path.Combine(app, "out"), name));
        // The global using does not depend on the SDK's implicit ones, and can be turned off.
        var (setting, isAdded) = template == "web" ? ("ImplicitUsings=disable", true) : ("GossipGlobalUsings=false", false);
        var usings = await workshop.DotnetAsync(app, "msbuild", "-t:GenerateGlobalUsings", "-getItem:Using", $"-p:{setting}");
        Assert.Equal(isAdded, usings.Contains("\"Identity\": \"Gossip\"", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_Lidgren_package_restores_without_a_warning_and_takes_one_line()
    {
        var app = await workshop.NewAppAsync("worker", "LidgrenApp", """
            using Gossip;

            var builder = Host.CreateApplicationBuilder(args);
            builder.Services.AddGossip(gossip => gossip.UseLidgren().AddWorkload("hello", 1, async stop =>
            {
                Console.WriteLine("hello runs");
                await Task.Delay(Timeout.Infinite, stop);
            }).Keyring = Keyring.Generate());
            builder.Build().Run();
            """);
        await workshop.DotnetAsync(app, "add", "package", "Gossip.Transports.Lidgren", "--version", workshop.Version, "--no-restore");
        await workshop.DotnetAsync(app, "build", "--nologo", "-v", "quiet", "-c", "Release", "-o", "out", "-warnaserror");

        await using var host = new HostProcess(app, [], "dotnet", "out/LidgrenApp.dll");
        await host.PrintsAsync(FirstRun, "hello runs");
        await host.EndsAsync(Grace);
    }

    [Fact]
    public async Task A_program_with_only_the_using_lines_of_0_6_compiles()
    {
        var app = await workshop.NewAppAsync("worker", "OldUsingsApp", """
            using Gossip.Core.Primitives;
            using Gossip.Core.Scheduling;
            using Gossip.Core.Scheduling.Filters;
            using Gossip.Core.Scheduling.Scores;
            using Gossip.Core.Templates;

            Host.CreateApplicationBuilder(args).Services.AddGossip(options =>
            {
                options.Resources = options.Resources with { Devices = Devices.WholeOnes("gpu", "T4", 2) };
                options.Scheduling.Filter(new Rule()).Score(new Rule(), weight: 3);
            });

            sealed class Rule : IFilter, IScore
            {
                public string Name => "rule";
                public FilterVerdict Check(PodTemplate pod, in NodeFacts node) => FilterVerdict.Yes;
                public int Score(PodTemplate pod, in NodeFacts node) => pod.Labels.With(pod.Annotations).Count;
            }
            """);

        await workshop.DotnetAsync(app, "build", "--nologo", "-v", "quiet", "-warnaserror");
    }

    [Fact]
    public async Task An_app_keeps_its_own_SQLite_and_its_own_names()
    {
        var app = await workshop.NewAppAsync("console", "SqliteApp", """
            SQLitePCL.Batteries_V2.Init();
            Console.WriteLine(SQLitePCL.raw.sqlite3_libversion().utf8_to_string());
            """, "<GossipGlobalUsings>false</GossipGlobalUsings>");
        // An app that turns off the global using keeps its own names unambiguous.
        await File.WriteAllTextAsync(Path.Combine(app, "Own.cs"),
            "using Own; class UsesOwn : IWorkload; namespace Own { interface IWorkload; }");
        await workshop.DotnetAsync(app, "add", "package", "SQLitePCLRaw.bundle_e_sqlite3", "--version", "3.0.3", "--no-restore");
        await workshop.DotnetAsync(app, "publish", "--nologo", "-v", "quiet", "-o", "out", Repository.NoAnalyzers);

        Assert.Equal("3.50.4", (await workshop.DotnetAsync(app, "out/SqliteApp.dll")).Trim());
    }

    [Fact]
    public async Task A_portable_publish_has_common_builds_of_SQLite_and_precompiled_code_for_this_machine_only()
    {
        var app = await workshop.NewAppAsync("web", "PortableApp", Readme.WebProgram);
        await workshop.DotnetAsync(app, "publish", "--nologo", "-v", "quiet", "-o", "out", Repository.NoAnalyzers);

        var files = new DirectoryInfo(Path.Combine(app, "out")).GetFiles("*", SearchOption.AllDirectories);
        var sqlite = files.Where(file => file.Name.Contains("e_sqlite3", StringComparison.Ordinal));
        var precompiled = files.Where(file => file is { Name: "Gossip.Core.dll" or "Gossip.Node.dll", Directory.Name: "net11.0" });
        Assert.Equal(
            ["linux-arm64", "linux-musl-arm64", "linux-musl-x64", "linux-x64", "osx-arm64", "osx-x64", "win-arm64", "win-x64"],
            sqlite.Select(file => file.Directory!.Parent!.Name).Order(StringComparer.Ordinal));
        Assert.Equal([ReleaseTests.Runtime, ReleaseTests.Runtime], precompiled.Select(file => file.Directory!.Parent!.Parent!.Name));
        Assert.InRange(files.Sum(file => file.Length), 1, 52_000_000);
    }

    static IEnumerable<string> Unexpected(string folder, string app) =>
        from file in Directory.EnumerateFiles(folder, "*.dll", SearchOption.AllDirectories)
        let name = Path.GetFileNameWithoutExtension(file)
        where name != app && !MayCome.Contains(name)
        where !name.StartsWith("Microsoft.Extensions.", StringComparison.Ordinal)
        select Path.GetRelativePath(folder, file);
}
