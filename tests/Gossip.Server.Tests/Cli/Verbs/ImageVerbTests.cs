using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Cli.Pushing;
using Gossip.Images.Formats;

namespace Gossip.Cli.Tests.Verbs;

/// <summary><c>gossip image</c> against a real node. A layer here is any text: nothing unpacks it.</summary>
[Collection<ChangesTheProcess>]
public sealed class ImageVerbTests(ImageVerbTests.Cluster cluster) : IClassFixture<ImageVerbTests.Cluster>
{
    public sealed class Cluster : IAsyncLifetime
    {
        public DirectoryInfo Files { get; } = Directory.CreateTempSubdirectory("gossip-image-");

        internal ServedNode Node { get; private set; } = null!;

        public async ValueTask InitializeAsync() => Node = await ServedNode.StartAsync(configure: options =>
        {
            options.DataFolder = Path.Combine(Files.FullName, "data");
            options.UseImages();
        });

        public async ValueTask DisposeAsync()
        {
            await Node.DisposeAsync();
            Files.Delete(recursive: true);
        }
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_saved_image_goes_under_its_own_names_and_sends_only_what_is_missing(bool gzip)
    {
        var (layer, name) = ($"layer {gzip}", gzip ? "packed" : "plain");
        var archive = Tar(gzip,
            ("./a/layer.tar", layer), ("b/layer.tar", "->../a/layer.tar"), ("c.json", Config(layer, layer)),
            ("manifest.json", $$"""
                [{"Config":"c.json","RepoTags":["docker.io/library/{{name}}:1","localhost:5000/shop/{{name}}"],
                  "Layers":["a/layer.tar","b/layer.tar"]}]
                """));

        var pushed = (await JsonAsync("image", "push", archive)).AsArray();

        Assert.Equal([$"gossip.internal/{name}:1", $"gossip.internal/shop/{name}:latest"], pushed.Select(each => (string?)each!["image"]));
        Assert.Equal([layer.Length + Config(layer, layer).Length, 0], pushed.Select(each => (int)each!["sent"]!));
        Assert.Equal($"gossip.internal/{name}:2\n", (await cluster.Node.RunAsync("image", "push", archive, $"{name}:2")).Output);
        var digest = ((string)pushed[0]!["digest"]!)[7..19];
        Assert.Matches($@"gossip.internal/{name}:2 +{digest} +\d+ B +\d+s +1", (await cluster.Node.RunAsync("image", "list")).Output);
    }

    [Fact]
    public async Task A_layout_keeps_its_digests_and_loses_only_the_platforms_that_it_lacks()
    {
        var (here, absent) = (Manifest("amd"), Manifest("arm"));
        var index = $$"""{"schemaVersion":2,"manifests":[{{Entry(here)}},{{Entry(absent)}}]}""";
        var layout = Layout(
            $"{Entry(here, "single")},{Entry(index, "multi", MediaTypes.OciIndex)}", "amd", Config("amd"), here, absent, index);

        Assert.Equal(DigestOf(here), (string?)(await JsonAsync("image", "push", layout, "oci:single"))[0]!["digest"]);
        await JsonAsync("image", "push", layout, "oci:multi");

        var stored = await cluster.Node.GetAsync("v2/oci/manifests/multi");
        Assert.Equal(DigestOf(here), (string?)Assert.Single(stored["manifests"]!.AsArray())!["digest"]);
        await FailsAsync(2, "has no name", "image", "push", layout);
        await FailsAsync(2, "has 2 images", "image", "push", layout, "oci:other");
    }

    [Fact]
    public async Task A_bad_source_is_explained()
    {
        const string Listing = """[{"Config":"c.json","Layers":["l"]}]""";
        var cut = Tar(false, ("l", new string('x', 5000)));
        File.WriteAllBytes(cut, File.ReadAllBytes(cut)[..3000]);
        var text = Path.Combine(cluster.Files.FullName, "text");
        File.WriteAllText(text, "hello");
        var damaged = Layout(Entry(Manifest("bad")), "bad", Config("bad"), Manifest("bad"));
        File.WriteAllText($"{damaged}/blobs/{DigestOf("bad").Replace(':', '/')}", "BAD");

        await FailsAsync(2, "cut short", "image", "push", cut, "a");
        await FailsAsync(2, "not a tar file", "image", "push", text, "a");
        await FailsAsync(2, "no such file", "image", "push", "absent.tar", "a");
        await FailsAsync(2, "no index.json or manifest.json", "image", "push", Tar(true, ("bin/sh", "")), "a");
        await FailsAsync(2, "not a usable", "image", "push", Tar(false, ("manifest.json", "[1]")), "a");
        await FailsAsync(2, "lacks the file 'l'", "image", "push", Tar(false, ("manifest.json", Listing), ("c.json", Config("a"))), "a");
        await FailsAsync(2, "is damaged", "image", "push",
            Tar(false, ("manifest.json", Listing), ("c.json", Config("a")), ("l", "b")), "a");
        await FailsAsync(2, "lacks the blob", "image", "push", Layout(Entry(Manifest("a")), Manifest("a")), "a");
        await FailsAsync(1, "has the digest", "image", "push", damaged, "a");
        await FailsAsync(2, "not an image name", "image", "push", damaged, "Shop/web");
        await FailsAsync(1, "no users", "image", "login");
        await FailsAsync(1, "cannot reach", "image", "--server", "http://127.0.0.1:1");
    }

