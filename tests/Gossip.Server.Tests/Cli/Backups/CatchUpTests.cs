using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Core.Ports;

namespace Gossip.Cli.Tests.Backups;

/// <summary>A backup waits until its node has its peers' writes, and says so if the node cannot get them.</summary>
public sealed class CatchUpTests : IDisposable
{
    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-catch-up-");

    string File => Path.Combine(folder.FullName, "backup.json");

    public void Dispose() => folder.Delete(recursive: true);

    [Fact]
    public async Task A_backup_through_a_node_that_has_just_joined_has_the_objects_of_its_peer()
    {
        await using var first = await ServedNode.StartAsync();
        await first.Client.PostAsync("api/v1/namespaces/default/configmaps", JsonNode.Parse("""{"metadata":{"name":"kept"}}""")!, default);
        await using var second = await ServedNode.StartAsync(configure: options =>
        {
            options.Name = "second";
            options.Seeds.Add($"{first.Node.Address}");
        });
        await ServedNode.UntilAsync(async () => !(bool)(await second.GetAsync("gossip/v1/members/sync"))["cutOff"]!);

        var run = await second.RunAsync("backup", "--to", File, "--plain", "--objects-only", "--json");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Equal(1, (int?)JsonNode.Parse(run.Output)!["objects"]!["ConfigMap"]);
    }

    [Fact]
    public async Task A_backup_through_a_node_that_has_not_joined_says_what_it_lacks()
    {
        using var silent = new UdpClient(new IPEndPoint(IPAddress.Loopback, 0));
        await using var node = await ServedNode.StartAsync(configure: options => options.Seeds.Add($"{silent.Client.LocalEndPoint}"));

        var run = await node.RunAsync("backup", "--to", File, "--plain", "--objects-only", "--json");

        Assert.True(run.ExitCode == 0, run.Error);
        Assert.Contains("does not reach", $"{JsonNode.Parse(run.Output)!["leftOut"]}", StringComparison.Ordinal);
        Assert.Contains("the backup lacks any changes", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_that_is_cut_off_while_it_catches_up_is_awaited()
    {
        var states = new Queue<HealthProblems>([new([]) { IsCatchingUp = true, IsCutOff = true }, new([])]);

        Assert.Empty(await CatchUpWait.RunAsync(() => Task.FromResult(states.Dequeue()), () => { }, TimeProvider.System, default));
        Assert.Empty(states);
    }
}
