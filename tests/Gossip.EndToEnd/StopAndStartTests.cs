using System.Globalization;
using System.Net.Http.Json;
using Gossip.Cli.Demo;

namespace Gossip.EndToEnd;

/// <summary>A node that gets SIGTERM and starts again.</summary>
public sealed class StopAndStartTests
{
    [Fact]
    [SystemTest]
    public async Task A_node_that_serves_Ingresses_exits_with_0_and_keeps_its_resource_versions()
    {
        const string Maps = "api/v1/namespaces/default/configmaps";
        await using var cluster = await LocalCluster.StartAsync(1, _ => ["--ingress", $"127.0.0.1:{FreePorts.Take(1)[0]}"]);
        (await cluster[0].Api.PostAsJsonAsync(Maps, new { metadata = new { name = "kept" } })).EnsureSuccessStatusCode();
        var before = await VersionAsync();

        await cluster[0].StopAsync(); // asserts the exit code
        await cluster.RestartAsync(0);

        Assert.Equal(before, await VersionAsync());
        var changed = new { metadata = new { name = "kept", resourceVersion = $"{before}" }, data = new { a = "b" } };
        (await cluster[0].Api.PutAsJsonAsync($"{Maps}/kept", changed)).EnsureSuccessStatusCode();
        Assert.InRange(await VersionAsync(), before + 1, ulong.MaxValue);

        async Task<ulong> VersionAsync() =>
            ulong.Parse((string)(await cluster[0].GetAsync($"{Maps}/kept"))["metadata"]!["resourceVersion"]!, CultureInfo.InvariantCulture);
    }
}
