using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Dashboard;

[Collection(nameof(TwoNodes))]
public sealed class KindPodTests(TwoNodes nodes)
{
    [Fact]
    public async Task A_row_shows_a_pods_kind_and_id_also_when_a_claim_gives_it_one()
    {
        using var page = Page.Of(nodes.Cluster.UrlOf(0));
        await page.WatchAsync();

        await CreateAsync("started", ", gossip.dev/id: '<b>main</b>'");
        await CreateAsync("warm", "");
        await page.WatchAsync(() => KindOf("started") == "build <b>main</b>" && KindOf("warm") == "build ");
        var node = nodes.Cluster[0];
        var claim = Core.KindPods.PodClaim.NameOf(Core.KindPods.PodIds.NameOf("build", "match"));
        await node.AskAsync(new Core.Requests.CreateObject(claim, "gossip.dev/v1",
            [new("spec.pod", "\"warm\""u8.ToArray()), new("spec.id", "\"match\""u8.ToArray())]));

        await page.WatchAsync(() => KindOf("warm") == "build match");
        foreach (var name in (string[])["started", "warm"])
            await node.AskAsync(new Core.Requests.DeleteObject(new("Pod", "default", name), null));

        string? KindOf(string name) => page.Pods.GetValueOrDefault($"default/{name}")?[8] is { } pair ? $"{pair[0]} {pair[1]}" : null;

        Task CreateAsync(string name, string id) => page.CreateAsync("/api/v1/namespaces/default/pods",
            "{metadata: {name: " + name + ", labels: {gossip.dev/kind: build}, annotations: {gossip.dev/argument: '0'" + id + "}}, "
            + "spec: {nodeSelector: {none: none}, containers: [{name: main, image: one}]}}");
    }
}
