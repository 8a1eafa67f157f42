using Gossip.Kubernetes.Tests.Cel;

namespace Gossip.Kubernetes.Tests.CustomKinds;

/// <summary>A schema's <c>pattern</c> has Go's syntax and meaning.</summary>
public sealed class SchemaPatternTests : ExpressionTest
{
    const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Things = "/apis/example.com/v1/things";

    [Theory]
    [InlineData(@"^[^\pZ\pC\pS]+$", "reader", "two words")]
    [InlineData(@"^\Qa.b\E$", "a.b", "axb")]
    [InlineData(@"^\w+$", "size", "größe")]
    [InlineData("^https://.*$", "https://a.example", @"https://a.example\n")]
    [InlineData(@"^[\x{41}-\x{5A}[:^ascii:]]+$", "AÄ", "a")]
    [InlineData(@"^[\p{Han}\p{Greek}]+\P{Latin}$", "名前α1", "名前αa")]
    public async Task A_value_must_match(string pattern, string good, string bad)
    {
        await CreateAsync(Definitions, Definition(pattern));

        await CreateAsync(Things, Thing(good));
        await FailsAsync(422, "does not match", PostAsync($"{Things}?dryRun=All", Thing(bad)));
    }

    [Fact]
    public async Task A_pattern_that_Go_lacks_is_rejected_and_a_stored_one_passes_no_new_value()
    {
        var definition = Definition("^(?!admin)");

        await FailsAsync(422, "properties[text].pattern", PostAsync(Definitions, definition));
        await StoreAsync(Definitions, definition);
        await FailsAsync(422, "correct the pattern in the CustomResourceDefinition", PostAsync(Things, Thing("b")));
        await StoreAsync(Things, Thing("b"));
        await OkAsync(PatchAsync($"{Things}/a", "{metadata: {labels: {a: b}}}"));
        await FailsAsync(422, "correct the pattern", PatchAsync($"{Things}/a", "{text: c}"));
    }

    [Fact]
    public async Task A_pattern_that_needs_too_much_memory_rejects_the_write()
    {
        await CreateAsync(Definitions, Definition($"({new string('a', 2_900)}){{1000}}"));

        await FailsAsync(422, "cannot be checked against its schema", PostAsync(Things, Thing("b")));
    }

    [Fact]
    public async Task A_stricter_pattern_spares_only_the_values_that_an_update_keeps()
    {
        const string List = "{type: array, x-kubernetes-list-type: map, x-kubernetes-list-map-keys: [id], items: "
            + "{type: object, properties: {id: {type: integer}, text: {type: string, pattern: '^good$'}}}}";
        await CreateAsync(Definitions, $"{Definition("")}\n          list: {List}");
        string[] old = [.. Enumerable.Range(0, 1_200).Select(id => $"{{id: {id}, text: bad}}")];
        await StoreAsync(Things, $"{{metadata: {{name: a}}, list: [{string.Join(", ", old)}]}}");

        await OkAsync(PatchAsync($"{Things}/a", "{metadata: {labels: {a: b}}}"));
        await OkAsync(PatchAsync($"{Things}/a", $"{{list: [{{id: -1, text: good}}, {old[7]}, {old[3]}]}}"));
        await FailsAsync(422, "list[1].text", PatchAsync($"{Things}/a", "{list: [{id: -1, text: good}, {id: 8, text: bad}]}"));
    }

    [Fact]
    public async Task An_item_without_a_key_is_judged_as_a_whole()
    {
        const string Items = "items: {type: object, required: [b], properties: {a: {type: integer}, b: {type: integer}}}";
        await CreateAsync(Definitions, $"{Definition("")}\n          list: {{type: array, x-kubernetes-list-type: atomic, {Items}}}"
            + $"\n          set: {{type: array, x-kubernetes-list-type: set, {Items}}}");
        await StoreAsync(Things, "{metadata: {name: a}, list: [{a: 1}]}");

        await OkAsync(PatchAsync($"{Things}/a", "{list: [{a: 1}, {b: 2}]}"));
        await FailsAsync(422, "list[0].b", PatchAsync($"{Things}/a", "{list: [{a: 2}]}"));
        await FailsAsync(422, "Duplicate value", PatchAsync($"{Things}/a", "{set: [{a: 1, b: 2}, {b: 2, a: 1}]}"));
    }

    static string Thing(string text) => $"{{metadata: {{name: a}}, text: \"{text}\"}}";

    static string Definition(string pattern) => $$"""
        metadata: {name: things.example.com}
        spec:
          group: example.com
          scope: Cluster
          names: {kind: Thing, plural: things}
          versions:
          - name: v1
            served: true
            storage: true
            schema:
              openAPIV3Schema:
                type: object
                properties:
                  text: {type: string, pattern: '{{pattern}}'}
        """;
}
