using System.Text;
using Gossip.Core.Pods.Configuration;
using Gossip.Core.Ports;
using Gossip.Core.Templates;

namespace Gossip.Runtimes.Docker.Tests;

public sealed class ImagesTests
{
    const string Digest = "sha256:0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef";

    [Theory]
    [InlineData("redis", "redis", "latest")]
    [InlineData("team/app:v1.2_x", "team/app", "v1.2_x")]
    [InlineData("registry.k8s.io/redis:e2e", "registry.k8s.io/redis", "e2e")]
    [InlineData("host:5000/a/b", "host:5000/a/b", "latest")]
    [InlineData("localhost/a:1", "localhost/a", "1")]
    [InlineData("quay.io/a@" + Digest, "quay.io/a", Digest)]
    [InlineData("quay.io/a:1@" + Digest, "quay.io/a", Digest)]
    public void A_pull_names_repository_and_version(string text, string repository, string version) =>
        Assert.Equal((repository, version), Images.PullOf(Read(text)));

    [Theory]
    [InlineData("")]
    [InlineData("Upper")]
    [InlineData("a b")]
    [InlineData("a:")]
    [InlineData("a/")]
    [InlineData("/a")]
    [InlineData("a//b")]
    [InlineData("-a")]
    [InlineData("a@sha256:short")]
    [InlineData("a:tag:tag")]
    [InlineData("https://host/a")]
    [InlineData("a\n")]
    public void What_is_no_name_is_not_read(string text) => Assert.False(ImageName.TryRead(text, out _));

    [Theory]
    [InlineData("redis", "docker.io", true)]
    [InlineData("redis", "https://index.docker.io/v1/", true)]
    [InlineData("redis", "quay.io", false)]
    [InlineData("host:5000/a", "host:5000", true)]
    [InlineData("host:5000/a", "http://HOST:5000/v2/", true)]
    [InlineData("host:5000/a", "host", false)]
    [InlineData("evil.io/docker.io/a", "docker.io", false)]
    [InlineData("index.docker.io/library/redis", "docker.io", true)]
    [InlineData("registry-1.docker.io/library/redis", "docker.io", true)]
    [InlineData("host.io:5000/a", "host.io:5001", false)]
    [InlineData("host.io/a", "host.io:5000", false)]
    [InlineData("eu.gcr.io/a", "*.gcr.io", true)]
    [InlineData("eu-docker.pkg.dev/a", "*-docker.pkg.*", true)]
    [InlineData("gcr.io/a", "*.gcr.io", false)]
    [InlineData("a.eu.gcr.io/a", "*.gcr.io", false)]
    [InlineData("eu.gcr.io.evil.io/a", "*.gcr.io", false)]
    [InlineData("[::1]:5000/a", "[::1]:5000", true)]
    public void Credentials_go_to_the_registry_that_they_are_for_and_no_other(string image, string registry, bool are) =>
        Assert.Equal(are, RegistryKeyring.For(Read(image), [new RegistryCredential(registry, "user", "")]).Count == 1);

    [Theory]
    [InlineData("git.example/red/app:1", "app red host second wildcard")]
    [InlineData("git.example/blue/app", "host second wildcard")]
    [InlineData("redis", "official")]
    [InlineData("team/app", "")]
    [InlineData("quay.io/red/app", "")]
    public async Task Every_matching_credential_is_tried_longest_path_first(string image, string users)
    {
        static RegistryCredential At(string host, string path, string user) => new(host, user, "secret") { Path = path };
        await using var fake = new FakeEngine
        {
            Override = (route, _) => route == "POST /images/create" ? FakeEngine.Json(500, "denied")
                : route == $"GET /images/{image}/json" ? FakeEngine.Json(404, "") : null,
        };
        await fake.StartAsync();
        await fake.RunAsync(
            image, "", At("*.example", "", "wildcard"), At("git.example", "", "host"), At("git.example", "red", "red"),
            At("git.example", "", "second"), At("git.example", "red/app", "app"), At("docker.io", "library", "official"));

        var tried = fake.Requests.Where(one => one.Path.EndsWith("/images/create", StringComparison.Ordinal))
            .Select(one => Encoding.UTF8.GetString(Convert.FromBase64String(one.Headers["X-Registry-Auth"].Replace('-', '+'))))
            .Select(auth => (string?)System.Text.Json.Nodes.JsonNode.Parse(auth)!["username"] ?? "");
        Assert.Equal(users.Split(' '), tried); // an empty name is the anonymous pull
        Assert.EndsWith(": denied", (await fake.Reports.Await<ContainerNotStarted>()).Message);
    }

    static ImageName Read(string text)
    {
        Assert.True(ImageName.TryRead(text, out var name));
        return name;
    }
}
