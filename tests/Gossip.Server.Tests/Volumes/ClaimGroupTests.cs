using System.Text.Json.Nodes;
using Gossip.Cli.Tests;
using Gossip.Core.Primitives;
using Gossip.Volumes.Moving;

namespace Gossip.Volumes.Tests;

public sealed class ClaimGroupTests
{
    [Fact]
    public async Task The_claims_of_two_replicas_of_a_set_move_apart()
    {
        await using var node = await ServedNode.StartAsync();
        const string Claim = """ "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": "1Mi"} } } """;
        await node.Client.PostAsync("apis/apps/v1/namespaces/default/statefulsets", JsonNode.Parse($$"""
            {"metadata": {"name": "db"}, "spec": {"replicas": 0, "selector": {"matchLabels": {"app": "db"} },
             "volumeClaimTemplates": [{"metadata": {"name": "data"}, {{Claim}} }],
             "template": {"metadata": {"labels": {"app": "db"} },
              "spec": {"containers": [{"name": "c", "image": "i", "volumeMounts": [{"name": "data", "mountPath": "/data"}]}]} } } }
            """)!, default);
        foreach (var name in (string[])["data-db-0", "data-db-1"])
        {
            var claim = JsonNode.Parse($$"""{"metadata": {"name": "{{name}}"}, {{Claim}} }""")!;
            await node.Client.PostAsync("api/v1/namespaces/default/persistentvolumeclaims", claim, default);
        }

        var group = ClaimGroup.Of(new ObjectName("PersistentVolumeClaim", "default", "data-db-0"), await node.Node.LookAsync());

        Assert.Equal("data-db-0", Assert.Single(group.Claims).Name.Name);
    }
}
