using Gossip.Cli.Demo;

namespace Gossip.EndToEnd;

[SystemTest]
public sealed class OverlappedRestartTests : IDisposable
{
    readonly string directory = Directory.CreateTempSubdirectory("gossip-overlap-").FullName;

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Fact]
    public async Task A_second_process_waits_for_the_first_and_takes_its_name_and_ports()
    {
        var setup = new NodeSetup("old", Path.Combine(directory, "data"), Path.Combine(directory, "key"), FreePorts.Take(), 0, []);
        await GossipProgram.MakeKeyAsync(setup.KeyFile);
        string[] words =
        [
            "run", "--data", setup.Data, "--key-file", setup.KeyFile, "--port", $"{setup.Port}", "--api", $"127.0.0.1:{FreePorts.Take()}",
            "--insecure-api", "--docker", "none", "--oci", "off", "--network", "none", "--process-isolation", "none",
        ];
        await using var old = NodeProcess.Launch(setup with { Words = [.. words, "--name", "old"] });
        await old.UntilReadyAsync();

        await using var next = NodeProcess.Launch(setup with { Words = words });
        await LocalCluster.UntilAsync("it waits", () => Task.FromResult(next.Said().Contains("waiting up to", StringComparison.Ordinal)));
        await old.StopAsync();
        await next.UntilReadyAsync();

        Assert.Equal("old", (string?)Assert.Single((await next.GetAsync("gossip/v1/members"))["members"]!.AsArray())!["name"]);
    }
}
