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
}
