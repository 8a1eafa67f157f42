using System.Diagnostics;
using Gossip.EndToEnd;

namespace Gossip.Node.Tests.Processes;

/// <summary>tests/Gossip.HostApp, compiled against an earlier release.</summary>
static class ReleasedApp
{
    /// <returns>The directory that holds the app.</returns>
    public static async Task<string> BuildAsync(string commit, string directory)
    {
        var release = await Releases.DirectoryAsync(commit);
        await File.WriteAllTextAsync(Path.Combine(directory, "Gossip.HostApp.csproj"), $"""
            <Project Sdk="Microsoft.NET.Sdk">
              <PropertyGroup>
                <TargetFramework>net11.0</TargetFramework>
                <OutputType>Exe</OutputType>
                <ImplicitUsings>enable</ImplicitUsings>
                <RunAnalyzers>false</RunAnalyzers>
              </PropertyGroup>
              <ItemGroup>
                <FrameworkReference Include="Microsoft.AspNetCore.App" />
                <Compile Include="{Releases.Repository}/tests/Gossip.HostApp/*.cs" />
                <Reference Include="{release}/Gossip.Core.dll;{release}/Gossip.Node.dll;{release}/MessagePack*.dll" />
              </ItemGroup>
            </Project>
            """);
        using var build = Process.Start(new ProcessStartInfo("dotnet", ["build", "--output", "out", "--disable-build-servers"])
        {
            WorkingDirectory = directory,
            RedirectStandardOutput = true,
        })!;
        var output = await build.StandardOutput.ReadToEndAsync();
        await build.WaitForExitAsync();
        Assert.True(build.ExitCode == 0, output);
        return Path.Combine(directory, "out");
    }
}
