using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>restart, scale, and what plan and apply ask before they write.</summary>
public sealed class EverydayVerbTests : IAsyncLifetime
{
    const string Deployments = "apis/apps/v1/namespaces/shop/deployments", Migration = "apis/batch/v1/namespaces/shop/jobs/migrate";

    const string Shop = """
        name: shop
        services:
          web: {image: web, restart: always, x-ports: [shop.example:8000]}
          my_db: {image: db, restart: always, volumes: [data:/data]}
          agent: {image: agent, deploy: {mode: global}}
          migrate: {image: web, restart: "no"}
        volumes: {data: }
        """;

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-everyday-");
    ServedNode node = null!;

    public async ValueTask InitializeAsync() => node = await ServedNode.StartAsync();

    public async ValueTask DisposeAsync()
    {
        await node.DisposeAsync();
        folder.Delete(recursive: true);
    }

    Task<VerbRun> WithFileAsync(string verb, string text, params string[] more)
    {
        var path = Path.Combine(folder.FullName, "file.yaml");
        File.WriteAllText(path, text);
        return node.RunAsync([verb, "-f", path, .. more]);
    }

    static async Task<VerbRun> OkAsync(Task<VerbRun> running)
    {
        var run = await running;
        Assert.True(run.ExitCode == 0, run.Output + run.Error);
        return run;
    }

    async Task<string> RestartedAtAsync(string name) =>
        (await node.GetAsync($"{Deployments}/{name}"))
            .Below("spec", "template", "metadata", "annotations", "kubectl.kubernetes.io/restartedAt").AsText();

    Task<VerbRun> DenyAsync(string resource, string operation, string expression, string selector = "{}") =>
        OkAsync(WithFileAsync("apply", $$"""
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingAdmissionPolicy
        metadata: {name: rule}
        spec:
          matchConstraints:
            namespaceSelector: {{selector}}
            resourceRules: [{apiGroups: ["*"], apiVersions: ["*"], operations: [{{operation}}], resources: [{{resource}}]}]
          validations: [{expression: "{{expression}}", message: not here, reason: Forbidden}]
        ---
        apiVersion: admissionregistration.k8s.io/v1
        kind: ValidatingAdmissionPolicyBinding
        metadata: {name: rule}
        spec: {policyName: rule, validationActions: [Deny]}
        """));

    [Fact]
    public async Task Restart_replaces_an_applications_pods_and_runs_a_task_only_by_its_name()
    {
        await OkAsync(WithFileAsync("apply", Shop));
        var job = (await node.GetAsync(Migration)).Below("metadata", "uid").AsText();

        var all = await OkAsync(node.RunAsync("restart", "shop"));
        var (web, db) = (await RestartedAtAsync("web"), await RestartedAtAsync("my-db"));
        Assert.Contains("skipped: Job/shop/migrate is a task", all.Error);
        Assert.Equal(job, (await node.GetAsync(Migration)).Below("metadata", "uid").AsText());

        await OkAsync(node.RunAsync("restart", "shop/my_db", "migrate"));
        Assert.NotEqual("", web);
        Assert.Equal(web, await RestartedAtAsync("web"));
        Assert.NotEqual(db, await RestartedAtAsync("my-db"));
        Assert.NotEqual(job, (await node.GetAsync(Migration)).Below("metadata", "uid").AsText());
        Assert.Contains("Deployment/shop/web unchanged", (await OkAsync(WithFileAsync("apply", Shop))).Output);
    }

    [Fact]
    public async Task Scale_sets_a_count_that_an_apply_keeps()
    {
        await OkAsync(WithFileAsync("apply", Shop));

        await OkAsync(node.RunAsync("scale", "web", "2"));
        await OkAsync(node.RunAsync("scale", "shop/web=3", "my_db=0"));
        await OkAsync(WithFileAsync("apply", Shop));

        Assert.Equal([0, 3], (await node.GetAsync(Deployments))["items"]!.AsArray().Select(one => (int)one.Below("spec", "replicas")!));
    }

    [Theory]
    [InlineData("my_db=2", 1, "corrupts a database")]
    [InlineData("agent=2", 1, "once on each node")]
    [InlineData("migrate=2", 1, "no replicas")]
    [InlineData("shop=2", 2, "shop/web")]
    [InlineData("wbe=2", 1, "'gossip ps' lists them")]
    [InlineData("web=-1", 2, "write web=3")]
    public async Task Scale_changes_nothing_if_one_service_cannot_be_scaled(string other, int exitCode, string cause)
    {
        await OkAsync(WithFileAsync("apply", Shop));

        var run = await node.RunAsync("scale", "web=5", other);

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(cause, run.Error);
        Assert.Equal(1, (int)(await node.GetAsync($"{Deployments}/web")).Below("spec", "replicas")!);
    }

    [Theory]
    [InlineData("restart", "web", "restarted")]
    [InlineData("scale", "web=2", "scaled to 2")]
    public async Task A_wait_reports_pods_that_do_not_start(string verb, string argument, string done)
    {
        await OkAsync(WithFileAsync("apply", Shop));
        node.Time = new HurriedTime();

        var run = await node.RunAsync(verb, argument, "-n", "shop", "--json", "--wait", "--timeout", "1s");

        Assert.Equal(1, run.ExitCode);
        Assert.Equal($"Deployment/shop/web {done}", System.Text.Json.Nodes.JsonNode.Parse(run.Output)![0].AsText());
        Assert.Contains("not ready after 1 s", run.Error);
    }

