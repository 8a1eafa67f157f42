using Gossip.Testing;
using Microsoft.Extensions.DependencyInjection;
using static Gossip.Formats.Tests.Score.ScoreFiles;

namespace Gossip.Formats.Tests.Score;

/// <summary>A user with the role edit can write any inventory of the namespace shop. An administrator then applies files there.</summary>
public sealed class ComponentRightsTests
{
    const string Refusal = "which the role edit cannot", FromValues = "from values that users";

    static readonly string User = Workload("web", "r: { type: thing }");

    [Theory]
    [InlineData("ClusterRoleBinding")]
    [InlineData("RoleBinding")]
    [InlineData("Role")]
    [InlineData("ResourceQuota")]
    [InlineData("LimitRange")]
    [InlineData("Endpoints")]
    [InlineData("Namespace")]
    [InlineData("PersistentVolume")]
    [InlineData("'${inputs.kind}'")]
    public void A_namespaces_component_creates_only_what_the_role_edit_can(string kind)
    {
        var errors = ConvertIn("shop", [Stored("shop", Creating(kind))], User).Errors;

        Assert.Contains(Refusal, Assert.Single(errors));
    }

    [Fact]
    public void Ordinary_components_and_those_of_the_cluster_or_the_files_are_used()
    {
        Assert.Single(ConvertIn("shop", [Stored("shop", Creating("ServiceAccount"))], User).OfKind("ServiceAccount"));
        Assert.Single(ConvertIn("shop", [Stored(Inventory.ComponentsNamespace, Creating("Role"))], User).OfKind("Role"));
        Assert.Single(ConvertIn("shop", [], Creating("Role"), User).OfKind("Role"));
        Assert.Equal(["shop"], ConvertIn("shop", [], Creating("ServiceAccount")).Inventories.Select(each => each.Namespace));
    }

    [Fact]
    public void An_administrators_approval_holds_for_one_text_in_one_namespace_until_it_is_replaced()
    {
        var published = ConvertIn("shop", [], Creating("Role")).Valid().Inventories;
        var (approval, component) = (published[0], published[1]);
        var withdrawn = ConvertIn("shop", published, Creating("ServiceAccount")).Inventories[0];

        Assert.Equal(Inventory.ComponentsNamespace, approval.Namespace);
        Assert.Single(ConvertIn("shop", published, User).OfKind("Role"));
        Assert.Contains(Refusal, ConvertIn("shop", [approval, Stored("shop", Creating("ClusterRole"))], User).Errors[0]);
        Assert.Contains(Refusal, ConvertIn("shop", [approval with { Namespace = "shop" }, component], User).Errors[0]);
        Assert.Contains(Refusal, ConvertIn("other", [approval, component with { Namespace = "other" }], User).Errors[0]);
        Assert.Contains(Refusal, ConvertIn("shop", [withdrawn, component], User).Errors[0]);
    }

    [Fact]
    public void A_workloads_copy_of_a_component_is_not_trusted_even_if_it_names_the_cluster()
    {
        var applied = ConvertIn("shop", [Stored(Inventory.ComponentsNamespace, Creating("Role"))], User).Inventories;

        Assert.Contains(Refusal, Assert.Single(ConvertIn("shop", applied, User).Errors));
    }

    [Fact]
    public void A_users_component_cannot_need_or_feed_one_of_the_cluster_that_has_more_rights()
    {
        var needing = Stored("shop", Component("thing", "resources: { a: { type: grant } }"));
        var feeding = Stored("shop", Component("thing", "outputs: { who: dev }"));
        var grant = Stored(Inventory.ComponentsNamespace, Creating("Role", "grant", "labels: { who: '${inputs.kind}' }"), "grant");
        var passing = Workload("web", "r: { type: thing }, g: { type: grant, params: { kind: '${resources.r.who}' } }");

        Assert.Contains(Refusal, Assert.Single(ConvertIn("shop", [needing, grant], User).Errors));
        Assert.Contains(FromValues, Assert.Single(ConvertIn("shop", [feeding, grant], passing).Errors));
        Assert.Single(ConvertIn("shop", [feeding, grant], passing.Replace("${resources.r.who}", "ops")).OfKind("Role"));
    }

    [Fact]
    public void Stored_params_do_not_reach_an_object_that_the_role_edit_cannot_write()
    {
        var grant = Stored(Inventory.ComponentsNamespace, Creating("Role", more: "labels: { who: '${inputs.kind}' }"));
        var applied = ConvertIn("shop", [grant], Workload("a", "r: { type: thing, id: one, params: { kind: dev } }")).Inventories;

        Assert.Contains(FromValues, ConvertIn("shop", [grant, .. applied], Workload("b", "r: { type: thing, id: one }")).Errors[0]);
        ConvertIn("shop", [grant, .. applied], Workload("b", "r: { type: thing, id: one, params: { kind: dev } }")).Valid();
    }

    [Fact]
    public async Task A_host_app_does_not_lend_its_rights()
    {
        await using var cluster = await TestCluster.StartAsync(1, (_, services) => services.AddGossipApplications().AddGossip(_ => { }));
        const string Pod = "objects: [{ apiVersion: v1, kind: Pod, metadata: { name: '${instance.name}' }, "
            + "spec: { hostPID: true, containers: [{ name: a, image: a }] } }]";
        const string Other = "apiVersion: v1\nkind: Namespace\nmetadata: { name: other }";

        foreach (var (component, message) in new[] { (Creating("Namespace"), Refusal), (Component("thing", Pod), "hostPID=true") })
        {
            await ApplyAsync(Stored("default", component).ToConfigMap().ToJsonString());
            var error = await Record.ExceptionAsync(() => ApplyAsync(User));
            Assert.Contains(message, error?.Message);
        }

        // The inventory of one application lists an object of another, whose inventory is emptied.
        await ApplyAsync(Other, "policy");
        var other = new Core.Primitives.ObjectName("Namespace", "", "other");
        Inventory[] forged =
            [new("kubernetes", "policy", "default", [], Empty), new("kubernetes", "app", "default", [other], Empty)];
        foreach (var inventory in forged) await ApplyAsync(inventory.ToConfigMap().ToJsonString());
        var files = ApplicationFiles.FromText("a.yaml", "apiVersion: v1\nkind: ConfigMap\nmetadata: { name: a }");
        files.Options.Name = "app";
        var deleted = await cluster.RunAsync(Applications().DeleteAsync(files, volumes: true));
        Assert.DoesNotContain(deleted.Changes, change => change.Name == "other");

        IGossipApplications Applications() => cluster.Hosts[0].Services.GetRequiredService<IGossipApplications>();

        Task ApplyAsync(string text, string? name = null)
        {
            var files = ApplicationFiles.FromText("a.yaml", text);
            files.Options.Name = name;
            return cluster.RunAsync(Applications().ApplyAsync(files));
        }
    }

    static Dictionary<string, string> Empty => [];

    static string Creating(string kind, string name = "thing", string more = "") => Component(name, $$"""
        inputs: { kind: { default: Role } },
          objects: [{ apiVersion: {{(kind.Contains("Role") ? "rbac.authorization.k8s.io/v1" : "v1")}}, kind: {{kind}},
            metadata: { name: '${instance.name}', {{more}} } }]
        """);

    static Inventory Stored(string @namespace, string text, string name = "thing") =>
        new(FileFormats.Component, name, @namespace, [], new Dictionary<string, string> { ["component"] = text });
}
