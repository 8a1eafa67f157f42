using static Gossip.Formats.Tests.Score.ScoreFiles;

namespace Gossip.Formats.Tests.Score;

public sealed class SharingTests
{
    static readonly string Giver = User("web", "orders"), Taker = User("admin");

    [Fact]
    public void An_instance_is_the_same_from_each_user_together_or_separately()
    {
        var (giver, together) = (Convert(Giver), Convert(Taker, Giver));
        var taker = Convert(giver.Inventories, Taker);

        Assert.Equal(Shared(giver), Shared(taker));
        Assert.Equal(Shared(giver), Shared(together));
        Assert.Equal("orders", together["Deployment", "admin"].Variables()["DB"]);
        // The giver is deleted, and the other is applied twice more.
        Assert.Equal(Shared(giver), Shared(Convert(Convert(taker.Inventories, Taker).Inventories, Taker)));
    }

    [Fact]
    public void New_params_name_the_users_that_must_be_applied_again()
    {
        var taker = Convert(Taker);
        var giver = Convert(taker.Inventories, Giver);
        Assert.Contains("apply its other users again: admin", Assert.Single(giver.Warnings));

        var again = Convert([.. taker.Inventories, .. giver.Inventories], Taker);
        Assert.Equal(Shared(giver), Shared(again));
        Assert.Empty(again.Warnings);

        var withdrawn = Convert([.. again.Inventories, .. giver.Inventories], User("web"));
        Assert.Equal(Shared(taker), Shared(withdrawn));
        Assert.Equal(Shared(taker), Shared(Convert([.. again.Inventories, .. withdrawn.Inventories], Taker)));
    }

    [Fact]
    public void Different_params_are_an_error_unless_all_users_change_at_once()
    {
        var applied = Convert(Giver, User("admin", "orders")).Valid().Inventories;

        Assert.Contains("params: differ from those that the workload admin", Assert.Single(Convert(Giver, User("admin", "bills")).Errors));
        Assert.Contains("params: differ from those that the workload web", Assert.Single(Convert(applied, User("admin", "bills")).Errors));
        Convert(applied, User("web", "bills"), User("admin", "bills")).Valid();
    }

    [Theory]
    [InlineData("a: { type: redis }", "a: { type: redis }", 2)]
    [InlineData("a: { type: redis, id: x }", "b: { type: redis, id: x, class: default }", 1)]
    [InlineData("a: { type: redis, id: x }", "a: { type: redis, id: x, class: big }", 2)]
    [InlineData("a: { type: redis, id: x }", "a: { type: postgres, id: x }", 2)]
    [InlineData("a: { type: redis }", "b: { type: redis, id: one.a }", 1)]
    [InlineData("a: { type: redis }", "b: { type: redis, id: one-a }", 2)]
    public void Type_class_and_id_decide_what_is_one_instance(string first, string second, int instances) =>
        Assert.Equal(instances, Convert(Workload("one", first), Workload("two", second)).OfKind("StatefulSet").Length);

    [Fact]
    public void Params_that_go_into_a_secret_are_not_recorded()
    {
        var component = Component("api", """
            inputs: { key: {} },
              objects: [{ apiVersion: v1, kind: Secret, metadata: { name: "${instance.name}" }, stringData: { key: "${inputs.key}" } }]
            """);
        var applied = Convert(component, Workload("web", "r: { type: api, id: x, params: { key: hunter2 } }")).Valid().Inventories;

        Assert.All(applied, inventory => Assert.DoesNotContain("hunter2", inventory.ToConfigMap().ToJsonString()));
        Assert.Contains("repeat them here", Assert.Single(Convert(applied, Workload("admin", "r: { type: api, id: x }")).Errors));
        Convert(applied, Workload("admin", "r: { type: api, id: x, params: { key: hunter2 } }")).Valid();
    }

    [Theory]
    [InlineData("api: { type: service-port, params: { workload: web, port: http } }")]
    [InlineData("api: { type: service, id: web }")]
    public void A_port_of_another_workload_is_found_also_after_that_is_deleted(string resource)
    {
        var client = Workload("client", resource, "variables: { API: '${resources.api.hostname}:${resources.api.port}' }");
        var converted = Convert(Convert(Workload("web")).Inventories, client);

        Assert.Equal(
            ("web:80", "svc/web"), (converted["Deployment", "client"].Variables()["API"], converted["Deployment", "client"].WaitsFor()));
        Assert.Equal("web:80", Convert(converted.Inventories, client)["Deployment", "client"].Variables()["API"]);
    }

    [Fact]
    public void Workloads_cannot_wait_for_each_other_even_if_they_are_applied_separately()
    {
        var applied = Convert(Workload("one", "two: { type: service }")).Inventories;

        Assert.Contains("cycle (two -> one -> two)", Assert.Single(Convert(applied, Workload("two", "one: { type: service }")).Errors));
        Assert.Empty(Convert(applied, Workload("two", "one: { type: service, params: { wait: false } }"))["Deployment", "two"].WaitsFor());
    }

    static string User(string name, string? database = null) => Workload(
        name, $"db: {{ type: postgres, id: main, params: {{ {(database is null ? "" : $"database: {database}")} }} }}",
        "variables: { DB: '${resources.db.database}' }");

    static string[] Shared(Converted converted) =>
        [.. converted.Valid().Objects.Where(root => root.Annotation(ObjectMeta.Shared) == "true").Select(root => root.ToJsonString())];
}
