using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Backups;

namespace Gossip.Cli.Tests.Backups;

public sealed class EmptyDirectoriesTests
{
    const string Both = "v0 db:1 db\nv1 media:1 media", OnlySaved = "v0 db:1 db";

    /// <param name="present">The record of the cluster's claim. It is empty after an interrupted restore.</param>
    [Theory, InlineData(null, OnlySaved), InlineData("empty - media", OnlySaved), InlineData("f2 media:1 media", Both)]
    public void A_pod_does_not_wait_for_the_first_files_of_a_volume_that_starts_empty(string? present, string seeds)
    {
        var pod = JsonNode.Parse("""{"kind": "Pod", "metadata": {"name": "web", "annotations": {} } }""")!.AsObject();
        pod["metadata"]!["annotations"]!["gossip.dev/fill-from"] = Both;
        JsonObject[] claims = [Claim("db", "f1 db:1 db"), Claim("media", "f2 media:1 media")];
        Dictionary<string, JsonObject> cluster = present is null ? [] : new() { ["default/media"] = Claim("media", present) };

        EmptyDirectories.Prepare([.. claims, pod], ["default/db"], cluster);

        Assert.Equal(seeds, Annotation(pod, "fill-from"));
        Assert.Equal(["f1 db:1 db", "empty - media"], claims.Select(claim => Annotation(claim, "copied")));
    }

    static string Annotation(JsonObject document, string name) => $"{document["metadata"]!["annotations"]![$"gossip.dev/{name}"]}";

    static JsonObject Claim(string name, string copied)
    {
        var claim = JsonNode.Parse($$"""
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim",
             "metadata": {"name": "{{name}}", "annotations": {"gossip.dev/copied": "{{copied}}"} } }
            """)!.AsObject();
        ClaimDocuments.Bind(claim, "n1");
        return claim;
    }
}
