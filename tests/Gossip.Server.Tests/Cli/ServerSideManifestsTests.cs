using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Fixtures;
using Gossip.Formats;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Manifests;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Cli.Tests;

/// <summary><see cref="IGossipManifests"/> with and without <see cref="LegacyBehaviors.ServerSideManifests"/>.</summary>
public sealed class ServerSideManifestsTests
{
    public enum Origin { Release020, Release020ThenDefault, Default, ServerSide }

    const LegacyBehaviors On = LegacyBehaviors.ServerSideManifests, Off = LegacyBehaviors.None;

    const string CachePath = "apis/apps/v1/namespaces/default/deployments/cache";

    /// <summary>What make-applied changed after release 0.2.0 had applied <see cref="Cache"/>.</summary>
    const string Added = """{ "metadata": { "labels": { "added": "a" } }, "spec": { "revisionHistoryLimit": 3 } }""";

    static readonly string Cache = File.ReadAllText(DataFixture.Original("files/host.yaml")).ReplaceLineEndings("\n");

    static readonly string Smaller = Cache.Replace(", leaves: a", "").Replace("  minReadySeconds: 5\n", "")
        .Replace("      - { name: leaves, image: \"sidecar:1\" }\n", "");

    public static TheoryData<Origin> Origins => [.. Enum.GetValues<Origin>()];

    [Theory, MemberData(nameof(Origins))]
    public async Task What_others_set_stays_and_what_left_the_manifest_is_removed(Origin origin)
    {
        using var data = origin is Origin.Default or Origin.ServerSide ? null : new DataFixture("release-0.2.0/applied.tar.gz");
        await using var node = await ServedNode.StartAsync(data);
        if (origin != Origin.Release020)
        {
            await ApplyAsync(node, origin == Origin.ServerSide ? On : Off, Cache.Replace("minReadySeconds: 5", "minReadySeconds: 6"));
            await PatchAsync(node, Added);
        }
        if (origin == Origin.Default) await ApplyAsync(node, On, Cache); // the default merge did not record its fields of the spec

        await ApplyAsync(node, On, Smaller);

        Assert.Equal("labels added stays, containers main, minReadySeconds , revisionHistoryLimit 3", await DescribeAsync(node));
        Assert.Equal("", (await node.GetAsync(CachePath)).AsObject().Annotation(AppliedKeys.Annotation));
    }

    [Theory, InlineData(On, 3), InlineData(Off, 10)]
    public async Task The_first_start_after_0_2_0_resets_a_field_of_others_only_by_default(LegacyBehaviors legacy, int limit)
    {
        using var data = new DataFixture("release-0.2.0/applied.tar.gz");
        await using var node = await ServedNode.StartAsync(data);

        await ApplyAsync(node, legacy, Cache);

        Assert.Equal(
            $"labels added leaves stays, containers main leaves, minReadySeconds 5, revisionHistoryLimit {limit}",
            await DescribeAsync(node));
    }

    [Fact]
    public async Task Switching_on_starts_no_rollout_and_removes_a_label_that_left()
    {
        await using var node = await ServedNode.StartAsync();
        await ApplyAsync(node, Off, Cache);
        await PatchAsync(node, Added);
        var before = await node.GetAsync(CachePath);

        await ApplyAsync(node, On, Cache.Replace(", leaves: a", ""));

        Assert.Equal("labels added stays, containers main leaves, minReadySeconds 5, revisionHistoryLimit 3", await DescribeAsync(node));
        Assert.Equal($"{before["spec"]}", $"{(await node.GetAsync(CachePath))["spec"]}");
        Assert.Single((await node.GetAsync("apis/apps/v1/replicasets"))["items"]!.AsArray());
    }

    [Fact]
    public async Task Switching_off_returns_to_the_manifest_that_the_default_merge_last_saw()
    {
        await using var node = await ServedNode.StartAsync();
        await ApplyAsync(node, Off, Smaller);
        await ApplyAsync(node, On, Cache.Replace("      - { name: leaves, image: \"sidecar:1\" }\n", ""));
        await PatchAsync(node, Added);

        await ApplyAsync(node, Off, Smaller);

        Assert.Equal("labels added stays, containers main, minReadySeconds , revisionHistoryLimit 10", await DescribeAsync(node));
    }

    [Fact]
    public async Task A_conflict_is_forced_and_a_container_of_others_stays()
    {
        await using var node = await ServedNode.StartAsync();
        await Task.WhenAll(ApplyAsync(node, On, Cache), ApplyAsync(node, On, Cache), ApplyAsync(node, On, Cache));
        var containers = """[{ "name": "main", "image": "cache:2" }, { "name": "injected", "image": "proxy:1" }]""";
        await PatchAsync(node, $$"""{ "spec": { "minReadySeconds": 9, "template": { "spec": { "containers": {{containers}} } } } }""");

        await ApplyAsync(node, On, Cache);

        var spec = (await node.GetAsync(CachePath))["spec"];
        Assert.Equal(5, spec.Below("minReadySeconds").AsInteger());
        Assert.Equal(
            ["cache:1", "proxy:1", "sidecar:1"],
            spec.Below("template", "spec", "containers")!.AsArray().Select(each => each.Below("image").AsText()).Order());
    }

