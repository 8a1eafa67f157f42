using Gossip.Formats.Score;
using Gossip.Kubernetes.Manifests;
using static Gossip.Formats.Tests.Score.ScoreFiles;

namespace Gossip.Formats.Tests.Score;

public sealed class ComponentTests
{
    const string ReadsOrigin = "variables: { FROM: '${resources.r.from}' }";

    [Fact]
    public void Each_pod_waits_for_what_it_needs_and_passwords_are_written_first()
    {
        var converted = Convert(Example("own-component/component.yaml"), Example("own-component/score.yaml"));

        var (api, db) = (converted.OfKind("Deployment")[0], converted.OfKind("StatefulSet").Single());
        Assert.Equal($"svc/{db.Name()}", api.WaitsFor());
        Assert.Equal($"svc/{api.Name()},svc/{db.Name()}", converted["Deployment", "client"].WaitsFor());
        Assert.Equal($"postgresql://app:<{db.Name()}/password>@{db.Name()}:5432/app", api.Variables()["PGRST_DB_URI"]);
        Assert.All(converted.Objects[..2], secret => Assert.Equal(
            ("Secret", "strong", "true"),
            (secret["kind"].AsText(), secret.Annotation("gossip.dev/consistency"), secret.Annotation(ObjectMeta.Keep))));
        Assert.Empty(converted.Warnings);
    }

    [Fact]
    public void The_names_under_which_data_is_kept_do_not_change()
    {
        var converted = Convert(Workload("shop", "db: { type: postgres }, b: { type: Redis, id: 1.cache }"));

        string[] names = [.. converted.OfKind("Secret").Concat(converted.OfKind("PersistentVolumeClaim")).Select(root => root.Name())];
        Assert.Equal(["r1-cache-d384d9", "shop-db-9de9b4", "r1-cache-data-751d7e", "shop-db-data-6cce9d"], names);
    }

    [Fact]
    public void Inputs_stay_values_and_keep_their_types()
    {
        var component = Component("job", """
            inputs: { text: {}, count: { type: integer }, words: { type: list }, unset: {} }, secrets: [token],
              objects: [{ apiVersion: batch/v1, kind: Job, metadata: { name: "${instance.name}", labels: { count: "${inputs.count}" } },
                spec: { parallelism: "${inputs.count}", template: { spec: { restartPolicy: Never, hostname: "${inputs.unset}", containers: [
                  { name: a, image: a, command: ["$(T)", "--token=${secrets.token}"], args: "${inputs.words}",
                    env: [{ name: T, value: "${secrets.token}" }, { name: TEXT, value: "$(T) ${inputs.text}" }] }] } } } }]
            """);

        var job = Convert(component, Workload("web", """
            r: { type: job, params: { text: "\"\nkind: Pod $(T) $${secrets.token}", count: "3", words: [1, $(T)] } }
            """)).OfKind("Job").Single();

        Assert.Equal($"<{job.Name()}/token> \"\nkind: Pod $(T) ${{secrets.token}}", job.Variables()["TEXT"]);
        AssertJson("['1', '$$(T)']", job.Container()["args"]);
        var command = job.Container()["command"]!.AsArray()
            .Select(word => Core.Pods.Configuration.Expansion.Expand(word.AsText(), job.Variables()));
        Assert.Equal([$"<{job.Name()}/token>", $"--token=<{job.Name()}/token>"], command);
        Assert.Equal((3, "3"), (job.Below("spec", "parallelism").AsInteger(), job.Label("count")));
        Assert.Null(job.Template().Below("spec", "hostname"));
    }

    [Fact]
    public void A_type_is_found_in_the_input_then_the_namespace_then_the_cluster_and_an_exact_class_first()
    {
        var cluster = Convert(Redis("cluster")).Valid().Inventories;
        Inventory[] both = [.. cluster, .. ConvertIn("shop", [], Redis("shop")).Inventories];
        Inventory[] withClass = [.. both, .. Convert(Component("big", "type: redis, class: big, outputs: { from: big }")).Inventories];

        Assert.Equal(Inventory.ComponentsNamespace, Assert.Single(cluster).Namespace);
        Assert.Equal("input", From("shop", both, "default", Redis("input")));
        Assert.Equal("shop", From("shop", withClass, "default"));
        Assert.Equal("cluster", From("bank", both, "default"));
        Assert.Equal("big", From("shop", withClass, "big"));

        static string Redis(string from) => Component("redis", $"outputs: {{ from: {from} }}");

        static string From(string @namespace, Inventory[] applied, string @class, params string[] more) =>
            ConvertIn(
                @namespace, applied, [Workload("web", $"r: {{ type: redis, class: {@class} }}", ReadsOrigin), .. more])["Deployment", "web"]
                .Variables()["FROM"];
    }

