using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

public class SharedPodTests
{
    const string Notes = "metadata/annotations/gossip.dev~";

    const string Vpn = "  vpn: {image: vpn, container_name: tunnel, ports: ['80:80'], healthcheck: {test: ok}, tmpfs: /run}\n";

    [Theory, InlineData("service:vpn"), InlineData("container:tunnel")]
    public void A_service_joins_the_pod_of_its_networks_owner_with_its_volumes_and_gates(string mode)
    {
        var converted = Web(
            $"network_mode: '{mode}', tmpfs: /run, volumes: ['data:/data'], depends_on: {{vpn: {{condition: service_healthy}}, "
            + "db: {condition: service_started}}",
            Vpn + "  db: {image: db}\nvolumes: {data: }");
        var pod = converted.Template("vpn");
        Assert.Equal(["'vpn'", "'Always'", "'web'"],
            [pod.At("spec/initContainers/0/name"), pod.At("spec/initContainers/0/restartPolicy"), pod.At("spec/containers/0/name")]);
        Assert.NotEqual("", pod.At("spec/initContainers/0/startupProbe"));
        Assert.Equal(3, pod["spec"]!["volumes"]!.AsArray().Count);
        Assert.Equal(2, pod.At(Notes + "tmpfs").Split(',').Length);
        Assert.Equal(["'db'", ""], [pod.At(Notes + "after-started"), pod.At(Notes + "depends-on")]);
        Assert.Equal("'Recreate'", converted["Deployment", "vpn"].At("spec/strategy/type"));
        Assert.Equal(converted["Service", "vpn"].At("spec/selector"), converted["Service", "web"].At("spec/selector"));
        Assert.Equal(2, converted.Objects.Count(root => root.At("kind") == "'Deployment'"));
        Assert.Empty(converted.Warnings);
    }

    [Fact]
    public void The_pod_waits_neither_for_its_own_health_nor_for_a_service_that_waits_for_it()
    {
        var converted = Web("network_mode: 'service:vpn', depends_on: [db]", Vpn + "  db: {image: db, depends_on: [vpn]}");
        Assert.Equal("", converted.Template("vpn").At("spec/initContainers/0/startupProbe"));
        Assert.Equal("", converted.Template("vpn").At(Notes + "after-started"));
        Assert.Contains("'db' waits for this service's pod", Assert.Single(converted.Warnings), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("network_mode: 'service:vpn', ports: ['81:81']", "set it for 'vpn'")]
    [InlineData("network_mode: 'service:vpn', pid: host", "set it for 'vpn'")]
    [InlineData("network_mode: 'service:vpn', restart: 'no'", "one-off task")]
    [InlineData("network_mode: 'service:other'", "has no network of its own")]
    [InlineData("network_mode: 'service:web'", "another service of this project")]
    public void What_one_pod_cannot_do_is_an_error(string keys, string message) => Assert.Contains(
        message, Assert.Single(Web(keys, Vpn + "  other: {image: a, network_mode: 'service:vpn'}").Errors), StringComparison.Ordinal);
}
