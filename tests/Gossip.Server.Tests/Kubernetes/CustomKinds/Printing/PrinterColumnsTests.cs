using System.Text.Json.Nodes;
using Gossip.Kubernetes.CustomKinds.Printing;

namespace Gossip.Kubernetes.Tests.CustomKinds.Printing;

/// <summary>PrinterColumnComparisonTests compares many more paths with Kubernetes.</summary>
public sealed class PrinterColumnsTests
{
    const string Thing = """{"labels": {"a.b/c": "dotted"}, "items": [{"n": 1}, {"n": 2, "on": true}], "deep": [[[[[[[[[[1]]]]]]]]]]}""";

    [Theory]
    [InlineData(".items[*].n", "1")]
    [InlineData(".items[-1:]", """{"n":2,"on":true}""")]
    [InlineData(".items[?(@.n>1)].on", "true")]
    [InlineData("..on", "true")]
    [InlineData(".labels['a.b/c']", "dotted")] // Kubernetes needs a backslash before the dot
    [InlineData(".items[2]", null)]
    [InlineData(".items[", null)]
    [InlineData(".items[99999999999999999999]", null)]
    [InlineData(""".items[?(@.n=="\q")]""", null)]
    public void A_cell_shows_the_first_match_or_nothing(string path, string? expected) => Assert.Equal(expected, Cell(path));

    [Fact]
    public void A_path_that_visits_too_many_values_gives_an_empty_cell()
    {
        Assert.Equal("1", Cell(".deep" + string.Concat(Enumerable.Repeat("[0,0]", 10))));
        Assert.Null(Cell(".deep" + string.Concat(Enumerable.Repeat("[0,0,0,0,0,0,0,0,0,0]", 10))));
    }

    static string? Cell(string path)
    {
        var version = new JsonObject { ["additionalPrinterColumns"] = new JsonArray(new JsonObject { ["jsonPath"] = path }) };
        return PrinterColumns.Of(version)[1].Cell(JsonNode.Parse(Thing)!.AsObject(), default)?.ToString();
    }
}
