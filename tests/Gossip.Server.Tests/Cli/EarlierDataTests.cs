using System.Text.Json.Nodes;
using Gossip.Core.Tables;
using Gossip.Fixtures;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Tests;

/// <summary>Data directories of earlier releases, as users see them through the API and <c>gossip doctor</c>.</summary>
public sealed class EarlierDataTests
{
    /// <summary>Fields that depend on the running node. This one has no runtime, and each signs the root certificates anew.</summary>
    static readonly string[] Derived =
    [
        "resourceVersion", "nodeName", "creationTimestamp", "gossip.dev/process-isolation", "gossip.dev/network-policies",
        "gossip.dev/images", "gossip.dev/replicated-volumes", "kubernetes.io/arch", "kubernetes.io/os", "beta.kubernetes.io/arch",
        "beta.kubernetes.io/os", "ca.crt", "client-ca-file", "requestheader-client-ca-file",
    ];

    [Theory]
    [InlineData("format-1")]
    [InlineData("format-3")]
    [InlineData("release-0.2.0")]
    [InlineData("release-0.3.0")]
    [InlineData("release-0.4.0")]
    [InlineData("release-0.5.0")]
    [InlineData("release-0.6.0")]
    public async Task The_api_shows_everything_that_the_earlier_release_showed_and_nothing_that_was_deleted(string fixture)
    {
        var isFormatOne = fixture == "format-1";
        using var data = new DataFixture($"{fixture}/node");
        await using var node = await ServedNode.StartAsync(data, showsAuthority: true);
        await ServedNode.UntilAsync(async () =>
            (await node.GetAsync("api/v1/namespaces/shop/services/web")).Below("spec", "clusterIP") is not null);
        await UntilPodsAreGivenUpAsync(node);
        foreach (var (path, before) in DataFixture.Objects(fixture))
        {
            var items = (await node.GetAsync(path))["items"]!.AsArray();
            if (path == "api/v1/pods")
                foreach (var pod in items.Concat(before!.AsArray())) RemoveRun(pod!["metadata"]!);
            var now = items.ToDictionary(NameOf);
            Assert.DoesNotContain(now.Keys, name => name.Contains("gone", StringComparison.Ordinal));
            foreach (var item in before!.AsArray())
            {
                if (isFormatOne && NameOf(item) == "shop/web" && path == "api/v1/services")
                    item!["metadata"]!["generation"] = (int)item["metadata"]!["generation"]! + 1; // it was given a cluster IP
                if (isFormatOne && path == "api/v1/pods" && NameOf(item).StartsWith("shop/web-", StringComparison.Ordinal))
                    item!["metadata"]!.AsObject().Remove("ownerReferences"); // a ReplicaSet now stands between a Deployment and its pods
                AssertContains(item, Assert.Contains(NameOf(item), now), $"{path}/{NameOf(item)}");
            }
            if (path == "api/v1/pods") Assert.Equal(before.AsArray().Count, now.Count);
        }
        Assert.Equal("Succeeded", (await node.GetAsync("api/v1/namespaces/default/pods/finished")).Below("status", "phase").AsText());
        Assert.DoesNotContain("NewerData", (await node.GetAsync("api/v1/nodes/fixture")).ToJsonString(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task Editing_a_workload_of_format_1_replaces_no_pod_and_deleting_its_namespace_deletes_it()
    {
        using var data = new DataFixture("format-1/node");
        await using var node = await ServedNode.StartAsync(data);
        async Task<string[]> NamesAsync(string path) => [.. (await node.GetAsync(path))["items"]!.AsArray().Select(NameOf)];

        await UntilPodsAreGivenUpAsync(node);
        var (pods, sets) = (await NamesAsync("api/v1/pods"), await NamesAsync("apis/apps/v1/replicasets"));

        var label = JsonNode.Parse("""{"metadata":{"labels":{"edited":"yes"}}}""")!;
        foreach (var path in (string[])["apis/apps/v1/namespaces/shop/deployments/web", "api/v1/namespaces/default/pods/bare"])
            await node.Client.PatchAsync(path, label, default);
        Assert.Equal(pods, await NamesAsync("api/v1/pods"));
        Assert.Equal(sets, await NamesAsync("apis/apps/v1/replicasets")); // another template would add a revision

        await node.Client.DeleteAsync("api/v1/namespaces/shop", default);
        await ServedNode.UntilAsync(async () =>
            !(await node.StoredAsync()).Any(stored => stored.Contains("shop", StringComparison.Ordinal)));
    }

    [Fact]
    public async Task Doctor_reads_format_1_without_changing_it()
    {
        using var data = new DataFixture("format-1/node");
        var before = data.Files();

        var text = await VerbRun.RunAsync(null, "doctor", "--data", data.Folder);
        var json = JsonNode.Parse((await VerbRun.RunAsync(null, "doctor", "--data", data.Folder, "--json")).Output)!;

        Assert.Equal(0, text.ExitCode);
        Assert.Contains("next start  migrates to format 3", text.Output, StringComparison.Ordinal);
        Assert.Equal((1, 14, "[]"), ((int)json["format"]!, (int)json["rows"]!["objects"]!, json["damage"]!.ToJsonString()));
        Assert.Equal(before, data.Files());
    }

    /// <summary>The node has no runtime, so it gives up the pods that ran. Meanwhile their last runs are listed too.</summary>
    static Task UntilPodsAreGivenUpAsync(ServedNode node) => ServedNode.UntilAsync(async () =>
    {
        var listed = (await node.GetAsync("api/v1/pods"))["items"]!.AsArray();
        Assert.Distinct(listed.Select(NameOf));
        return listed.All(pod => pod.Below("spec", "nodeName") is null || pod.Below("status", "phase").AsText() == "Succeeded");
    });

    /// <summary>A node without a runtime gives up the run that it had. The next has a suffix, and its uid ends differently.</summary>
    static void RemoveRun(JsonNode metadata)
    {
        var uid = metadata["uid"].AsText();
        if (RunIdentity.TagOf(uid) != 0) metadata["name"] = metadata["name"].AsText()[..^RunIdentity.SuffixLength];
        metadata["uid"] = uid[..18];
    }

    static string NameOf(JsonNode? item) => $"{item.Below("metadata", "namespace").AsText()}/{item.Below("metadata", "name").AsText()}";

    /// <summary>A later version may add fields, such as defaults.</summary>
    static void AssertContains(JsonNode? expected, JsonNode? actual, string path)
    {
        if (expected is JsonObject fields)
            foreach (var (name, value) in fields.Where(field => !Derived.Contains(field.Key)))
                AssertContains(value, actual.Below(name), $"{path}.{name}");
        else if (expected is JsonArray items && actual is JsonArray others && items.Count == others.Count)
            for (var i = 0; i < items.Count; i++) AssertContains(items[i], others[i], $"{path}[{i}]");
        else Assert.True(JsonNode.DeepEquals(expected, actual), $"{path} was {expected?.ToJsonString()} and is {actual?.ToJsonString()}");
    }
}
