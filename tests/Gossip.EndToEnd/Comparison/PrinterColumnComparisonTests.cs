using System.Text.Json.Nodes;
using Gossip.EndToEnd.Machines;

namespace Gossip.EndToEnd.Comparison;

/// <summary>The same printer columns on a real kube-apiserver and on a node.</summary>
[SystemTest]
[Costly("ApiComparisonTests")]
public sealed class PrinterColumnComparisonTests
{
    const string Thing = """
        {"apiVersion": "example.com/v1", "kind": "Thing", "metadata": {"name": "t", "labels": {"a.b/c": "dotted", "plain": "p"}},
         "spec": {"text": "a <b>", "empty": "", "yes": true, "no": false, "nulls": [null], "whole": 3, "round": 2.0, "minus": -2.7,
           "large": 12345678901234, "million": 1234567.5, "small": 0.00001, "tiny": 1e-9, "huge": 1e30, "digits": "7", "a b": "spaced",
           "old": "2001-02-03T04:05:06Z", "zoned": "2001-02-03T04:05:06.789+02:00", "day": "2001-02-03", "future": "2999-01-01T00:00:00Z",
           "zero": "0001-01-01T00:00:00Z", "none": [], "nothing": {}, "one": {"only": {"deep": "found"}},
           "map": {"z": 1, "a": ["<é>&\"\\\n", 1.5, 0.00001, 1e-9, null, true], "B": {}},
           "numbers": [1, 2, 3, 4, 5], "grid": [[1, 2], [3]], "gaps": [[], [8]], "mixed": [{"v": 1}, {"v": "s"}],
           "items": [{"name": "a", "n": 1, "f": 0.5, "on": false, "same": 2, "tags": ["x"]},
                     {"name": "b)", "n": 2, "f": 1.5, "on": true, "same": 2, "tags": ["y", "z"], "sub": {"key": "k"}},
                     {"name": "it's", "n": 3, "f": 2.5, "on": true, "same": 2, "extra": "e"}]}}
        """;

    static readonly string[] Paths = """
        .spec.text | .spec.empty | .spec.yes | .spec.no | .spec.nulls[0] | .spec.whole | .spec.round | .spec.minus | .spec.large
        .spec.million | .spec.small | .spec.tiny | .spec.digits | .spec.old | .spec.zoned | .spec.day | .spec.future | .spec.zero
        .spec.none | .spec.nothing | .spec.map | .spec.numbers | .spec.missing | .spec.text.below | .spec.nulls[0].below | .spec.a\ b
        .metadata.labels.a\.b/c | .metadata.labels['a\.b/c'] | .metadata.labels['plain'] | .spec['one.only'].deep | .spec.text}{.spec.yes
        .spec['missing','text'] | .spec['whole', 'text'] | .spec.one.* | .spec.one.*.deep | .spec.numbers.* | .spec.one[*] | .spec.whole.*
        .spec.numbers[0] | .spec.numbers[4] | .spec.numbers[5] | .spec.numbers[-1] | .spec.numbers[-2] | .spec.numbers[-6]
        .spec.numbers[*] | .spec.numbers[:] | .spec.numbers[] | .spec.numbers[1:] | .spec.numbers[-1:] | .spec.numbers[:2]
        .spec.numbers[1:-1] | .spec.numbers[2:2] | .spec.numbers[3:1] | .spec.numbers[1:9] | .spec.numbers[1::2] | .spec.numbers[::0]
        .spec.numbers[::-1] | .spec.numbers[3,0] | .spec.numbers[0,9] | .spec.numbers[2:2,4] | .spec.numbers.[0] | .spec.none[0]
        .spec.none[*] | .spec.none[-1:] | .spec.nulls[0][0] | .spec.text[0] | .spec.grid[*][0] | .spec.grid[*][1] | .spec.grid[-1][-1]
        .spec.gaps[*][*] | .spec.items[*].name | .spec.items[*].extra | .spec.items[::2].sub | .spec.items[*].tags[*] | .spec.items[1]
        ..deep | .spec..key | .spec.items..name | .spec.one.. | .spec.text.. | .spec.whole.. | .spec.one...deep | .spec.grid..[0]
        .spec.items[?(@.name=="a")].n | .spec.items[?(@.name == 'b)')].n | .spec.items[?(@.name=="it's")].n
        .spec.items[?(@.name=='it\'s')].n | .spec.items[?(@.name=="\u0061")].n | .spec.items[?(@.name!="a")].n
        .spec.items[?(@.name>"a")].n | .spec.items[?(@.n==2)].name | .spec.items[?(@.n!=1)].name | .spec.items[?(@.n<2)].name
        .spec.items[?(@.n<=0)].name | .spec.items[?(@.n>2)].name | .spec.items[?(@.n>=2)].name | .spec.items[?(@.n>-1)].name
        .spec.items[?(2<@.n)].name | .spec.items[?(@.f>1.0)].name | .spec.items[?(@.f==2.5)].name | .spec.items[?(@.f>1)].name
        .spec.items[?(@.n>1.0)].name | .spec.items[?(@.n=="2")].name | .spec.items[?(@.on==true)].name | .spec.items[?(@.on!=true)].name
        .spec.items[?(@.on>false)].name | .spec.items[?(@.n==@.same)].name | .spec.items[?(@.extra)].name | .spec.items[?(@.on)].name
        .spec.items[?(@.sub.key=="k")].name | .spec.items[?(@.tags[0]=="y")].name | .spec.items[?(@.tags[*]=="x")].name
        .spec.items[?(@.tags[1])].name | .spec.items[?(@.extra!="x")].name | .spec.items[?(@.n=2)].name | .spec.items[?(@['n']==3)].name
        .spec.items[?(@.n>1)].tags[-1] | .spec.numbers[?(@>3)] | .spec.mixed[?(@.v==1)].v | .spec.one[?(@.deep)] | .spec.nulls[0][?(@.a)]
        .spec.items[?(@.name==a)].n | .spec.text .spec.whole | .spec.text "literal" | .spec.missing "literal" | .
        """.Split([" | ", "\n"], StringSplitOptions.TrimEntries);

