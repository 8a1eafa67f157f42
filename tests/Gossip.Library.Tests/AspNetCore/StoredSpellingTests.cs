using System.Net;
using Gossip.Cli.Demo;
using Microsoft.AspNetCore.Builder;

namespace Gossip.AspNetCore.Tests;

/// <summary>Release 0.5.0 stored an instance under the spelling that its first request had.</summary>
[SystemTest]
public sealed class StoredSpellingTests
{
    const string UpperCase = "/guid/0A1B2C3D-4E5F-4A6B-8C7D-9E0F1A2B3C4D", LowerCase = "/guid/0a1b2c3d-4e5f-4a6b-8c7d-9e0f1a2b3c4d";

    [Fact]
    public async Task State_under_another_spelling_is_reached_by_that_and_by_the_canonical_one()
    {
        await using var released = new ReleasedWebApp();
        await released.BuildAsync();
        await using var cluster = new WebCluster();
        using var client = WebCluster.ClientOf($"http://127.0.0.1:{FreePorts.Take()}");
        var data = Path.Combine(cluster.Root, "data");
        using (var old = released.Start(
            $"Keyring={cluster.Keyring.Reveal()}", "BindAddress=127.0.0.1", "Port=0", $"HttpPort={client.BaseAddress!.Port}",
            $"DataFolder={data}"))
        {
            await WebCluster.UntilAsync("the released host", () => old.Port.IsCompleted || old.HasExited);
            Assert.False(old.HasExited, old.Log);
            await PutAsync(client, UpperCase, "guid");
            await PutAsync(client, "/int/007", "int");
            old.Send("stop", 0);
            await WebCluster.UntilAsync("the released host to stop", () => old.HasExited);
        }

        var app = cluster.CreateBuilder("old", gossip =>
        {
            gossip.DataFolder = data;
            AccountApp.Declare(gossip);
        }).Build();
        AccountApp.Map(app);
        app.Urls.Add($"{client.BaseAddress}");
        await cluster.StartAsync(app);

        Assert.Equal("guid", await client.GetStringAsync(UpperCase));
        Assert.Equal("guid", await client.GetStringAsync(LowerCase));
        // Here the canonical spelling is first, so the host cannot have learned the other from a request.
        Assert.Equal("int", await client.GetStringAsync("/int/7"));
        Assert.Equal("int", await client.GetStringAsync("/int/007"));

        await PutAsync(client, "/int/7", "changed");
        Assert.Equal("changed", await client.GetStringAsync("/int/007"));
    }

    static async Task PutAsync(HttpClient client, string path, string value)
    {
        using var response = await client.PutAsync($"{path}?value={value}", null);
        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }
}
