using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;

namespace Gossip.EndToEnd.Comparison;

/// <summary>
/// The same sequences of writes to a real kube-apiserver and, in turn, to three nodes. The conformance page must list what differs.
/// </summary>
[SystemTest]
[Costly("ApiComparisonTests")]
public sealed class WriteComparisonTests
{
    [Fact]
    public async Task Writes_to_each_kind_differ_only_as_listed()
    {
        var custom = Read(Path.Combine(AppContext.BaseDirectory, "Comparison", "custom-kinds.yaml"));
        // Gossip would collect an object whose owner does not exist. Kubernetes runs without its controllers here.
        var builtIn = ApiComparisonTests.ReadObjects().Where(one => one["metadata"]!["ownerReferences"] is null);
        var objects = builtIn.Concat(custom[2..]).Select(one => Locate(one, ApiComparison.Namespace));

        var found = await CompareAsync([.. objects], definitions: custom[..2]);

        AssertListed(found);
    }

    [Fact]
    public async Task Writes_to_the_objects_of_published_charts_differ_only_as_listed()
    {
        var objects =
            from chart in Directory.GetDirectories(ThirdPartyData.Charts.FindOrSkip()).Order(StringComparer.Ordinal)
            from file in Directory.GetFiles(chart, "*.yaml")
            from manifest in Read(file)
            where ServedKinds.Of(manifest) is not (null or NamespaceKind)
            // The few definitions with very long schemas would take most of the time, and are written like the others.
            where manifest.ToJsonString().Length < 20_000
            select Locate(manifest, Path.GetFileName(chart));

        var found = await CompareAsync([.. objects.DistinctBy(one => one.Path)], definitions: []);

        AssertListed(found);
    }

    static async Task<List<Difference>> CompareAsync(ComparedObject[] objects, JsonObject[] definitions)
    {
        Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
        await using var link = await Link.CreateAsync(3, Link.Internet);
        await using var kubernetes = new RealKubernetes(link.Machines[0], registry: null);
        // No node has room for a pod, so no status changes by itself.
        await using var gossip = await MachineCluster.StartAsync(link, _ => ["--docker", "none", "--taint", "full=yes:NoSchedule"], "none");
        await using var ours = new ComparedServer([.. link.Machines.Select(ClientOf)]);
        await using var theirs = new ComparedServer(await kubernetes.ConnectAsync());
        foreach (var server in (ComparedServer[])[theirs, ours]) await PrepareAsync(server, objects, definitions);
        var comparison = new WriteComparison(theirs, ours);

        // These would intercept the writes to the others.
        var byTurn = objects.ToLookup(one => one.Collection.Contains("admissionregistration", StringComparison.Ordinal));
        await comparison.CompareAsync([.. byTurn[false]]);
        await comparison.CompareAsync([.. byTurn[true]]);

        TestContext.Current.TestOutputHelper?.WriteLine($"{objects.Length} objects, {comparison.Writes} writes");
        return comparison.Differences;
    }

    static async Task PrepareAsync(ComparedServer server, ComparedObject[] objects, JsonObject[] definitions)
    {
        async Task CreateAsync(string path, string json) =>
            Assert.Contains((await server.SendAsync("POST", path, JsonNode.Parse(json))).Code, (int[])[201, 409]);

        foreach (var name in objects.Select(one => $"{one.Manifest["metadata"]!["namespace"]}").Where(name => name.Length > 0).Distinct())
        {
            await CreateAsync("api/v1/namespaces", $$"""{"metadata": {"name": "{{name}}"} }""");
            await CreateAsync($"api/v1/namespaces/{name}/serviceaccounts", """{"metadata": {"name": "default"}}""");
        }
        await CreateAsync("apis/node.k8s.io/v1/runtimeclasses", """{"metadata": {"name": "nvidia"}, "handler": "nvidia"}""");
        foreach (var definition in definitions)
        {
            await CreateAsync("apis/apiextensions.k8s.io/v1/customresourcedefinitions", definition.ToJsonString());
            var path = $"apis/{definition["spec"]!["group"]}/v1/{definition["spec"]!["names"]!["plural"]}";
            await LocalCluster.UntilAsync($"{path} is served", async () => (await server.SendAsync("GET", path)).Code == 200);
        }
    }

    static HttpClient ClientOf(NetworkNamespace machine)
    {
        var client = new HttpClient(RealKubernetes.HandlerFor(machine)) { BaseAddress = new Uri("http://127.0.0.1:8080") };
        client.DefaultRequestHeaders.UserAgent.ParseAdd("comparison");
        return client;
    }

    static ComparedObject Locate(JsonObject manifest, string defaultNamespace)
    {
        var (kind, metadata) = (ServedKinds.Of(manifest), manifest["metadata"]!.AsObject());
        if (kind is { Namespaced: false }) metadata.Remove("namespace");
        else metadata["namespace"] ??= defaultNamespace;
        var plural = $"{manifest["kind"]}s".ToLowerInvariant();
        var custom = $"apis/{manifest["apiVersion"]}/namespaces/{metadata["namespace"]}/{plural}";
        return new ComparedObject(kind?.CollectionPath($"{metadata["namespace"]}") ?? custom, manifest);
    }

    static JsonObject[] Read(string file)
    {
        var set = ManifestReader.Read(file, File.ReadAllBytes(file));
        Assert.Empty(set.Faults);
        return [.. set.Manifests.Select(manifest => JsonNode.Parse(manifest.Root.ToJsonString())!.AsObject())];
    }

    /// <summary>A listed difference need not appear: some depend on when the API server's own controllers write.</summary>
    static void AssertListed(List<Difference> found)
    {
        string[] missing = [.. ListedDifference.Missing(found, ListedDifference.Read("| Kind | Write or field |"))];
        Assert.True(missing.Length == 0, $"Results are given as Kubernetes / Gossip.\n{string.Join('\n', missing)}");
    }
}
