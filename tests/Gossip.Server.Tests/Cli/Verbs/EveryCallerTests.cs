using System.Text.Json.Nodes;
using Gossip.Formats.Applying;
using Gossip.Kubernetes.Manifests;
using Gossip.Node;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>The same cases through every way to apply a file.</summary>
public sealed class EveryCallerTests : IAsyncLifetime
{
    public enum Caller { Cli, CliWithName, Applications, ApplicationsWithApiChecks, Manifests }

    const string SettingsPath = "api/v1/namespaces/default/configmaps/settings";
    const string WebPath = "apis/apps/v1/namespaces/default/deployments/web";

    const string Settings = """
        apiVersion: v1
        kind: ConfigMap
        metadata: { name: settings, labels: { stays: "1", leaves: "1" }, annotations: { stays: "1", leaves: "1" } }
        data: { stays: "1", leaves: "1" }
        """;

    const string Web = """
        apiVersion: apps/v1
        kind: Deployment
        metadata: { name: web }
        spec:
          minReadySeconds: 5
          selector: { matchLabels: { app: web } }
          template:
            metadata: { labels: { app: web }, annotations: { stays: "1", leaves: "1" } }
            spec: { containers: [{ name: web, image: "nginx:1", resources: { requests: { cpu: 0.5 } } }], restartPolicy: Always }
        """;

    const string Added = """
        { "metadata": { "labels": { "added": "1" }, "annotations": { "added": "1" }, "finalizers": ["example.com/added"] },
          "data": { "added": "1" } }
        """;

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-callers-");
    ServedNode node = null!;

    public static TheoryData<Caller> All => [.. Enum.GetValues<Caller>()];

    public static TheoryData<Caller> Named => [Caller.CliWithName, Caller.Applications, Caller.ApplicationsWithApiChecks];

