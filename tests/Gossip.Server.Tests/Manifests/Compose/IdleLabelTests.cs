using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

public class IdleLabelTests
{
    const string Label = "labels: {gossip.dev/idle-timeout: 5m}", Annotation = "metadata/annotations/gossip.dev~idle-timeout";

    [Theory, InlineData(Label), InlineData($"deploy: {{{Label}}}"), InlineData("labels: [gossip.dev/idle-timeout=5m]")]
    public void The_label_is_the_deployments_annotation_and_changes_no_pod(string keys)
    {
        const string Dependent = "  app: {image: app, depends_on: {web: {condition: service_started, restart: true}}}";
        var sleeping = Web($"ports: ['8000:80'], {keys}", Dependent);
        var plain = Web("ports: ['8000:80']", Dependent);
        Assert.Equal("'5m'", sleeping["Deployment", "web"].At(Annotation));
        Assert.All(["web", "app"], name => Assert.Equal(plain["Deployment", name].At("spec"), sleeping["Deployment", name].At("spec")));
        Assert.Empty(sleeping.Warnings);
    }

    [Fact]
    public void A_bad_value_is_an_error_and_an_empty_one_turns_it_off()
    {
        Assert.Contains("such as 30s", Assert.Single(Web("labels: {gossip.dev/idle-timeout: 5}").Errors), StringComparison.Ordinal);
        Assert.Equal("", Web("labels: {gossip.dev/idle-timeout: ''}")["Deployment", "web"].At(Annotation));
    }

    [Theory]
    [InlineData("deploy: {mode: replicated-job}", "one-off")]
    [InlineData("deploy: {mode: global}", "global")]
    [InlineData("deploy: {endpoint_mode: dnsrr}", "dnsrr")]
    [InlineData("network_mode: host", "network_mode: host")]
    [InlineData("network_mode: 'service:vpn'", "pod of 'vpn'")]
    public void A_service_that_cannot_sleep_gets_a_warning(string keys, string warning)
    {
        var converted = Web($"{Label}, {keys}", "  vpn: {image: vpn}").Valid();
        Assert.Contains(warning, Assert.Single(converted.Warnings), StringComparison.Ordinal);
        Assert.All(converted.Objects, root => Assert.Equal("", root.At(Annotation)));
    }

    [Fact]
    public void A_port_on_loopback_becomes_a_service_that_opens_nothing_else()
    {
        var converted = Web($"{Label}, ports: ['127.0.0.1:8000:80']");
        Assert.Equal("'loopback'", converted["Service", "web-loopback"].At("metadata/annotations/gossip.dev~published"));
        Assert.Equal("", converted["Service", "web-loopback"].At("spec/type"));
        Assert.Equal("[{'containerPort':80}]", converted.Template().At("spec/containers/0/ports"));
        Assert.Single(converted.Objects, root => root.At("kind") == "'NetworkPolicy'");
        Assert.Empty(converted.Warnings);
    }

    [Theory, InlineData("'[::1]:8000:80'"), InlineData("'22:22'"), InlineData("{target: 80, published: 8000, mode: host}")]
    public void Another_host_port_keeps_it_awake(string port) => Assert.Contains(
        Web($"{Label}, ports: [{port}]").Warnings, warning => warning.Contains("keeps the service awake", StringComparison.Ordinal));
}
