using System.Net;
using Gossip.Kubernetes.Tests.Cel;

namespace Gossip.Kubernetes.Tests.CustomKinds;

/// <summary>CelComparisonTests compares the messages with Kubernetes'. These are mostly about objects that it would not have.</summary>
public sealed class ValidationRuleTests : ExpressionTest
{
    const string Definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", Things = "/apis/example.com/v1/things";

    [Fact]
    public async Task Every_way_to_write_an_object_is_checked()
    {
        await CreateAsync(Definitions, Definition("{rule: self.spec.size < 5}, {rule: 'self.?status.size.orValue(0) < 5'}"));
        const string Failed = "Thing.example.com \"a\" is invalid: <nil>: Invalid value: \"object\": failed rule: self.";

        await FailsAsync(422, Failed, PostAsync($"{Things}?dryRun=All", "{metadata: {name: a}, spec: {size: 5}}"));
        await CreateAsync(Things, "{metadata: {name: a}, spec: {size: 1}}");
        await FailsAsync(422, Failed, SendAsync(HttpMethod.Put, $"{Things}/a", "{spec: {size: 5}}"));
        await FailsAsync(422, Failed, PatchAsync($"{Things}/a", "{spec: {size: 5}}"));
        await FailsAsync(422, Failed, PatchAsync($"{Things}/a/scale", "{spec: {replicas: 5}}"));
        await FailsAsync(422, Failed, PatchAsync($"{Things}/a/status", "{status: {size: 5}}"));
        await FailsAsync(422, Failed, SendAsync(
            HttpMethod.Patch, $"{Things}/a?fieldManager=m&force=true", "{spec: {size: 5}}", "application/apply-patch+yaml"));
    }

    [Fact]
    public async Task A_transition_rule_compares_the_items_that_have_the_same_key()
    {
        await CreateAsync(Definitions, Definition(""));
        await CreateAsync(Things, "{metadata: {name: a}, spec: {ports: [{name: a, port: 1}, {name: b, port: 2}]}}");

        await OkAsync(PatchAsync($"{Things}/a", "{spec: {ports: [{name: c, port: 3}, {name: b, port: 2}]}}"));
        await FailsAsync(
            422, "spec.ports[0]: Forbidden: b had port 2", PatchAsync($"{Things}/a", "{spec: {ports: [{name: b, port: 3}]}}"));
    }

    [Theory]
    [InlineData("self.spec.size < 5")]
    [InlineData("self.spec.ports.size() > 0")]
    [InlineData("self.spec.ports == oldSelf.spec.ports")]
    public async Task An_object_that_is_older_than_a_rule_can_be_updated_and_deleted(string rule)
    {
        await CreateAsync(Definitions, Definition($"{{rule: '{rule}'}}"));
        await StoreAsync(Things, "{metadata: {name: a, finalizers: [example.com/hold]}, spec: {size: 9}}");

        Assert.EndsWith(
            rule, await WarningsAsync(HttpMethod.Patch, $"{Things}/a", "{metadata: {labels: {a: b}}}"), StringComparison.Ordinal);
        await OkAsync(PatchAsync($"{Things}/a/status", "{status: {size: 1}}"));
        await FailsAsync(422, rule, PatchAsync($"{Things}/a", "{spec: {size: 8}}"));
        await OkAsync(SendAsync(HttpMethod.Delete, $"{Things}/a"));
        await OkAsync(PatchAsync($"{Things}/a", "{metadata: {finalizers: null}}"));
    }

    [Fact]
    public async Task A_rule_that_demands_a_change_does_not_keep_a_finalizer()
    {
        await CreateAsync(Definitions, Definition("{rule: self.spec.size > oldSelf.spec.size}"));
        await CreateAsync(Things, "{metadata: {name: a, finalizers: [example.com/hold]}, spec: {size: 1}}");

        await FailsAsync(422, "failed rule", PatchAsync($"{Things}/a", "{metadata: {labels: {a: b}}}"));
        await FailsAsync(422, "failed rule", PatchAsync($"{Things}/a", "{metadata: {finalizers: null}, spec: {size: 0}}"));
        await OkAsync(PatchAsync($"{Things}/a", "{metadata: {finalizers: null}}"));
    }

    [Fact]
    public async Task A_rule_with_a_missing_function_is_never_skipped()
    {
        const string Lacks = "Gossip lacks the function isSemver";
        var definition = Definition("{rule: isSemver(self.kind)}");

        await FailsAsync(422, "undeclared reference to 'isSemver'", PostAsync(Definitions, definition));
        await StoreAsync(Definitions, definition);
        await FailsAsync(422, Lacks, PostAsync(Things, "{metadata: {name: a}, spec: {size: 1}}"));
        await StoreAsync(Things, "{metadata: {name: a}, spec: {size: 1}}");
        await FailsAsync(422, Lacks, PatchAsync($"{Things}/a", "{spec: {size: 2}}"));
        await OkAsync(PatchAsync($"{Things}/a", "{metadata: {labels: {a: b}}}"));
        await OkAsync(PatchAsync($"{Things}/a/status", "{status: {size: 1}}"));
        await OkAsync(SendAsync(HttpMethod.Delete, $"{Things}/a"));
    }