    [Theory]
    [InlineData("{name: shop, services: {web: {image: web, environment: {N: '{{.Task.Slot}}'}}}}", "Deployment", "no numbers")]
    [InlineData("{apiVersion: score.dev/v1b1, metadata: {name: web}, containers: {web: {image: web}}, resources: {db: {type: redis}}}",
        "StatefulSet", "corrupts a database")]
    public async Task What_can_run_only_once_is_not_scaled(string file, string kind, string cause)
    {
        var created = (await OkAsync(WithFileAsync("apply", $"---\n{file}"))).Output.Split('\n').Single(line => line.StartsWith(kind));

        var run = await node.RunAsync("scale", $"{created.Split('/', ' ')[2]}=2");

        Assert.Equal((1, true), (run.ExitCode, run.Error.Contains(cause)));
    }

    [Fact]
    public async Task Restarting_an_application_leaves_a_service_that_has_finished()
    {
        await node.DisposeAsync();
        node = await ServedNode.StartAsync(configure: options => options.Runtimes.Add(_ => new ScriptedContainers()));
        await OkAsync(WithFileAsync("apply", "name: shop\nservices: {web: {image: web}, done: {image: web}}"));
        await ServedNode.UntilAsync(async () => (await node.RunAsync("ps")).Output.Contains("exited (0)"));

        await OkAsync(node.RunAsync("restart", "shop"));

        Assert.Equal((true, false), (await RestartedAtAsync("web") != "", await RestartedAtAsync("done") != ""));
    }

    [Fact]
    public async Task A_policy_that_lacks_its_parameters_stops_the_plan()
    {
        await OkAsync(WithFileAsync("apply", """
            apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicy
            metadata: {name: rule}
            spec:
              paramKind: {apiVersion: v1, kind: ConfigMap}
              matchConstraints: {resourceRules: [{apiGroups: [apps], apiVersions: [v1], operations: [CREATE], resources: [deployments]}]}
              validations: [{expression: "true"}]
            ---
            apiVersion: admissionregistration.k8s.io/v1
            kind: ValidatingAdmissionPolicyBinding
            metadata: {name: rule}
            spec: {policyName: rule, validationActions: [Deny], paramRef: {name: limits, parameterNotFoundAction: Deny}}
            """));

        Assert.Contains("no params found", (await WithFileAsync("plan", Shop)).Error);
    }

    [Fact]
    public async Task A_name_in_two_namespaces_is_not_guessed()
    {
        await OkAsync(WithFileAsync("apply", Shop));
        await OkAsync(WithFileAsync("apply", Shop, "-n", "staging"));

        var run = await node.RunAsync("restart", "web");

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("-n staging deployment/web", run.Error);
        await OkAsync(node.RunAsync("restart", "web", "-n", "staging"));
        Assert.Equal("", await RestartedAtAsync("web"));
    }

    [Fact]
    public async Task A_site_stays_while_its_profile_is_off_and_goes_with_its_entry()
    {
        var profiled = Shop.Replace("web: {", "web: {profiles: [front], ");
        await OkAsync(WithFileAsync("apply", profiled, "--profile", "front"));

        var (off, removed) = (await WithFileAsync("apply", profiled), await WithFileAsync("apply", Shop.Replace("x-ports", "x-old")));

        Assert.Contains("Ingress/shop/web.shop.example kept", off.Output);
        Assert.Contains("Ingress/shop/web.shop.example deleted", removed.Output);
    }

    [Fact]
    public async Task A_plan_says_that_another_project_has_the_name()
    {
        await OkAsync(WithFileAsync("apply", Shop, "-n", "staging"));

        Assert.Contains("another namespace routes this too", (await WithFileAsync("plan", Shop)).Output);
    }

    [Fact]
    public async Task A_plan_shows_each_name_that_an_apply_would_publish() =>
        Assert.Contains("publishes: https://shop.example/ to web:8000", (await WithFileAsync("plan", Shop)).Output);

    [Theory]
    [InlineData("deployments", "object.metadata.name != 'web'")]
    [InlineData("pods", "namespaceObject.metadata.name != 'shop'")]
    [InlineData("ingresses", "false")]
    public async Task A_first_apply_that_a_policy_denies_writes_nothing_and_the_plan_says_so(string resource, string expression)
    {
        await DenyAsync(resource, "CREATE", expression);
        var before = await node.StoredAsync();

        var (plan, apply) = (await WithFileAsync("plan", Shop), await WithFileAsync("apply", Shop));

        Assert.Equal((2, 1), (plan.ExitCode, apply.ExitCode));
        Assert.All([plan.Error, apply.Error], error => Assert.Contains("denied request: not here", error));
        Assert.Equal(before, await node.StoredAsync());
    }

    [Theory]
    [InlineData("{}", 2)]
    [InlineData("{exempt: 'true'}", 0)]
    public async Task Policies_see_the_labels_of_a_namespace_that_the_same_files_create(string labels, int exitCode)
    {
        await DenyAsync("configmaps", "CREATE", "false", "{matchExpressions: [{key: exempt, operator: DoesNotExist}]}");

        var plan = await WithFileAsync("plan", $$"""
            apiVersion: v1
            kind: Namespace
            metadata: {name: lab, labels: {{labels}} }
            ---
            apiVersion: v1
            kind: ConfigMap
            metadata: {name: settings, namespace: lab}
            """);

        Assert.True(plan.ExitCode == exitCode, plan.Error);
    }

    [Fact]
    public async Task An_apply_whose_removal_a_policy_denies_changes_nothing()
    {
        await OkAsync(WithFileAsync("apply", Shop));
        await DenyAsync("daemonsets", "DELETE", "false");

        var apply = await WithFileAsync("apply", Shop.Replace("  agent:", "  #").Replace("image: web, restart: always", "image: web2"));

        Assert.Contains("denied request", apply.Error);
        Assert.Equal(
            "web", (await node.GetAsync($"{Deployments}/web")).Below("spec", "template", "spec", "containers")![0]!["image"].AsText());
    }
}
