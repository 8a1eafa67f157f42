using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Core.Requests;

namespace Gossip.Cli.Tests.Backups;

public sealed class KindPodBackupTests
{
    [Fact]
    public async Task A_backup_has_a_waiting_pod_and_neither_a_cancelled_nor_a_warm_one()
    {
        await using var node = await ServedNode.StartAsync();
        await CreateAsync("waiting", "gossip.dev/id");
        await CreateAsync("cancelled", "gossip.dev/id");
        await CreateAsync("warm", "gossip.dev/pool");
        var pod = (await node.Node.LookAsync()).Pods.Single(one => one.Name == "cancelled");
        await node.Node.AskAsync(new WritePodStatus(new(pod.Id, pod.NextEpoch), [], """{"reason":"Cancelled"}"""u8.ToArray()));

        var backup = await ClusterBackup.OfAsync(node.Client, default);

        var pods = backup.Documents.Where(one => (string?)one["kind"] == "Pod");
        Assert.Equal(["waiting"], pods.Select(one => (string)one["metadata"]!["name"]!));

        Task CreateAsync(string name, string annotation) => node.Client.PostAsync("api/v1/namespaces/default/pods", JsonNode.Parse($$$"""
            {"metadata": {"name": "{{{name}}}", "annotations": {"gossip.dev/keep-for": "1h", "{{{annotation}}}": "a"}},
             "spec": {"restartPolicy": "Never", "nodeSelector": {"no": "where"}, "containers": [{"name": "main", "image": "one"}]}}
            """)!, default);
    }
}
