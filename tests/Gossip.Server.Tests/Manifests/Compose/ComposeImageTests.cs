using Gossip.Core.Ports;
using static Gossip.Formats.Tests.Compose.ComposeFile;
using static Gossip.Formats.Tests.Compose.FakeProjectCluster;

namespace Gossip.Formats.Tests.Compose;

/// <summary>Which image a tag stands for, and what the image says about health.</summary>
public class ComposeImageTests
{
    const string Main = "spec/containers/0/", StartCheck = "metadata/annotations/start-check.gossip.dev~web";

    static readonly ImageHealthCheck Check = new(["CMD", "ok"], TimeSpan.FromSeconds(7), default, TimeSpan.FromMinutes(1), default, 5);

    readonly FakeProjectCluster cluster = new();

    [Theory]
    [InlineData("Registry", "", false, false)]
    [InlineData("Registry", "", true, true)]
    [InlineData("Registry", "pull_policy: always", false, true)]
    [InlineData("Pushed", "", false, true)]
    [InlineData("Pushed", "pull_policy: never", false, true)]
    [InlineData("Engine", "", false, true)]
    public async Task A_new_image_under_a_tag_is_deployed_when_Compose_would(string origin, string keys, bool pull, bool isDeployed)
    {
        var service = $"web: {{image: 'web:1', {keys}}}";
        cluster.Images["web:1"] = Image('1', Enum.Parse<ImageOrigin>(origin));
        var first = (await cluster.ApplyAsync(service)).Template();
        Assert.Equal(first.ToJsonString(), (await cluster.ApplyAsync(service, pull)).Template().ToJsonString());
        Assert.Equal(origin == "Engine" ? "'web:1'" : $"'web:1@{Image('1').Digest}'", first.At(Main + "image"));

        cluster.Images["web:1"] = Image('2', Enum.Parse<ImageOrigin>(origin));
        var second = await cluster.ApplyAsync(service, pull);
        Assert.Equal(isDeployed, first.ToJsonString() != second.Template().ToJsonString());
        Assert.Equal(!isDeployed, second.Warnings.Any(warning => warning.Contains("has a newer image")));
    }

    [Fact]
    public async Task An_image_that_cannot_be_read_is_applied_by_its_tag_with_a_warning()
    {
        var converted = await cluster.ApplyAsync("web: {image: 'web:1'}");
        Assert.Equal("'web:1'", converted.Template().At(Main + "image"));
        Assert.Contains("services.web.image: cannot be read: the registry is down", Assert.Single(converted.Warnings));
    }

    [Theory]
    [InlineData("", "{'exec':{'command':['ok']},'periodSeconds':7,'timeoutSeconds':30,'failureThreshold':5}")]
    [InlineData("healthcheck: {interval: 3s}", "{'exec':{'command':['ok']},'periodSeconds':3,'timeoutSeconds':30,'failureThreshold':5}")]
    [InlineData("healthcheck: {test: [CMD, a]}", "{'exec':{'command':['a']},'periodSeconds':7,'timeoutSeconds':30,'failureThreshold':5}")]
    [InlineData("healthcheck: {disable: true}", "")]
    [InlineData("healthcheck: {test: [NONE]}", "")]
    public async Task The_file_overrides_the_images_health_check_field_by_field(string keys, string probe)
    {
        cluster.Images["web"] = Image('1') with { HealthCheck = Check };
        var converted = await cluster.ApplyAsync($"web: {{image: web, {keys}}}");
        Assert.Equal(probe, converted.Template().At(Main + "readinessProbe"));
        Assert.Equal(probe == "" ? "" : "'60s'", converted.Template().At("metadata/annotations/gossip.dev~start-period"));
        Assert.Empty(converted.Warnings);
    }

    [Theory]
    [InlineData("ports: ['8000:80', '53:53/udp'], expose: [9]", "'80'")]
    [InlineData("expose: [9]", "'optional:9,3000'")]
    [InlineData("ports: ['8000:80'], healthcheck: {disable: true}", "''")]
    [InlineData("healthcheck: {test: ok}", "")]
    public async Task Without_a_health_check_the_ports_must_accept_connections(string keys, string terms)
    {
        cluster.Images["web"] = Image('1') with { Ports = ["3000/tcp", "5353/udp"] };
        Assert.Equal(terms, (await cluster.ApplyAsync($"web: {{image: web, {keys}}}")).Template().At(StartCheck));
    }

    [Theory, InlineData("tty: true", "{'rollingUpdate':{'maxUnavailable':0}}"), InlineData("command: [work]", "")]
    public async Task A_service_that_runs_its_images_server_may_move_start_first(string keys, string strategy)
    {
        cluster.Images["web"] = Image('1') with { Ports = ["3000/tcp"] };
        Assert.Equal(strategy, (await cluster.ApplyAsync($"web: {{image: web, {keys}}}"))["Deployment", "web"].At("spec/strategy"));
    }

    [Fact]
    public async Task Waiting_for_the_health_of_a_service_that_has_no_check_gets_a_warning()
    {
        const string Services = "db: {image: db}, web: {image: plain, depends_on: {db: {condition: service_healthy}}}";
        cluster.Images["db"] = Image('1', ImageOrigin.Pushed);
        Assert.Contains("give that service a healthcheck", Assert.Single((await cluster.ApplyAsync(Services)).Warnings));
        cluster.Images["db"] = Image('2', ImageOrigin.Pushed) with { HealthCheck = Check };
        Assert.Empty((await cluster.ApplyAsync(Services)).Warnings);
    }
}
