using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary>Writes to one object at several nodes: what each cares for survives, and what belongs together goes together.</summary>
[SystemTest]
public sealed class SharedObjectsTests
{
    const string Definition = """
        apiVersion: apiextensions.k8s.io/v1
        kind: CustomResourceDefinition
        metadata: {name: shops.shops.example}
        spec:
          group: shops.example
          scope: Namespaced
          names: {kind: Shop, plural: shops, singular: shop}
          versions:
          - name: v1
            served: true
            storage: true
            schema: {openAPIV3Schema: {type: object, properties: {town: {type: string, default: Rome}}}}
        """;

    [Fact]
    public async Task Managers_at_two_nodes_each_keep_their_fields_and_a_kind_defined_at_one_is_served_by_the_other()
    {
        Assert.SkipUnless(Kubectl.IsThere, Kubectl.Absent);
        await using var cluster = await LocalCluster.StartAsync(2);
        using var one = new Kubectl(cluster[0].Api.BaseAddress!);
        using var other = new Kubectl(cluster[1].Api.BaseAddress!);
        static string Map(string data) => $"apiVersion: v1\nkind: ConfigMap\nmetadata: {{name: shared}}\ndata: {{{data}}}\n";

        await one.OkAsync("apply --server-side --field-manager=first -f -", Map("a: '1'"));
        await LocalCluster.UntilAsync("the map is at the other node", async () => (await other.RunAsync("get cm shared")).Code == 0);
        await Task.WhenAll(
            one.OkAsync("apply --server-side --field-manager=first -f -", Map("a: '2'")),
            other.OkAsync("apply --server-side --field-manager=second -f -", Map("b: '3'")));
        foreach (var node in (Kubectl[])[one, other])
            await LocalCluster.UntilAsync("both hold", async () =>
                await node.OkAsync("get cm shared -o jsonpath={.data.a}{.data.b}{.metadata.managedFields[*].manager}") == "23first second");
        Assert.Contains(".data.b", (await one.RunAsync("apply --server-side --field-manager=first -f -", Map("b: '4'"))).Error,
            StringComparison.Ordinal);

        await one.OkAsync("apply -f -", Definition);
        await LocalCluster.UntilAsync("the other node serves the kind", async () => (await other.RunAsync("get shops")).Code == 0);
        var uid = await one.OkAsync("get cm shared -o jsonpath={.metadata.uid}");
        await other.OkAsync("apply -f -", $$"""
            apiVersion: shops.example/v1
            kind: Shop
            metadata:
              name: owned
              ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: shared, uid: {{uid}}}]
            """);
        await LocalCluster.UntilAsync("the shop is here", async () =>
            (await one.RunAsync("get shop owned -o jsonpath={.town}")).Out == "Rome");
        await one.OkAsync("delete cm shared");
        await LocalCluster.UntilAsync("it went with its owner", async () => (await other.OkAsync("get shops -o name")).Length == 0);
    }
}
