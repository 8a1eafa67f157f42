using System.Globalization;
using System.IO.Compression;
using System.Reflection.Metadata;
using System.Reflection.PortableExecutable;

namespace Gossip.Packages.Tests;

/// <summary>The ReadyToRun images in the packages. <see cref="Arm64Tests"/> and <see cref="NativeTests"/> use them too.</summary>
[Collection(nameof(WorkshopCollection))]
public sealed class PrecompiledTests(Workshop workshop)
{
    /// <summary>An image for Linux has this in its machine field, so that other systems reject it.</summary>
    const int LinuxMask = 0x7B79;

    const string Singleton = """
        using Gossip;

        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(gossip =>
        {
            gossip.DataFolder = "data";
            gossip.Port = 0;
            gossip.AddSingleton("count", (context, stop) =>
            {
                Console.WriteLine($"compiled {System.Runtime.JitInfo.GetCompiledMethodCount()}");
                return Task.Delay(Timeout.Infinite, stop);
            });
        });
        builder.Build().Run();
        """;

    static readonly TimeSpan FirstRun = TimeSpan.FromSeconds(60), Grace = TimeSpan.FromSeconds(30);

    [Theory, InlineData("Gossip", "Gossip.Node"), InlineData("Gossip.Core", "Gossip.Core")]
    public void A_package_has_an_image_of_its_IL_for_each_architecture(string package, string assembly)
    {
        using var zip = ZipFile.OpenRead(Path.Combine(workshop.Feed, $"{package}.{workshop.Version}.nupkg"));
        using var il = Open(zip, $"lib/net11.0/{assembly}.dll");
        Assert.Equal(CorFlags.ILOnly, il.PEHeaders.CorHeader!.Flags);

        foreach (var (runtime, machine) in new[] { ("linux-x64", Machine.Amd64), ("linux-arm64", Machine.Arm64) })
        {
            using var image = Open(zip, $"runtimes/{runtime}/lib/net11.0/{assembly}.dll");
            Assert.NotEqual(0, image.PEHeaders.CorHeader!.ManagedNativeHeaderDirectory.Size);
            Assert.Equal((int)machine ^ LinuxMask, (int)image.PEHeaders.CoffHeader.Machine);
            Assert.Equal(IdOf(il), IdOf(image));
        }
    }

    /// <summary>The IL needs 9,000 methods, and an image without the framework's generics 4,400.</summary>
    [Fact]
    public async Task An_ordinary_build_compiles_few_methods_until_its_singleton_runs()
    {
        var app = await workshop.NewAppAsync("worker", "StartApp", Singleton);
        await workshop.DotnetAsync(app, "build", "--nologo", "-v", "quiet", "-o", "out", Repository.NoAnalyzers);

        // Without tiers, no method is compiled twice, so the count does not depend on the machine's speed.
        await using var host = new HostProcess(app, ["DOTNET_TieredCompilation=0"], "dotnet", "out/StartApp.dll");
        var line = await host.LineAsync(FirstRun, "compiled ");
        await host.EndsAsync(Grace);

        Assert.InRange(int.Parse(line["compiled ".Length..], CultureInfo.InvariantCulture), 1, 2_500);
    }

    [Theory]
    [InlineData("FirstPatchApp", "<RuntimeFrameworkVersion>11.0.0</RuntimeFrameworkVersion>")]
    [InlineData("TrimmedApp", "<PublishTrimmed>true</PublishTrimmed>")]
    [InlineData("ReadyToRunApp", "<PublishReadyToRun>true</PublishReadyToRun>")]
    [Costly("The apps that load the precompiled packages")]
    public async Task Every_feature_runs_however_the_app_is_published(string name, string property)
    {
        var app = await workshop.NewAppAsync("worker", name, Readme.ConsoleProgram, property);
        await Tour.AddToAsync(app);
        var published = await workshop.PublishAsync(app, ReleaseTests.Runtime);

        await using var host = new HostProcess(app, [$"GOSSIP_KEY={workshop.Key}"], Path.Combine(published, name));
        await host.PrintsAsync(FirstRun, ["mailer 0 of 3", .. Tour.Lines]);
        await host.EndsAsync(Grace);
    }

    [Fact]
    public async Task Without_the_precompiler_a_pack_has_only_IL_and_a_release_fails()
    {
        var directory = Directory.CreateDirectory(Path.Combine(workshop.Root, "no-precompiler")).FullName;
        await File.WriteAllTextAsync(Path.Combine(directory, "Library.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <TreatWarningsAsErrors>true</TreatWarningsAsErrors>
                <EmbeddedRuntimeVersion>{Repository.Property("EmbeddedRuntimeVersion")}</EmbeddedRuntimeVersion>
              </PropertyGroup>
              <Import Project="{Repository.Root}/packaging/precompile/Precompile.targets" />
            </Project>
            """);
        // An empty source, and an empty cache.
        string[] environment = [$"NUGET_PACKAGES={Path.Combine(directory, ".packages")}"];
        var pack = $"dotnet pack --source '{directory}' -o '{directory}/out' -v quiet {Repository.NoAnalyzers}";

        var packed = await Command.RunAsync(directory, environment, "sh", "-c", pack);
        var failed = await Command.RunAsync(directory, environment, "sh", "-c", $"! {pack} --no-build -p:Precompile=required");

        Assert.Contains("packed as IL only", packed, StringComparison.Ordinal);
        Assert.Contains("Cannot restore the precompiler", failed, StringComparison.Ordinal);
        using var zip = ZipFile.OpenRead(Path.Combine(directory, "out", "Library.1.0.0.nupkg"));
        Assert.Equal("lib/net11.0/Library.dll", Assert.Single(zip.Entries, entry => entry.Name == "Library.dll").FullName);
    }

    static PEReader Open(ZipArchive zip, string path)
    {
        using var content = Assert.Single(zip.Entries, entry => entry.FullName == path).Open();
        var bytes = new MemoryStream();
        content.CopyTo(bytes);
        bytes.Position = 0;
        return new PEReader(bytes);
    }

    static Guid IdOf(PEReader assembly)
    {
        var metadata = assembly.GetMetadataReader();
        return metadata.GetGuid(metadata.GetModuleDefinition().Mvid);
    }
}
