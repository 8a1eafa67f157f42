using System.Text.Json.Nodes;
using Gossip.Kubernetes.CustomKinds;

namespace Gossip.Kubernetes.Tests.CustomKinds;

public sealed class FieldPathTests
{
    [Theory]
    [InlineData("", "")]
    [InlineData(".spec.size", "spec|size")]
    [InlineData(".labels['a.b/c'].size", "labels|a.b/c|size")]
    [InlineData(@"['it\'s']", "it's")]
    [InlineData("spec", null)]
    [InlineData(".items[0]", null)]
    [InlineData(".labels['a", null)]
    [InlineData(".labels['a']b", null)]
    public void A_definition_names_fields_with_dots_or_in_quotes(string path, string? names) =>
        Assert.Equal(names, FieldPath.Parse(path) is { } parsed ? string.Join('|', parsed) : null);

    [Theory]
    [InlineData("items[1].size", "2")]
    [InlineData("items[2]", null)]
    [InlineData("labels[a.b/c]", "3")]
    [InlineData("labels.0", "4")]
    [InlineData("[x.y]", "5")]
    [InlineData("labels[a.b", null)]
    public void The_field_of_an_error_is_found(string field, string? value)
    {
        var document = JsonNode.Parse("""{"items": [{"size": 1}, {"size": 2}], "labels": {"a.b/c": 3, "0": 4}, "x.y": 5}""");

        Assert.Equal(value, FieldPath.Find(document, field)?.ToJsonString());
    }
}