    [Theory]
    [InlineData(false, true, false, 4)]
    [InlineData(true, true, true, 2)]
    [InlineData(true, true, false, 4)]
    [InlineData(true, false, false, 1)]
    public async Task Replicas_belong_to_whoever_set_them_last(bool wasInManifest, bool isScaled, bool isInManifest, int expected)
    {
        await using var node = await ServedNode.StartAsync();
        var counted = Cache.Replace("minReadySeconds: 5", "replicas: 2");
        await ApplyAsync(node, On, wasInManifest ? counted : Cache);
        if (isScaled) await node.Client.PatchAsync($"{CachePath}/scale", JsonNode.Parse("""{ "spec": { "replicas": 4 } }""")!, default);

        await ApplyAsync(node, On, isInManifest ? counted : Smaller);

        Assert.Equal(expected, (await node.GetAsync(CachePath)).Below("spec", "replicas").AsInteger());
    }

    [Fact]
    public async Task An_autoscalers_count_stays()
    {
        const string Autoscaler = """
            ---
            apiVersion: autoscaling/v2
            kind: HorizontalPodAutoscaler
            metadata: { name: cache }
            spec: { minReplicas: 3, maxReplicas: 5, scaleTargetRef: { apiVersion: apps/v1, kind: Deployment, name: cache } }
            """;
        await using var node = await ServedNode.StartAsync();
        await ApplyAsync(node, On, Cache + Autoscaler);
        await ServedNode.UntilAsync(async () => (await node.GetAsync(CachePath)).Below("spec", "replicas").AsInteger() == 3);

        await ApplyAsync(node, On, Smaller + Autoscaler);

        Assert.Equal(3, (await node.GetAsync(CachePath)).Below("spec", "replicas").AsInteger());
    }

    [Fact]
    public async Task A_password_that_the_default_merge_generated_stays()
    {
        const string Secret = """
            apiVersion: v1
            kind: Secret
            metadata: { name: login, annotations: { gossip.dev/generate: password } }
            stringData: { user: admin }
            """;
        const string SecretPath = "api/v1/namespaces/default/secrets/login";
        await using var node = await ServedNode.StartAsync();
        await ApplyAsync(node, Off, Secret);
        var before = (await node.GetAsync(SecretPath))["data"];

        await ApplyAsync(node, On, Secret);

        Assert.NotEmpty(before.Below("password").AsText());
        Assert.True(JsonNode.DeepEquals(before, (await node.GetAsync(SecretPath))["data"]));
    }

    [Theory]
    [InlineData("readinessProbe: { httpGet: { port: 80 } }", "", "httpGet")]
    [InlineData("readinessProbe: { httpGet: { port: 80 } }", "readinessProbe: { tcpSocket: { port: 80 } }", "httpGet")]
    [InlineData("livenessProbe: { exec: { command: [check] } }", "", "livenessProbe")]
    [InlineData("lifecycle: { preStop: { httpGet: { port: 80 } } }", "", "lifecycle")]
    public Task A_structure_that_leaves_a_container_goes_with_its_defaults(string before, string after, string gone) =>
        AssertRemovedAsync(Web(before, "emptyDir: {}"), Web(after, "emptyDir: {}"), gone);

    [Theory]
    [InlineData("configMap: { name: settings }", "configMap")]
    [InlineData("secret: { secretName: login }", "secret")]
    public Task A_volume_can_change_its_type(string before, string gone) =>
        AssertRemovedAsync(Web("", before), Web("", "emptyDir: {}"), gone);

    static string Web(string container, string volume) => $$"""
        apiVersion: apps/v1
        kind: Deployment
        metadata: { name: cache }
        spec:
          selector: { matchLabels: { app: cache } }
          template:
            metadata: { labels: { app: cache } }
            spec:
              volumes: [{ name: data, {{volume}} }]
              containers: [{ name: main, image: "cache:1", {{container}} }]
        """;

    static async Task AssertRemovedAsync(string before, string after, string field)
    {
        await using var node = await ServedNode.StartAsync();
        await ApplyAsync(node, On, before);
        Assert.Contains($"\"{field}\"", $"{(await node.GetAsync(CachePath))["spec"]}");

        await ApplyAsync(node, On, after);

        Assert.DoesNotContain($"\"{field}\"", $"{(await node.GetAsync(CachePath))["spec"]}");
    }

    static async Task<string> DescribeAsync(ServedNode node)
    {
        var cache = await node.GetAsync(CachePath);
        var labels = cache.Below("metadata", "labels")!.AsObject().Select(label => label.Key).Order(StringComparer.Ordinal);
        var containers = cache.Below("spec", "template", "spec", "containers")!.AsArray().Select(each => each.Below("name").AsText());
        return $"labels {string.Join(' ', labels)}, containers {string.Join(' ', containers)}, "
            + $"minReadySeconds {cache.Below("spec", "minReadySeconds")}, "
            + $"revisionHistoryLimit {cache.Below("spec", "revisionHistoryLimit")}";
    }

    static Task<JsonNode> PatchAsync(ServedNode node, string patch) => node.Client.PatchAsync(CachePath, JsonNode.Parse(patch)!, default);

    static async Task ApplyAsync(ServedNode node, LegacyBehaviors legacy, string manifest)
    {
        node.Node.Options.Legacy = legacy;
        await using var services = new ServiceCollection().AddSingleton<GossipNode>(node.Node).AddGossipManifests().BuildServiceProvider();
        await services.GetRequiredService<IGossipManifests>().ApplyAsync(manifest);
    }
}
