using Gossip.Formats.Compose.Lookup;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Tests.Compose;

public sealed class ComposeBuildTests
{
    const string Web = "gossip.internal/app/web:build";

    static readonly string First = $"sha256:{new string('1', 64)}", Second = $"sha256:{new string('2', 64)}";

    [Fact]
    public void The_keys_of_build_become_single_arguments()
    {
        var (converted, builds) = Convert("""
            services:
              web:
                platform: linux/arm64
                build:
                  context: ./-src
                  dockerfile: docker/Web
                  target: final
                  args: ['A=$$(reboot); "x", y', FROM_ENV, UNSET]
                  labels: {team: --push}
                  extra_hosts: [db=10.0.0.1]
                  no_cache: yes
                  pull: false
                  ssh: [default]
                  additional_contexts: {lib: ../lib}
                  secrets: [key, {source: token, target: npm}]
            secrets:
              key: {file: key.pem}
              token: {environment: FROM_ENV}
            """, (".env", "FROM_ENV=hush"));

        var build = Assert.Single(builds);
        Assert.Empty(converted.Valid().Warnings);
        Assert.Equal(("web", Web, "/app/-src"), (build.Name, build.Image, build.Context));
        Assert.Equal(
            [
                "--build-context=lib=/lib", "--build-arg=A=$(reboot); \"x\", y", "--build-arg=FROM_ENV=hush", "--add-host=db:10.0.0.1",
                "--label=team=--push", "--no-cache", "--ssh=default", "--target=final",
                $"--file=/app/-src{Path.DirectorySeparatorChar}docker/Web",
                "--platform=linux/arm64", "--secret=id=key,src=/app/key.pem", "--secret=id=npm,env=GOSSIP_BUILD_SECRET_0",
            ],
            build.Options);
        Assert.Equal("hush", build.Environment["GOSSIP_BUILD_SECRET_0"]);
        Assert.DoesNotContain(converted.Objects, root => root["kind"].AsText() == "Secret");
    }

    [Theory]
    [InlineData("build: .", Web, true)]
    [InlineData("build: ., image: shop", "shop", false)]
    [InlineData("build: ., image: shop, pull_policy: build", Web, true)]
    [InlineData("build: ., image: shop, pull_policy: never", Web, true)]
    [InlineData("build: ., image: gossip.internal/shop/front", "gossip.internal/shop/front:latest", true)]
    public void A_service_with_an_image_is_built_only_on_request(string keys, string image, bool isBuilt)
    {
        var (converted, builds) = Convert($"services: {{web: {{{keys}}}}}");

        Assert.Equal($"'{image}'", converted.Template().At("spec/containers/0/image"));
        Assert.Equal((isBuilt ? 1 : 0, isBuilt ? 0 : 1), (builds.Count, converted.Warnings.Length));
    }

    [Fact]
    public async Task An_image_is_built_if_it_cannot_be_pulled_and_never_was()
    {
        const string Services = "web: {build: ., image: shop}, db: {build: ., image: db}, far: {build: ./absent, image: far}";
        var cluster = new FakeProjectCluster { Images = { ["db"] = FakeProjectCluster.Image('1') } };
        await cluster.ApplyAsync(Services);
        cluster.Images.Clear();
        var files = new MemoryFiles().Add("compose.yaml", $"services: {{{Services}}}");
        var project = Converted.Of(files, ["compose.yaml"], builds: new ImageBuilds()).Conversion.Project!;

        var unpullable = await new ProjectLookup(cluster, files, project).FindUnpullableAsync(default);
        var builds = new ImageBuilds { Unpullable = unpullable.Keys };

        Assert.Equal($"'{Web}'", Converted.Of(files, ["compose.yaml"], builds: builds).Template().At("spec/containers/0/image"));
        Assert.Equal("web", Assert.Single(builds.All).Name);
    }

    [Fact]
    public void A_new_digest_changes_the_services_that_run_it_or_restart_with_it()
    {
        var files = new MemoryFiles().Add("compose.yaml", """
            services:
              web: {build: ., image: shop, pull_policy: build}
              worker: {image: shop}
              proxy: {image: proxy, links: [web]}
              db: {image: db}
            """);
        Converted With(string digest) =>
            Converted.Of(files, ["compose.yaml"], builds: new ImageBuilds(new Dictionary<string, string> { [Web] = digest }));
        var (before, after) = (With(First), With(Second));

        Assert.Equal($"'{Web}@{First}'", before.Template("worker").At("spec/containers/0/image"));
        Assert.Equal(["web", "worker", "proxy"], ((string[])["web", "worker", "proxy", "db"])
            .Where(name => before.Template(name).ToJsonString() != after.Template(name).ToJsonString()));
    }

    [Theory]
    [InlineData("{contxt: .}", "is not a key of Compose")]
    [InlineData("[a]", "must be a path")]
    [InlineData("{target: [a]}", "must be a single value")]
    [InlineData("{no_cache: maybe}", "true or false")]
    [InlineData("{dockerfile: a, dockerfile_inline: b}", "remove one")]
    [InlineData("{secrets: [none]}", "needs a secret")]
    [InlineData("{secrets: [{source: none, target: 'a,src=/etc/shadow'}]}", "has a comma")]
    [InlineData("{additional_contexts: {base: 'service:base'}}", "names a service")]
    public void An_invalid_build_is_an_error(string build, string message) =>
        Assert.Contains(message, Assert.Single(Convert($"services: {{web: {{build: {build}}}}}").Converted.Errors));

    [Fact]
    public void A_Score_container_whose_image_is_a_dot_is_built_beside_its_file()
    {
        var files = new MemoryFiles()
            .Add("shop/score.yaml", "apiVersion: score.dev/v1b1\nmetadata: {name: web}\ncontainers: {main: {image: .}}");
        var builds = new ImageBuilds();

        var template = Converted.Of(files, ["shop/score.yaml"], builds: builds).Template();

        Assert.Equal("'gossip.internal/default/web/main:build'", template.At("spec/containers/0/image"));
        Assert.Equal("/app/shop", Assert.Single(builds.All).Context);
    }

    static (Converted Converted, IReadOnlyList<ImageBuild> Builds) Convert(string text, params (string Path, string Text)[] others)
    {
        var files = others.Aggregate(new MemoryFiles().Add("compose.yaml", text), (all, file) => all.Add(file.Path, file.Text));
        var builds = new ImageBuilds();
        return (Converted.Of(files, ["compose.yaml"], builds: builds), builds.All);
    }
}
