using System.Text.Json.Nodes;
using Gossip.Kubernetes.Dashboard.Details;

namespace Gossip.Kubernetes.Tests.Dashboard;

public sealed class TemplateChangesTests
{
    const string Template = """
        {"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [
          {"name": "main", "image": "shop:1", "args": ["--key=a"], "env": [{"name": "TOKEN", "value": "secret"}],
           "resources": {"limits": {"memory": "1Gi"}}}]}}
        """;

    [Theory]
    [InlineData("shop:1", "shop:2", "containers[main].image: shop:1 → shop:2")]
    [InlineData("1Gi", "2Gi", "containers[main].resources.limits.memory: 1Gi → 2Gi")]
    [InlineData("secret", "other", "containers[main].env[TOKEN] changed")]
    [InlineData("--key=a", "--key=b", "containers[main].args changed")]
    [InlineData("TOKEN", "KEY", "containers[main].env[TOKEN] removed; containers[main].env[KEY] added")]
    [InlineData("\"containers\": [", """ "containers": [{"name": "proxy", "image": "a"},""", "containers[proxy] added")]
    [InlineData("\"labels\"", """ "annotations": {"kubectl.kubernetes.io/restartedAt": "now"}, "labels" """, "a restart")]
    [InlineData("web", "web", "")]
    public void A_change_names_its_field_and_shows_no_value_that_may_be_a_credential(string old, string replacement, string expected) =>
        Assert.Equal(
            expected,
            string.Join("; ", TemplateChanges.Between(JsonNode.Parse(Template), JsonNode.Parse(Template.Replace(old, replacement)))));
}
