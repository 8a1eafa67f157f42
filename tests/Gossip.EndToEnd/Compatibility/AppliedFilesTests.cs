namespace Gossip.EndToEnd.Compatibility;

/// <summary>This build's <c>apply</c> and <c>rollback</c>, on a node of the last release and on what that release applied.</summary>
[SystemTest]
public sealed class AppliedFilesTests
{
    const string Web = "apis/apps/v1/namespaces/default/deployments/web", Apply = "apply -f shop.yaml --name shop";

    static string Manifest(string label, int version) => $$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: { name: web, labels: { {{label}}: a, stays: a }, annotations: { {{label}}: a, stays: a } }
        spec:
          replicas: 0
          selector: { matchLabels: { app: web } }
          template:
            metadata: { labels: { app: web } }
            spec: {containers: [{name: main, image: "web:{{version}}"}]}
        """;

    [Fact]
    public async Task Labels_are_merged_and_the_released_version_is_rolled_back_to()
    {
        var flags = "--port 0 --api 127.0.0.1:0 --insecure-api --docker none --network none --process-isolation none --oci off";
        await using var session = await NodeSession.StartAsync(await Releases.DirectoryAsync(Releases.Latest), flags.Split(' '));
        await session.Node.UntilReadyAsync();
        await File.WriteAllTextAsync(session.PathOf("shop.yaml"), Manifest("first", 1));
        await session.RunAsync(Apply);
        await session.RequestAsync(
            "PATCH", Web, """{"metadata":{"labels":{"added":"a"},"annotations":{"added":"a"}}}""", "application/merge-patch+json");
        Assert.Contains("web unchanged", await session.RunAsync(Apply, GossipProgram.Directory));

        await File.WriteAllTextAsync(session.PathOf("shop.yaml"), Manifest("second", 2));
        Assert.Contains("replace Deployment", await session.RunAsync("plan -f shop.yaml --name shop", GossipProgram.Directory));
        await session.RunAsync($"{Apply} --wait", GossipProgram.Directory);
        await AssertAsync("second", 2);
        Assert.Contains("web unchanged", await session.RunAsync(Apply));

        await session.RunAsync("rollback shop --wait", GossipProgram.Directory);
        await AssertAsync("first", 1);
        Assert.All(session.Facts.Where(fact => fact.Contains(" exits with ")), fact => Assert.EndsWith(" 0", fact));

        async Task AssertAsync(string label, int version)
        {
            var web = await session.Node.GetAsync(Web);
            Assert.Contains($"web:{version}", web["spec"]!.ToJsonString());
            foreach (var part in (string[])["labels", "annotations"])
                Assert.Equal(["added", label, "stays"],
                    web["metadata"]![part]!.AsObject().Select(pair => pair.Key).Where(key => !key.Contains('/')).Order());
        }
    }
}