    [Fact]
    public async Task Every_path_and_type_gives_the_cell_that_Kubernetes_gives()
    {
        Assert.SkipWhen(RealKubernetes.Obstacle is not null, RealKubernetes.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var twins = new ApiTwins(link);
        await twins.StartAsync();
        string[] types = ["string", "integer", "number", "boolean", "date"];
        var columns = types.SelectMany(type => Paths.Select(path => (Type: type, Path: path)))
            .Append((Type: "string", Path: ".spec.huge")).Append((Type: "number", Path: ".spec.huge")).ToArray();
        await twins.DefineAsync("Thing", new JsonObject
        {
            ["schema"] = JsonNode.Parse("""{"openAPIV3Schema": {"type": "object", "x-kubernetes-preserve-unknown-fields": true}}"""),
            ["additionalPrinterColumns"] = new JsonArray([.. columns.Select((column, index) => new JsonObject
            {
                ["name"] = $"c{index}",
                ["type"] = column.Type,
                ["jsonPath"] = column.Path,
                ["format"] = column.Type == "integer" ? "int64" : "",
                ["priority"] = index % 2,
            })]),
        });
        await twins.CreateAsync("apis/example.com/v1/things", Thing);

        var (theirs, ours) = (await TableAsync(twins.Kubernetes), await TableAsync(twins.Gossip));

        var headers = theirs["columnDefinitions"]!.AsArray();
        Assert.True(headers.Count == columns.Length + 1, $"Kubernetes cannot parse {columns.ElementAtOrDefault(headers.Count - 1).Path}");
        Assert.Equal(headers.Select(Header), ours["columnDefinitions"]!.AsArray().Select(Header));
        var wrong = columns.Zip(Cells(theirs), Cells(ours)).Where(one => !JsonNode.DeepEquals(one.Second, one.Third))
            .Select(one => $"{one.First}: {one.Second?.ToJsonString()} / {one.Third?.ToJsonString()}").ToArray();
        Assert.True(wrong.Length == 0, $"Cells are given as Kubernetes / Gossip.\n{string.Join('\n', wrong)}");
    }

    static string Header(JsonNode? column) => $"{column!["name"]} {column["type"]} {column["format"]} {column["priority"]}";

    static IEnumerable<JsonNode?> Cells(JsonNode table) => table["rows"]![0]!["cells"]!.AsArray().Skip(1);

    static async Task<JsonNode> TableAsync(HttpClient server) =>
        JsonNode.Parse(await ApiTwins.GetAsync(server, "apis/example.com/v1/things", "application/json;as=Table;g=meta.k8s.io;v=v1"))!;
}
