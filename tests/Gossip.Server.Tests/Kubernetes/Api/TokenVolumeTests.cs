using System.Text.Json.Nodes;
using Gossip.Kubernetes.Embedding;
using Gossip.Kubernetes.Manifests;
using static Gossip.Kubernetes.Tests.Api.WorkloadClient;

namespace Gossip.Kubernetes.Tests.Api;

[Collection(nameof(TwoNodes))]
public sealed class TokenVolumeTests(TwoNodes nodes)
{
    [Theory]
    [InlineData("", "null", 1), InlineData("", "true", 1), InlineData("", "false", 0)]
    [InlineData("mounts", "null", 1), InlineData("mounts", "false", 0)]
    [InlineData("opts-out", "null", 0), InlineData("opts-out", "true", 1)]
    public async Task A_pod_shows_the_volume_unless_it_or_its_account_opts_out(string account, string automount, int count)
    {
        var client = await StartAsync(nodes);
        var accounts = $"{client.Core}/serviceaccounts";
        await nodes.OkAsync("POST", accounts, """{"metadata":{"name":"mounts"}}""");
        await nodes.OkAsync("POST", accounts, """{"metadata":{"name":"opts-out"},"automountServiceAccountToken":false}""");

        var pod = await nodes.OkAsync("POST", $"{client.Core}/pods", $$$"""
            {"metadata":{"name":"p"},"spec":{"serviceAccountName":"{{{account}}}","automountServiceAccountToken":{{{automount}}},
             "containers":[{"name":"main","image":"one"}]}}
            """);
        AssertTokens(count, pod.Body);
    }

    [Theory, InlineData("true", "false", 1), InlineData("false", "true", 0)]
    public async Task A_changed_account_affects_only_new_pods(string before, string after, int count)
    {
        const string Spec = """{"serviceAccountName":"a","containers":[{"name":"main","image":"one"}]}""";
        var client = await StartAsync(nodes);
        var accounts = $"{client.Core}/serviceaccounts";
        var pods = $"{client.Core}/pods";
        await nodes.OkAsync("POST", accounts, $$"""{"metadata":{"name":"a"},"automountServiceAccountToken":{{before}} }""");
        await nodes.OkAsync("POST", pods, $$"""{"metadata":{"name":"old"},"spec":{{Spec}} }""");
        await nodes.UntilAsync($"{pods}/old", pod => pod["status", "phase"] == "Running");

        await nodes.OkAsync("PATCH", $"{accounts}/a", $$"""{"automountServiceAccountToken":{{after}} }""");

        AssertTokens(count, (await nodes.OkAsync("GET", $"{pods}/old")).Body);
        AssertTokens(1 - count, (await nodes.OkAsync("POST", pods, $$"""{"metadata":{"name":"new"},"spec":{{Spec}} }""")).Body);
    }

    [Theory, InlineData(true), InlineData(false)]
    public async Task A_pod_that_is_sent_back_or_copied_does_not_store_the_volume(bool isProtobuf)
    {
        var client = await StartAsync(nodes);
        var pods = $"{client.Core}/pods";
        await nodes.OkAsync("POST", pods, $$"""{"metadata":{"name":"p"},"spec":{{PodSpec()}} }""");
        var pod = (await client.PodsAsync(1))[0].DeepClone();
        pod["apiVersion"] = "v1";
        pod["kind"] = "Pod";
        pod["metadata"]!.AsObject().Remove("resourceVersion");
        pod["spec"]!["containers"]![0]!["image"] = "two";

        var updated = await (isProtobuf ? nodes.SendProtobufAsync("PUT", $"{pods}/p", pod) : nodes.OkAsync("PUT", $"{pods}/p", $"{pod}"));
        Assert.Equal(Uids([pod]), Uids([updated.Body]));
        Assert.Equal("", updated.Warnings);
        pod["metadata"] = new JsonObject { ["name"] = "copy" };
        AssertTokens(1, (await nodes.OkAsync("POST", pods, $"{pod}")).Body);

        var stored = (await nodes.Cluster[0].LookAsync()).Objects.Where(held => held.Name.Namespace == updated["metadata", "namespace"]);
        Assert.All(stored, held => Assert.Null(held["spec.volumes"]));
    }

    [Fact]
    public async Task Every_replica_shows_the_volume_and_its_template_does_not()
    {
        var client = await StartAsync(nodes);
        // Replicas from the 17th on are rendered from a shared document.
        var set = await client.CreateAsync("replicasets", "web", $"\"replicas\":18,{Selector}");

        Assert.All(await client.PodsAsync(18), pod => AssertTokens(1, pod));
        AssertTokens(0, set.Body.Below("spec", "template")!);
        await nodes.OkAsync("DELETE", $"{client.Apps}/replicasets/web");
    }

    [Fact]
    public async Task Clients_that_know_nothing_of_the_volume_still_compare_patch_and_debug_the_pod()
    {
        var client = await StartAsync(nodes);
        var path = $"{client.Core}/pods/p";
        const string Manifest = """
            {"apiVersion":"v1","kind":"Pod","metadata":{"name":"p"},"spec":{"volumes":[{"name":"v","emptyDir":{}}],
             "containers":[{"name":"main","image":"one","volumeMounts":[{"name":"v","mountPath":"/v"}]}]}}
            """;
        await nodes.OkAsync("POST", $"{client.Core}/pods", Manifest);
        await client.PodsAsync(1);
        var pod = await nodes.OkAsync("GET", path);

        Assert.True(WriterObjectStore.MatchesShown(pod.Body.AsObject(), JsonNode.Parse(Manifest)!.AsObject()));
        var replaced = await nodes.OkAsync("PUT", $"{path}?dryRun=All", Manifest);
        Assert.True(JsonNode.DeepEquals(pod.Body.Below("spec", "volumes"), replaced.Body.Below("spec", "volumes")));
        var patched = await nodes.OkAsync("PATCH", path, """{"spec":{"volumes":[{"name":"v","emptyDir":{}}]}}""");
        Assert.Equal(pod["metadata", "uid"], patched["metadata", "uid"]);
        var mounts = pod.Body["spec"]!["containers"]![0]!["volumeMounts"];
        var debugged = await nodes.OkAsync("PATCH", $"{path}/ephemeralcontainers", $$$"""
            {"spec":{"ephemeralContainers":[{"name":"debug","image":"one","volumeMounts":{{{mounts}}} }]}}
            """);
        Assert.Contains("no service account token", debugged.Warnings, StringComparison.Ordinal);
    }

    static void AssertTokens(int count, JsonNode pod)
    {
        var volumes = pod.Below("spec", "volumes") as JsonArray ?? [];
        var mounts = pod["spec"]!["containers"]![0]!["volumeMounts"] as JsonArray ?? [];
        Assert.Equal(count, volumes.Count);
        Assert.Equal(volumes.Select(one => one.Below("name").AsText()), mounts.Select(one => one.Below("name").AsText()));
        Assert.All(mounts, mount => Assert.Equal("/var/run/secrets/kubernetes.io/serviceaccount", mount.Below("mountPath").AsText()));
    }
}