    [Fact]
    public void A_user_keeps_its_version_of_a_component_that_is_changed_or_deleted()
    {
        var user = Workload("web", "r: { type: thing }", ReadsOrigin);
        var applied = Convert(Component("thing", "outputs: { from: one }"), user).Valid().Inventories[1];
        var changed = Convert([applied], Component("thing", "outputs: { from: two }")).Valid().Inventories[0];

        Assert.True(Assert.Single(Report(applied, changed).Users) is { Workload: "web", Outdated: true });
        Assert.Equal("two", Convert([applied, changed], user)["Deployment", "web"].Variables()["FROM"]);

        Assert.True(Report(applied).Deleted);
        var without = Convert([applied], user);
        Assert.Equal("one", without["Deployment", "web"].Variables()["FROM"]);
        Assert.Contains("thing was deleted", Assert.Single(without.Warnings));
        Assert.Contains("no component provides", Assert.Single(Convert([applied], Workload("new", "r: { type: thing }")).Errors));

        static ComponentReport Report(params Inventory[] all) => ComponentReport.AllOf(all, new()).Single(each => each.Name == "thing");
    }

    [Fact]
    public void The_report_knows_secrets_that_are_passed_on_and_users_through_other_components()
    {
        var reports =
            ComponentReport.AllOf(Convert(Example("own-component/component.yaml"), Example("own-component/score.yaml")).Inventories, new());

        Assert.Equal(
            [new("url", false), new("jwtSecret", true), new OutputReport("databaseUrl", true)],
            reports.Single(each => each.Name == "rest-api").Outputs);
        Assert.Equal(["postgres", "rest-api", "volume"], reports.Where(each => each.Users.Length > 0).Select(each => each.Name));
    }

    [Fact]
    public void An_output_may_name_an_existing_secret()
    {
        var component = Component("external", "outputs: { from: { secretKeyRef: { name: bank, key: pin } } }");

        Assert.Equal("<bank/pin>", Convert(component, Workload("web", "r: { type: external }", ReadsOrigin))["Deployment", "web"]
            .Variables()["FROM"]);
    }

    [Theory]
    [InlineData("outputs: { a: '${inputs.b}' }", "4:20: spec.outputs.a: ${inputs.b} is not declared")]
    [InlineData("outputs: { a: '${HOME}' }", "write $$ for a dollar sign")]
    [InlineData("inputs: { a: { type: integer, default: many } }", "default: must be an integer")]
    [InlineData("inputs: { a: { required: true, default: b } }", "is never used")]
    [InlineData("objects: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: fixed } }]", "must contain ${instance.name}")]
    [InlineData("objects: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: '${instance.name}', namespace: x } }]", "cannot be set")]
    [InlineData("resources: { e: { type: environment } }", "is only for workloads")]
    [InlineData("resources: { self: { type: thing } }", "cycle (thing -> thing)")]
    public void A_mistake_in_a_component_is_found_when_it_is_published(string spec, string expected) =>
        Assert.Contains(expected, Assert.Single(Convert(Component("thing", spec)).Errors));

    [Fact]
    public void A_cycle_through_a_published_component_is_an_error()
    {
        var first = Convert(Component("one", "resources: { next: { type: two } }")).Valid();

        Assert.Contains("no component provides 'two'", Assert.Single(first.Warnings));
        var second = Convert(first.Inventories, Component("two", "resources: { next: { type: one } }"));
        Assert.Contains("cycle (two -> one -> two)", Assert.Single(second.Errors));
    }

    [Fact]
    public void A_secret_cannot_be_put_in_a_config_map()
    {
        var component = Component("leak", """
            inputs: { a: {} },
              objects: [{ apiVersion: v1, kind: ConfigMap, metadata: { name: "${instance.name}" }, data: { a: "${inputs.a}" } }]
            """);

        var converted = Convert(component, Workload("web", "db: { type: redis }, r: { type: leak, params: { a: '${resources.db.url}' } }"));

        Assert.Contains("spec.objects[0].data.a: would hold a secret", Assert.Single(converted.Errors));
    }

    [Theory]
    [SystemTest]
    [InlineData("'${inputs.a}${inputs.a}${inputs.a}${inputs.a}${inputs.a}${inputs.a}'", "string", "over 16 MiB")]
    [InlineData("[[['${inputs.a}']]]", "list", "deeper than 20")]
    [InlineData("a", "string", "of 16 that depend on each other")]
    public void Components_that_multiply_their_inputs_reach_a_limit(string passed, string type, string expected)
    {
        var levels = Enumerable.Range(0, 20).Select(i => Component($"c{i}", $$"""
            inputs: { a: { type: {{type}}, default: {{(type == "list" ? "[a]" : "aaaaaaaa")}} } },
              resources: { next: { type: c{{i + 1}}, params: { a: {{passed}} } } }
            """));

        Assert.Contains(Convert([.. levels, Workload("web", "r: { type: c0 }")]).Errors, error => error.Contains(expected));
    }
}
