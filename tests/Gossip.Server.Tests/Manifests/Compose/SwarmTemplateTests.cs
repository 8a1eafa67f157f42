using Gossip.Core.Pods.Configuration;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Tests.Compose.ComposeFile;

namespace Gossip.Formats.Tests.Compose;

public sealed class SwarmTemplateTests
{
    [Theory]
    [InlineData("{{.Node.Hostname}}", "<spec.nodeName>")]
    [InlineData("{{ .Service.Name }}.{{.Task.Slot}}.{{.Task.ID}}", "app_web.1.<metadata.name>")]
    [InlineData("{{ index .Service.Labels \"com.docker.stack.namespace\" }}_db", "app_db")]
    [InlineData("{{index .Service.Labels \"tier\"}} {{- .Node.ID -}} !", "gold<spec.nodeName>!")]
    [InlineData("$$(HOME)$${{.Node.Hostname}}", "$(HOME)$<spec.nodeName>")]
    [InlineData("{{\"{{\"}}.Service.Name}}", "{{.Service.Name}}")]
    [InlineData("{{\"{{\"}}x}}", "{{x}}")]
    [InlineData("{{range .Report}}{{.Name}} {{.Entry.Node.ID}}{{end}}", "{{range .Report}}{{.Name}} {{.Entry.Node.ID}}{{end}}")]
    public void A_variable_gets_the_value_that_Swarm_gives(string written, string expected)
    {
        var values = new Dictionary<string, string>();

        var container = Web($"environment: {{A: '{written}'}}, deploy: {{labels: {{tier: gold}}}}")
            .Template().Below("spec", "containers")![0]!;

        foreach (var variable in container["env"]!.AsArray())
            values[variable!["name"].AsText()] = variable.Below("valueFrom", "fieldRef", "fieldPath") is { } field
                ? $"<{field}>"
                : Expansion.Expand(variable["value"].AsText(), values);
        Assert.Equal(expected, values["A"]);
    }

    [Fact]
    public void A_name_that_is_built_from_the_stack_resolves() => Assert.Contains(
        "app_db", Web("environment: {A: '{{.Service.Name}}'}", "  db: {image: db}")["Service", "db"]
            .Annotation("gossip.dev/dns-aliases").Split(','));

    [Fact]
    public void A_host_name_is_completed_by_the_node()
    {
        var written = Web("hostname: '{{.Service.Name}}-{{.Node.Hostname}}'").Template()
            .Below("metadata", "annotations", "gossip.dev/hostname");

        Assert.Equal("app_web-n1", Core.Templates.DockerNetwork.Fill(written.AsText(), "n1", "web-0"));
    }

    [Theory]
    [InlineData("environment: {A: '{{.Node.Platform.OS}}'}", "cannot be filled in")]
    [InlineData("environment: {A: '{{.Node.Labels.zone}}'}", "cannot be filled in")]
    [InlineData("environment: {A: '{{lower .Node.Hostname}}'}", "cannot be filled in")]
    [InlineData("environment: {A: '{{.Task.Slot}}'}, scale: 2", "replicas have no numbers")]
    [InlineData("volumes: ['/srv/{{.Task.Slot}}:/data']", "a volume cannot have")]
    public void What_cannot_be_filled_in_is_an_error(string keys, string cause) => Assert.Contains(cause, Assert.Single(Web(keys).Errors));
}