    [Fact]
    public async Task An_image_in_use_is_removed_only_by_force()
    {
        var manifest = Manifest("used");
        var layout = Layout(Entry(manifest), "used", Config("used"), manifest);
        foreach (var name in (string[])["used:1", "used:2", "used:3", "pinned:1"]) await JsonAsync("image", "push", layout, name);
        foreach (var (name, image) in ((string, string)[])[("tag", "used:1"), ("digest", $"pinned:old@{DigestOf(manifest)}")])
            await cluster.Node.Client.PostAsync("apis/apps/v1/namespaces/default/deployments", JsonNode.Parse($$"""
                { "metadata":{"name":"{{name}}"}, "spec":{ "replicas":0, "selector":{"matchLabels":{"a":"b"} },
                  "template":{ "metadata":{"labels":{"a":"b"} },
                    "spec":{"containers":[{"name":"c","image":"gossip.internal/{{image}}"}]} } } }
                """)!, default);

        await FailsAsync(1, "used by Deployment default/tag", "image", "remove", "used:1", "gossip.internal/used:2");
        await FailsAsync(1, "used by Deployment default/tag", "image", "remove", $"used@{DigestOf(manifest)[7..19]}");
        await FailsAsync(1, "used by Deployment default/digest", "image", "remove", "pinned:1");
        await FailsAsync(1, "has no image 2", "image", "remove", "used:2");
        await JsonAsync("image", "remove", "--force", $"used@{DigestOf(manifest)}", "pinned:1");

        Assert.DoesNotContain((await JsonAsync("image")).AsArray(), image => (string?)image!["digest"] == DigestOf(manifest));
    }

    [Fact]
    public async Task Removing_an_image_of_an_older_revision_warns()
    {
        const string Deployments = "apis/apps/v1/namespaces/default/deployments";
        var manifest = Manifest("older");
        var layout = Layout(Entry(manifest), "older", Config("older"), manifest);
        foreach (var name in (string[])["older:0", "older:1", "older:2"]) await JsonAsync("image", "push", layout, name);
        await cluster.Node.Client.PostAsync(Deployments, Deployment("older:1"), default);
        await cluster.Node.Client.PatchAsync($"{Deployments}/older", Deployment("older:2"), default);

        var named = await cluster.Node.RunAsync("image", "remove", "older:1");
        var unnamed = await cluster.Node.RunAsync("image", "remove", "older:0");

        Assert.Equal((0, 0), (named.ExitCode, unnamed.ExitCode));
        Assert.Contains("an older revision of Deployment default/older names it", named.Error);
        Assert.DoesNotContain("revision", unnamed.Error);

        static JsonNode Deployment(string image) => JsonNode.Parse($$"""
            { "metadata":{"name":"older"}, "spec":{ "replicas":0, "selector":{"matchLabels":{"a":"older"} },
              "template":{ "metadata":{"labels":{"a":"older"} },
                "spec":{"containers":[{"name":"c","image":"gossip.internal/{{image}}"}]} } } }
            """)!;
    }

    [Fact]
    public async Task Only_apply_builds_and_the_other_commands_show_the_last_build()
    {
        var file = Path.Combine(cluster.Files.CreateSubdirectory("built").FullName, "compose.yaml");
        File.WriteAllText(file, "services: {web: {build: .}}");
        var manifest = Manifest("built");
        Environment.SetEnvironmentVariable("GOSSIP_BUILDER", Path.Combine(cluster.Files.FullName, "no-builder"));
        try
        {
            await FailsAsync(1, "needs Docker or Podman", "apply", "-f", file);
            Assert.Contains("not built yet", (await cluster.Node.RunAsync("plan", "-f", file)).Error);
            await JsonAsync("image", "push", Layout(Entry(manifest), "built", Config("built"), manifest), "built/web:build");
            Assert.Contains($"gossip.internal/built/web:build@{DigestOf(manifest)}", (await JsonAsync("convert", "-f", file)).ToString());
            Assert.Equal(0, (await cluster.Node.RunAsync("apply", "--dry-run", "-f", file)).ExitCode);
            Assert.Equal(0, (await cluster.Node.RunAsync("delete", "-f", file)).ExitCode);
        }
        finally
        {
            Environment.SetEnvironmentVariable("GOSSIP_BUILDER", null);
        }
    }

