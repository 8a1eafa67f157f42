using System.Diagnostics;
using System.Formats.Tar;
using Gossip.EndToEnd;
using Gossip.Node.Tests.Processes;

namespace Gossip.AspNetCore.Tests;

/// <summary><see cref="AccountApp"/>, compiled against release 0.5.0.</summary>
sealed class ReleasedWebApp : IAsyncDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("gossip-released-web-").FullName;

    public async Task BuildAsync()
    {
        // The release's executable has no Gossip.AspNetCore. One build compiles its sources and the app into an assembly of that name.
        var release = await Releases.DirectoryAsync(Releases.TooOld);
        var archive = Path.Combine(directory, "sources.tar");
        await RunAsync("git", "-C", Releases.Repository, "archive", "--output", archive, Releases.TooOld, "src/Gossip.AspNetCore/*.cs");
        await TarFile.ExtractToDirectoryAsync(archive, directory, overwriteFiles: false);

        var sources = $"{Releases.Repository}/tests/Gossip.Library.Tests/AspNetCore";
        await File.WriteAllTextAsync(Path.Combine(directory, "Program.cs"), $"await {typeof(AccountApp).FullName}.RunAsync(args);");
        await File.WriteAllTextAsync(Path.Combine(directory, "Gossip.AspNetCore.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutputType>Exe</OutputType>
                <ImplicitUsings>enable</ImplicitUsings>
                <Nullable>annotations</Nullable>
                <InvariantGlobalization>true</InvariantGlobalization>
                <RunAnalyzers>false</RunAnalyzers>
              </PropertyGroup>
              <ItemGroup>
                <FrameworkReference Include="Microsoft.AspNetCore.App" />
                <Compile Include="{sources}/AccountApp.cs" />
                <Reference Include="{release}/Gossip.Core.dll;{release}/Gossip.Node.dll;{release}/MessagePack*.dll;{release}/Yarp*.dll" />
              </ItemGroup>
            </Project>
            """);
        await RunAsync("dotnet", "build", "--output", "out", "--disable-build-servers");
    }

    public ValueTask DisposeAsync()
    {
        Directory.Delete(directory, recursive: true);
        return ValueTask.CompletedTask;
    }

    public AppProcess Start(params string[] settings) => new("old", settings, (_, _, _) => { }, around: start =>
    {
        start.ArgumentList[0] = Path.Combine(directory, "out", "Gossip.AspNetCore.dll");
        return start;
    });

    async Task RunAsync(string program, params string[] arguments)
    {
        var start = new ProcessStartInfo(program, arguments) { WorkingDirectory = directory, RedirectStandardOutput = true };
        using var process = Process.Start(start)!;
        try
        {
            var output = await process.StandardOutput.ReadToEndAsync();
            await process.WaitForExitAsync();
            Assert.True(process.ExitCode == 0, $"{program} failed: {output}");
        }
        finally
        {
            process.Kill(entireProcessTree: true);
        }
    }
}
