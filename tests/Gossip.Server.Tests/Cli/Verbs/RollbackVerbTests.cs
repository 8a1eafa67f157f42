using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Tests.Verbs;

public sealed class RollbackVerbTests : IAsyncLifetime
{
    const string Shop = "api/v1/namespaces/shop", WebPath = "apis/apps/v1/namespaces/shop/deployments/web";
    const string Saved = $"{Shop}/secrets/gossip.previous.kubernetes.shop";

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-rollback-");
    ServedNode node = null!;

    public async ValueTask InitializeAsync() =>
        node = await ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => new ScriptedContainers()));

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        folder.Delete(recursive: true);
    }

    static string Version(int number) => $$"""
        apiVersion: v1
        kind: ConfigMap
        metadata: { name: only-{{number}} }
        ---
        apiVersion: v1
        kind: ConfigMap
        metadata: { name: settings }
        data: { key-{{number}}: "{{number}}" }
        ---
        apiVersion: v1
        kind: Secret
        metadata: { name: login }
        stringData: { password: hunter{{number}} }
        ---
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: { name: data-{{number}} }
        spec: { accessModes: [ReadWriteOnce], resources: { requests: { storage: 1Mi } } }
        ---
        apiVersion: v1
        kind: Service
        metadata: { name: web }
        spec: { selector: { app: none }, ports: [{ port: 8{{number}} }] }
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: { name: web }
        spec:
          selector: { matchLabels: { app: web } }
          template:
            metadata: { labels: { app: web } }
            spec: { containers: [{ name: web, image: "web:{{number}}" }] }
        """;

    [Fact]
    public async Task It_undoes_a_replica_count_that_the_previous_version_did_not_have()
    {
        await ApplyAsync(Version(1));
        await ApplyAsync(Version(1).Replace("  template:", "  replicas: 0\n  template:"));
        Assert.Equal(0, (int)(await node.GetAsync(WebPath)).Below("spec", "replicas")!);

        await RunAsync("rollback", "shop");

        Assert.Equal(1, (int)(await node.GetAsync(WebPath)).Below("spec", "replicas")!);
    }

    [Fact]
    public async Task It_restores_all_objects_and_a_second_one_goes_forward_again()
    {
        await ApplyAsync(Version(1));
        var template = (await node.Node.LookAsync()).Pods.Single().Id.Template;
        Assert.Contains("has no previous version", (await node.RunAsync("rollback", "shop")).Error);
        await ApplyAsync(Version(2));
        await node.Client.PatchAsync(WebPath, JsonNode.Parse("""{"metadata":{"labels":{"team":"a"}},"spec":{"replicas":2}}""")!, default);

        var back = await RunAsync("rollback", "shop", "--wait", "--timeout", "1m", "--json");

        Assert.Contains("PersistentVolumeClaim/shop/data-2 kept", JsonNode.Parse(back.Output)!.AsArray().Select(line => line.AsText()));
        Assert.Contains("Deployment/shop/web: 2 of 2 pods ready", back.Error);
        await AssertVersionAsync(1);
        Assert.All((await node.Node.LookAsync()).Pods.Where(pod => !pod.Deleting), pod => Assert.Equal(template, pod.Id.Template));
        Assert.Equal("a", (await node.GetAsync(WebPath)).Below("metadata", "labels", "team").AsText());
        Assert.DoesNotContain("replaced", (await ApplyAsync(Version(1))).Output);

        await RunAsync("rollback", "kubernetes/shop", "--namespace", "shop", "--server", $"{node.Url}");
        await AssertVersionAsync(2);
    }

    [Fact]
    public async Task An_apply_that_changes_no_file_keeps_the_previous_version()
    {
        await ApplyAsync(Version(1));
        await ApplyAsync(Version(2));
        await ApplyAsync(Version(2));
        await node.Client.DeleteAsync($"{Shop}/configmaps/only-2", default);
        await node.Client.PatchAsync($"{Shop}/configmaps/settings", JsonNode.Parse("""{"data":{"key-2":"0"}}""")!, default);
        await ApplyAsync(Version(2));

        await RunAsync("rollback", "shop");

        await AssertVersionAsync(1);
    }

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_half_applied_version_does_not_replace_the_previous_one(bool isFixed)
    {
        await ApplyAsync(Version(1));
        var quota = JsonNode.Parse("""{"metadata":{"name":"one"},"spec":{"hard":{"persistentvolumeclaims":"1"}}}""")!;
        await node.Client.PostAsync($"{Shop}/resourcequotas", quota, default);
        var rejected = await TryApplyAsync(Version(2));
        await node.Client.DeleteAsync($"{Shop}/resourcequotas/one", default);
        Assert.Contains("Secret/shop/login replaced", rejected.Output);
        Assert.Equal(1, rejected.ExitCode);
        if (isFixed) await ApplyAsync(Version(2));

        await RunAsync("rollback", "shop");

        await AssertVersionAsync(1);
    }

    [Fact]
    public async Task A_Secret_is_saved_only_in_a_Secret_of_its_own_namespace_and_goes_with_the_application()
    {
        static string Files(int number) => $"apiVersion: v1\nkind: Secret\nmetadata: {{ name: far, namespace: default }}\n"
            + $"stringData: {{ password: faraway{number} }}\n---\n{Version(number)}";
        await ApplyAsync(Files(1));
        await ApplyAsync(Files(2));

        var configMaps = (await node.GetAsync("api/v1/configmaps")).ToJsonString();
        string[] values = ["hunter1", Encoded("hunter1"), "faraway1", Encoded("faraway1")];
        Assert.All(values, value => Assert.DoesNotContain(value, configMaps));
        var saved = (await ContentAsync()).ToJsonString(JsonBytes.PlainOptions);
        Assert.Contains(Encoded("hunter1"), saved);
        Assert.DoesNotContain(Encoded("faraway1"), saved);
        await RunAsync("rollback", "shop");
        var far = await node.GetAsync("api/v1/namespaces/default/secrets/far");
        Assert.Equal(Encoded("faraway1"), far.Below("data", "password").AsText());

        await RunAsync("delete", "-f", FilePath, "--name", "shop", "-n", "shop");
        Assert.Empty((await node.GetAsync("api/v1/secrets"))["items"]!.AsArray());
    }

    [Fact]
    public async Task A_forged_version_writes_nothing_that_the_role_edit_could_not()
    {
        const string Role = "apiVersion: rbac.authorization.k8s.io/v1\nkind: Role\nmetadata: { name: reader, namespace: shop }";
        await ApplyAsync(Version(1));
        await ApplyAsync($"{Version(2)}\n---\n{Role}");
        var content = await ContentAsync();
        const string Elsewhere = "apiVersion: v1\nkind: Secret\nmetadata: { name: forged, namespace: default }";
        foreach (var forged in (string[])[Role.Replace("reader", "forged"), Elsewhere])
            content["objects"]!.AsArray().Add(ManifestReader.Read("forged", forged).Manifests[0].Root.DeepClone());
        using var packed = new MemoryStream();
        using (var gzip = new GZipStream(packed, CompressionMode.Compress)) gzip.Write(JsonBytes.Plain(content));
        var data = new JsonObject { ["content"] = Convert.ToBase64String(packed.ToArray()) };
        await node.Client.PatchAsync(Saved, new JsonObject { ["data"] = data }, default);

        Assert.Contains("Role/shop/reader kept", (await RunAsync("rollback", "shop")).Output);

        await AssertVersionAsync(1);
        Assert.DoesNotContain(await node.StoredAsync(), stored => stored.Contains("forged"));
        Assert.Contains("Role/shop/reader deleted", (await ApplyAsync(Version(1))).Output);
    }

    [Fact]
    public async Task A_version_that_cannot_be_saved_is_a_warning_and_no_older_one_is_restored_for_it()
    {
        static string Large(int number) => $"apiVersion: v1\nkind: ConfigMap\nmetadata: {{ name: large-{number} }}\nbinaryData: {{ a: "
            + $"'{Convert.ToBase64String(System.Security.Cryptography.RandomNumberGenerator.GetBytes(500_000))}' }}";
        await ApplyAsync(Version(1));
        await ApplyAsync($"{Large(1)}\n---\n{Large(2)}");

        Assert.Contains("warning: the previous version of shop was not saved", (await ApplyAsync(Version(3))).Error);

        Assert.Contains("has no previous version", (await node.RunAsync("rollback", "shop")).Error);
        await AssertVersionAsync(3);
    }

    [Fact]
    public async Task A_name_that_is_unknown_or_ambiguous_lists_the_choices()
    {
        await ApplyAsync(Version(1));
        await RunAsync("apply", "-f", FilePath, "--name", "shop", "-n", "staging");

        Assert.Contains("kubernetes/shop -n shop\n  kubernetes/shop -n staging", (await node.RunAsync("rollback", "shop")).Error);
        Assert.Contains("there is no application web", (await node.RunAsync("rollback", "web")).Error);
    }

    string FilePath => Path.Combine(folder.FullName, "shop.yaml");

    static string Encoded(string text) => Convert.ToBase64String(Encoding.UTF8.GetBytes(text));

    async Task<JsonNode> ContentAsync()
    {
        var packed = Convert.FromBase64String((await node.GetAsync(Saved)).Below("data", "content").AsText());
        using var gzip = new GZipStream(new MemoryStream(packed), CompressionMode.Decompress);
        return JsonNode.Parse(gzip)!;
    }

    async Task AssertVersionAsync(int number)
    {
        var names = (await node.GetAsync($"{Shop}/configmaps"))["items"]!.AsArray().Select(item => item.Below("metadata", "name").AsText());
        Assert.Equal([$"only-{number}"], names.Where(name => name.StartsWith("only-")));
        Assert.Equal($$"""{"key-{{number}}":"{{number}}"}""", (await node.GetAsync($"{Shop}/configmaps/settings"))["data"]!.ToJsonString());
        Assert.Equal(Encoded($"hunter{number}"), (await node.GetAsync($"{Shop}/secrets/login")).Below("data", "password").AsText());
        Assert.Contains($"\"port\":8{number}", (await node.GetAsync($"{Shop}/services/web")).ToJsonString());
        Assert.Contains($"web:{number}", (await node.GetAsync(WebPath))["spec"]!.ToJsonString());
        Assert.NotNull(await node.Client.FindAsync($"{Shop}/persistentvolumeclaims/data-1", default));
    }

    async Task<VerbRun> TryApplyAsync(string text)
    {
        await File.WriteAllTextAsync(FilePath, text);
        return await node.RunAsync("apply", "-f", FilePath, "--name", "shop", "-n", "shop");
    }

    async Task<VerbRun> ApplyAsync(string text) => Succeeded(await TryApplyAsync(text));

    async Task<VerbRun> RunAsync(params string[] arguments) => Succeeded(await node.RunAsync(arguments));

    static VerbRun Succeeded(VerbRun run)
    {
        Assert.True(run.ExitCode == 0, run.Error);
        return run;
    }
}