    [Fact]
    public void A_login_keeps_the_rest_of_Dockers_configuration_and_respects_its_credential_helper()
    {
        var file = Path.Combine(cluster.Files.CreateSubdirectory("docker").FullName, "config.json");
        File.WriteAllText(file, """{"auths":{"other.test":{"auth":"eDp5"}},"credHelpers":{"kept:1":"absent"},"psFormat":"x"}""");
        Environment.SetEnvironmentVariable("DOCKER_CONFIG", Path.GetDirectoryName(file));
        try
        {
            Assert.Equal(file, new RegistryLogin("node:6443").SavePassword("secret"));
            var failure = Assert.Throws<CliFailure>(() => new RegistryLogin("kept:1").SavePassword("secret"));

            var config = JsonNode.Parse(File.ReadAllText(file))!;
            Assert.Contains("docker-credential-absent", failure.Message, StringComparison.Ordinal);
            Assert.Equal(["other.test", "node:6443"], config["auths"]!.AsObject().Select(entry => entry.Key));
            Assert.Equal("gossip:secret"u8, Convert.FromBase64String((string)config["auths"]!["node:6443"]!["auth"]!));
            Assert.Equal("x", (string?)config["psFormat"]);
        }
        finally
        {
            Environment.SetEnvironmentVariable("DOCKER_CONFIG", null);
        }
    }

    async Task<JsonNode> JsonAsync(params string[] arguments)
    {
        var run = await cluster.Node.RunAsync([.. arguments, "--json"]);
        Assert.True(run.ExitCode == 0, run.Error);
        return JsonNode.Parse(run.Output)!;
    }

    async Task FailsAsync(int code, string message, params string[] arguments)
    {
        var run = await cluster.Node.RunAsync(arguments);
        Assert.True(run.ExitCode == code && run.Error.Contains(message, StringComparison.Ordinal), run.ToString());
    }

    static string DigestOf(string text) => Digest.Of(Encoding.UTF8.GetBytes(text)).ToString();

    static string Config(params string[] layers) => $$"""
        {"os":"linux","architecture":"amd64",
         "rootfs":{"type":"layers","diff_ids":[{{string.Join(',', layers.Select(layer => $"\"{DigestOf(layer)}\""))}}]} }
        """;

    static string Manifest(string layer) => $$"""
        {"schemaVersion":2,"config":{{Entry(Config(layer), type: MediaTypes.OciConfig)}},
         "layers":[{{Entry(layer, type: MediaTypes.OciLayer)}}]}
        """;

    static string Entry(string content, string? tag = null, string type = MediaTypes.OciManifest) => new JsonObject
    {
        ["mediaType"] = type,
        ["digest"] = DigestOf(content),
        ["size"] = content.Length,
        ["annotations"] = tag is null ? [] : new JsonObject { ["org.opencontainers.image.ref.name"] = tag },
    }.ToJsonString();

    string Layout(string entries, params string[] blobs)
    {
        var directory = cluster.Files.CreateSubdirectory(Guid.NewGuid().ToString()).FullName;
        File.WriteAllText($"{directory}/oci-layout", """{"imageLayoutVersion":"1.0.0"}""");
        File.WriteAllText($"{directory}/index.json", $$"""{"schemaVersion":2,"manifests":[{{entries}}]}""");
        Directory.CreateDirectory($"{directory}/blobs/sha256");
        foreach (var blob in blobs) File.WriteAllText($"{directory}/blobs/{DigestOf(blob).Replace(':', '/')}", blob);
        return directory;
    }

    /// <param name="entries">A text that starts with an arrow is the target of a link.</param>
    string Tar(bool gzip, params (string Name, string Text)[] entries)
    {
        var path = Path.Combine(cluster.Files.FullName, Guid.NewGuid().ToString());
        using var writer = new TarWriter(gzip ? new GZipStream(File.Create(path), CompressionLevel.Fastest) : File.Create(path));
        foreach (var (name, text) in entries)
            writer.WriteEntry(text is ['-', '>', .. var target]
                ? new PaxTarEntry(TarEntryType.SymbolicLink, name) { LinkName = target }
                : new PaxTarEntry(TarEntryType.RegularFile, name) { DataStream = new MemoryStream(Encoding.UTF8.GetBytes(text)) });
        return path;
    }
}