    public async ValueTask InitializeAsync() => node = await ServedNode.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        folder.Delete(recursive: true);
    }

    [Theory, MemberData(nameof(All))]
    public async Task What_others_added_stays_and_what_left_the_file_is_removed(Caller caller)
    {
        await ApplyAsync(caller, Settings, Web);
        await PatchAsync(SettingsPath, Added);
        await PatchAsync(WebPath, """{ "spec": { "replicas": 4, "template": { "metadata": { "annotations": { "added": "1" } } } } }""");

        await ApplyAsync(caller, Without(Settings), Without(Web).Replace("  minReadySeconds: 5\n", ""));

        await AssertMergedAsync("metadata.labels", "metadata.annotations", "data");
        var web = await node.GetAsync(WebPath);
        Assert.Equal(["added", "stays"], KeysOf(web, "spec.template.metadata.annotations"));
        Assert.Equal((4, null), (web.Below("spec", "replicas").AsInteger(), web.Below("spec", "minReadySeconds")));
        Assert.Equal("""["example.com/added"]""", (await node.GetAsync(SettingsPath)).Below("metadata", "finalizers")?.ToJsonString());
    }

    [Theory, MemberData(nameof(All))]
    public async Task An_unchanged_file_writes_nothing_but_repairs_what_it_sets(Caller caller)
    {
        await ApplyAsync(caller, Settings, Web);
        await PatchAsync(SettingsPath, Added);
        await PatchAsync(WebPath, """{ "spec": { "revisionHistoryLimit": 3 } }""");
        var before = await node.StoredAsync();

        await ApplyAsync(caller, Settings, Web);
        Assert.Equal(before, await node.StoredAsync());

        await PatchAsync(SettingsPath, """{ "data": { "stays": "2" } }""");
        await ApplyAsync(caller, Settings, Web);
        Assert.Equal("1", (await node.GetAsync(SettingsPath)).Below("data", "stays").AsText());

        await PatchAsync(WebPath, """{ "spec": { "template": { "spec": { "containers": [{ "name": "web", "image": "nginx:1" }] } } } }""");
        await ApplyAsync(caller, Settings, Web);
        Assert.Contains("requests", (await node.GetAsync(WebPath))["spec"]!.ToJsonString());
    }

    [Theory, MemberData(nameof(Named))]
    public async Task Callers_take_over_from_each_other_and_prune_alike(Caller caller)
    {
        await ApplyAsync(Caller.CliWithName, Settings, Web);
        var before = await node.StoredAsync();
        await ApplyAsync(caller, Settings, Web);
        Assert.Equal(before, await node.StoredAsync());

        await ApplyAsync(caller, Web);
        Assert.Null(await node.Client.FindAsync(SettingsPath, default));

        Assert.Equal(0, (await node.RunAsync("rollback", "shop")).ExitCode);
        Assert.Equal(["leaves", "stays"], KeysOf(await node.GetAsync(SettingsPath), "data"));
    }

    [Theory, MemberData(nameof(Named))]
    public async Task An_application_of_release_0_2_0_is_merged_too(Caller caller)
    {
        // That release wrote the converted objects as they are.
        await File.WriteAllTextAsync(FilePath, Settings);
        var converted = await node.RunAsync("convert", "-f", FilePath, "--name", "shop");
        await node.Client.PostAsync("api/v1/namespaces/default/configmaps", Parse(converted.Output), default);
        await PatchAsync(SettingsPath, Added);

        await ApplyAsync(caller, Without(Settings));

        await AssertMergedAsync("metadata.labels", "metadata.annotations");
        Assert.Equal(["stays"], KeysOf(await node.GetAsync(SettingsPath), "data"));
    }

    [Theory, MemberData(nameof(All))]
    public async Task A_server_side_apply_of_release_0_2_0_is_merged_too(Caller caller)
    {
        using var request = new HttpRequestMessage(HttpMethod.Patch, $"{SettingsPath}?fieldManager=gossip-app&force=true")
        {
            Content = new StringContent(Settings, null, "application/apply-patch+yaml"),
        };
        (await node.Client.SendAsync(request, default)).EnsureSuccessStatusCode().Dispose();
        await PatchAsync(SettingsPath, Added);

        await ApplyAsync(caller, Without(Settings));

        await AssertMergedAsync("metadata.labels", "metadata.annotations", "data");
    }

    [Theory, MemberData(nameof(All))]
    public async Task The_data_of_an_object_that_somebody_else_created_stays(Caller caller)
    {
        var created = Parse(
            """{ "apiVersion": "v1", "kind": "ConfigMap", "metadata": { "name": "settings" }, "data": { "added": "1" } }""");
        await node.Client.PostAsync("api/v1/namespaces/default/configmaps", created, default);

        await ApplyAsync(caller, Without(Settings));

        await AssertMergedAsync("data");
    }

    [Fact]
    public async Task A_restore_merges_as_an_apply_does()
    {
        await ApplyAsync(Caller.Cli, Without(Settings));
        var backup = Path.Combine(folder.FullName, "backup.json");
        Assert.Equal(0, (await node.RunAsync("backup", "--plain", "--objects-only", "--to", backup)).ExitCode);
        await ApplyAsync(Caller.Cli, Settings);
        await PatchAsync(SettingsPath, Added);

        Assert.Contains("ConfigMap/default/settings replaced", (await node.RunAsync("restore", "--from", backup)).Output);

        await AssertMergedAsync("metadata.labels", "metadata.annotations", "data");
    }

    [Fact]
    public async Task A_label_that_is_added_between_the_plan_and_the_write_stays()
    {
        await ApplyAsync(Caller.Cli, Settings);
        var store = new Cli.Client.ApiObjectStore(node.Client);
        var (applications, diagnostics) = Formats.Input.Conversion.Of(ManifestReader.Read("shop.yaml", Without(Settings)));
        var plan = await ChangePlan.OfApplyAsync(store, applications, diagnostics, restartsEnded: false, default);
        await PatchAsync(SettingsPath, Added);

        await new Applier(store).PerformAsync(plan, _ => { }, default);

        await AssertMergedAsync("metadata.labels");
    }

    public static MatrixTheoryData<Caller, string> Errors => new(Enum.GetValues<Caller>(), [.. Invalid.Keys]);

    /// <summary>By a word of the error.</summary>
    static readonly Dictionary<string, string> Invalid = new(StringComparer.Ordinal)
    {
        ["replicas"] = Web.Replace("minReadySeconds: 5", "replicas: -2"),
        ["metadata.name"] = Web.Replace("{ name: web }", "{ name: Web_1 }"),
        ["'nowhere' does not exist"] = Web.Replace("{ name: web }", "{ name: web, namespace: nowhere }"),
        ["rename or remove one"] = $"{Web}\n---\n{Web}",
        ["Gadget"] = "apiVersion: v1\nkind: Gadget\nmetadata: { name: a }",
        ["spec.selector"] = Web.Replace("matchLabels: { app: web }", "matchLabels: { app: other }"),
        ["metadata.labels"] = Web.Replace("{ name: web }", "{ name: web, labels: { 'a b': c } }"),
        ["image"] = Web.Replace("image: \"nginx:1\", ", ""),
        ["immutable"] = "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: frozen }\nimmutable: true\ndata: { a: '2' }",
    };

    [Theory, MemberData(nameof(Errors))]
    public async Task One_invalid_object_changes_nothing(Caller caller, string error)
    {
        var frozen = Parse(Invalid["immutable"].Replace("'2'", "'1'"));
        await node.Client.PostAsync("api/v1/namespaces/default/configmaps", frozen, default);
        var before = await node.StoredAsync();

        var rejected = await Assert.ThrowsAsync<GossipRefusedException>(() => ApplyAsync(caller, Settings, Invalid[error]));

        Assert.Contains("nothing was changed", rejected.Message);
        Assert.Contains(error, rejected.Message);
        Assert.Equal(before, await node.StoredAsync());
    }

    [Theory, MemberData(nameof(All))]
    public async Task A_namespace_enforces_its_pod_security_level(Caller caller)
    {
        await node.Client.PostAsync("api/v1/namespaces",
            Parse("metadata: { name: strict, labels: { pod-security.kubernetes.io/enforce: baseline } }"), default);
        var web = Web.Replace("{ name: web }", "{ name: web, namespace: strict }").Replace("spec: { cont", "spec: { hostPID: true, cont");

        var rejected = await Assert.ThrowsAsync<GossipRefusedException>(() => ApplyAsync(caller, web));

        Assert.Contains("hostPID", rejected.Message);
        Assert.Null(await node.Client.FindAsync(WebPath.Replace("default", "strict"), default));
    }

    string FilePath => Path.Combine(folder.FullName, "shop.yaml");

    static string Without(string document) => document.Replace(", leaves: \"1\"", "");

    static JsonObject Parse(string yaml) => ManifestReader.Read("test", yaml).Manifests[0].Root;

    static string[] KeysOf(JsonNode root, string part) =>
    [
        .. root.Below(part.Split('.'))!.AsObject().Select(pair => pair.Key).Where(key => !key.StartsWith("gossip.dev/"))
            .Order(StringComparer.Ordinal),
    ];

    async Task AssertMergedAsync(params string[] parts)
    {
        var settings = await node.GetAsync(SettingsPath);
        Assert.All(parts, part => Assert.Equal(["added", "stays"], KeysOf(settings, part)));
    }

    Task<JsonNode> PatchAsync(string path, string patch) => node.Client.PatchAsync(path, JsonNode.Parse(patch)!, default);

    async Task ApplyAsync(Caller caller, params string[] documents)
    {
        var text = string.Join("\n---\n", documents);
        if (caller is Caller.Cli or Caller.CliWithName)
        {
            await File.WriteAllTextAsync(FilePath, text);
            var run = await node.RunAsync(["apply", "-f", FilePath, .. caller == Caller.Cli ? [] : (string[])["--name", "shop"]]);
            if (run.ExitCode != 0) throw new GossipRefusedException(run.Error);
            return;
        }
        var services = new ServiceCollection().AddSingleton(node.Node).AddGossipApplications();
        await using var provider = (caller == Caller.Applications ? services : services.AddGossipManifests()).BuildServiceProvider();
        var files = ApplicationFiles.FromText("shop.yaml", text);
        files.Options.Name = "shop";
        if (caller == Caller.Manifests) await provider.GetRequiredService<IGossipManifests>().ApplyAsync(text);
        else await provider.GetRequiredService<IGossipApplications>().ApplyAsync(files);
    }
}
