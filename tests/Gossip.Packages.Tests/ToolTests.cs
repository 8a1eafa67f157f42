namespace Gossip.Packages.Tests;

[Collection(nameof(WorkshopCollection))]
public sealed class ToolTests(Workshop workshop)
{
    [Fact]
    public async Task The_tool_installs_and_runs_on_the_installed_runtime()
    {
        var gossip = await InstallAsync("tools");

        Assert.Contains("keygen", await Command.RunAsync(workshop.Root, [], gossip, "--help"), StringComparison.Ordinal);
        var key = await Command.RunAsync(workshop.Root, [], gossip, "keygen");
        Assert.Equal(32, Convert.FromBase64String(key.Trim()).Length);
        Assert.Contains($".NET {Environment.Version} is installed", await ReleaseTests.DoctorAsync(workshop.Root, gossip));
    }

    [Fact]
    public async Task The_tool_runs_the_demo()
    {
        FullRun.Require(FullRun.Repeat);
        await ReleaseTests.RunDemoAsync(workshop.Root, await InstallAsync("demo-tools"));
    }

    async Task<string> InstallAsync(string directory)
    {
        var tools = Path.Combine(workshop.Root, directory);
        await workshop.DotnetAsync(workshop.Root, "tool", "install", "Gossip.Cli", "--tool-path", tools, "--version", workshop.Version,
            "--source", workshop.Feed);
        return Path.Combine(tools, "gossip");
    }
}