    [Fact]
    public async Task A_rule_that_does_not_compile_is_rejected_unless_it_is_stored_already()
    {
        await FailsAsync(422, "undefined field 'nope'", PostAsync(Definitions, Definition("{rule: self.nope}")));
        await StoreAsync(Definitions, Definition("{rule: self.nope}"));

        await OkAsync(SendAsync(HttpMethod.Put, $"{Definitions}/things.example.com", Definition("{rule: 'true'}, {rule: self.nope}")));
        await FailsAsync(
            422, "undefined field 'other'",
            SendAsync(HttpMethod.Put, $"{Definitions}/things.example.com", Definition("{rule: self.other}")));
        await FailsAsync(422, "undefined field 'nope'", PostAsync(Things, "{metadata: {name: a}}"));
    }

    [Fact]
    public async Task A_costly_rule_rejects_a_new_object_but_not_the_labels_of_a_stored_one()
    {
        await CreateAsync(Definitions, Definition("{rule: 'self.spec.ports.all(a, self.spec.ports.all(b, a.port == b.port))'}"));
        var ports = string.Join(", ", Enumerable.Range(0, 500).Select(i => $"{{name: p{i}, port: 1}}"));
        var thing = $"{{metadata: {{name: a}}, spec: {{ports: [{ports}]}}}}";

        await FailsAsync(422, "call cost exceeds limit", PostAsync(Things, thing));
        await StoreAsync(Things, thing);
        Assert.Equal(HttpStatusCode.OK, (await PatchAsync($"{Things}/a", "{metadata: {labels: {a: b}}}")).Code);
    }

    [Fact]
    public async Task A_limit_that_an_unchanged_value_reaches_blocks_no_other_change_and_hides_no_fault()
    {
        var rule = $"{{rule: \"!'{new string('a', 1_000)}'.replace('a', self.spec.ports[0].name).contains('b')\"}}";
        await CreateAsync(Definitions, Definition($"{rule}, {{rule: 'self.?status.size.orValue(0) < 5'}}"));
        await StoreAsync(Things, $"{{metadata: {{name: a}}, spec: {{ports: [{{name: {new string('a', 100_000)}, port: 1}}]}}}}");

        Assert.Contains("memory limit", await WarningsAsync(HttpMethod.Patch, $"{Things}/a/status", "{status: {size: 1}}"));
        await FailsAsync(422, "failed rule: self.?status", PatchAsync($"{Things}/a/status", "{status: {size: 5}}"));
        await FailsAsync(422, "memory limit", PatchAsync($"{Things}/a", "{spec: {size: 1}}"));
    }

    [Fact]
    public async Task A_definition_with_too_much_to_compile_is_rejected()
    {
        var rules = Enumerable.Repeat($"{{rule: \"self.kind != '{new string('a', 90_000)}'\"}}", 5).ToArray();

        await FailsAsync(422, "have over 400000 characters", PostAsync(Definitions, Definition(string.Join(", ", rules))));
        await CreateAsync(Definitions, Definition(string.Join(", ", rules[1..])));
    }

    [Fact]
    public async Task A_rule_in_a_place_where_it_is_not_evaluated_is_rejected()
    {
        var definition = Definition("").Replace("x-kubernetes-validations: []", "allOf: [{x-kubernetes-validations: [{rule: 'false'}]}]");
        await FailsAsync(422, "would not be enforced", PostAsync(Definitions, definition));
    }

    static string Definition(string rootRules) => $$"""
        metadata: {name: things.example.com}
        spec:
          group: example.com
          scope: Cluster
          names: {kind: Thing, plural: things}
          versions:
          - name: v1
            served: true
            storage: true
            subresources: {status: {}, scale: {specReplicasPath: .spec.size, statusReplicasPath: .status.size} }
            schema:
              openAPIV3Schema:
                type: object
                x-kubernetes-validations: [{{rootRules}}]
                properties:
                  status: {type: object, properties: {size: {type: integer} } }
                  spec:
                    type: object
                    properties:
                      size: {type: integer}
                      ports:
                        type: array
                        x-kubernetes-list-type: map
                        x-kubernetes-list-map-keys: [name]
                        items:
                          type: object
                          properties: {name: {type: string}, port: {type: integer} }
                          x-kubernetes-validations:
                          - rule: self.port == oldSelf.port
                            reason: FieldValueForbidden
                            messageExpression: "'%s had port %d'.format([self.name, oldSelf.port])"
        """;
}
