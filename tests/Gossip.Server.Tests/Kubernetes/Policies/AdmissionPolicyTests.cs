using System.Net;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Cel;
using Gossip.Kubernetes.Tests.Security;
using Gossip.Kubernetes.Webhooks;
using static Gossip.Kubernetes.Tests.Webhooks.ExtensionServer;

namespace Gossip.Kubernetes.Tests.Policies;

/// <summary>Policies and match conditions. CelComparisonTests compares their messages with Kubernetes'.</summary>
public sealed class AdmissionPolicyTests : ExpressionTest
{
    const string Policies = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicies";
    const string Bindings = "/apis/admissionregistration.k8s.io/v1/validatingadmissionpolicybindings";
    const string Maps = "/api/v1/namespaces/default/configmaps", Deployments = "/apis/apps/v1/namespaces/default/deployments";
    const string Map = "{metadata: {name: a}, data: {k: v}}";

    [Fact]
    public async Task A_policy_acts_only_while_it_is_bound_and_cannot_guard_its_binding()
    {
        await CreateAsync(Policies, Policy("'*'", "false"));
        await CreateAsync(Maps, Map);
        await CreateAsync(Bindings, Binding("Deny"));
        const string Denied = "is forbidden: ValidatingAdmissionPolicy 'p' with binding 'b' denied request: failed expression: false";

        await FailsAsync(422, Denied, PostAsync($"{Maps}?dryRun=All", "{metadata: {name: b}}"));
        await FailsAsync(422, Denied, PatchAsync($"{Maps}/a", "{data: {k: w}}"));
        await FailsAsync(422, Denied, SendAsync(HttpMethod.Delete, $"{Maps}/a"));
        await OkAsync(SendAsync(HttpMethod.Delete, $"{Bindings}/b"));
        await OkAsync(SendAsync(HttpMethod.Delete, $"{Maps}/a"));
    }

    [Theory, InlineData("Fail"), InlineData("Ignore")]
    public async Task Variables_that_together_exceed_the_memory_limit_follow_the_failure_policy(string failurePolicy)
    {
        // Each has 2 MB.
        var variables = Enumerable.Range(0, 60).Select(i => $"{{name: v{i}, expression: \"object.data.k.reverse()\"}}");
        var readsAll = string.Join(" && ", Enumerable.Range(0, 60).Select(i => $"variables.v{i} != ''"));
        await CreateAsync(Policies, Policy(
            "configmaps", readsAll, $"variables: [{string.Join(", ", variables)}]\n  failurePolicy: {failurePolicy}"));
        await CreateAsync(Bindings, Binding("Deny"));
        var large = $"{{metadata: {{name: b}}, data: {{k: {new string('a', 1_000_000)}}}}}";

        await CreateAsync(Maps, Map);
        if (failurePolicy == "Ignore") await CreateAsync($"{Maps}?dryRun=All", large);
        else await FailsAsync(422, "exceeded its memory limit", PostAsync(Maps, large));
    }

    [Fact]
    public async Task A_policy_on_pods_judges_each_new_template_of_a_workload()
    {
        await CreateAsync(Policies, Policy("pods", "object.metadata.name.startsWith('web-') && object.spec.containers[0].image != 'bad'"));
        await CreateAsync(Bindings, Binding("Deny"));
        const string Deployment = """
            {metadata: {name: web}, spec: {selector: {matchLabels: {app: web}},
             template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main, image: bad}]}}}}
            """;

        await FailsAsync(422, "pods \"web-xxxxx\" is forbidden", PostAsync(Deployments, Deployment));
        await CreateAsync(Deployments, Deployment.Replace("bad", "good", StringComparison.Ordinal));
        await FailsAsync(422, "pods \"web-xxxxx\" is forbidden", SendAsync(HttpMethod.Put, $"{Deployments}/web", Deployment));
    }

    [Fact]
    public async Task Parameters_are_read_at_each_request()
    {
        const string Secrets = "/api/v1/namespaces/default/secrets";
        await CreateAsync(Policies, Policy("secrets", "request.name == params.data.k", "paramKind: {apiVersion: v1, kind: ConfigMap}"));
        await CreateAsync(Bindings, Binding("Deny", "paramRef: {name: a, parameterNotFoundAction: Deny}"));

        await FailsAsync(422, "no params found", PostAsync(Secrets, "{metadata: {name: v}}"));
        await CreateAsync(Maps, Map);
        await CreateAsync(Secrets, "{metadata: {name: v}}");
        await FailsAsync(422, "failed expression", PostAsync(Secrets, "{metadata: {name: w}}"));
    }

    [Fact]
    public async Task A_stored_policy_that_does_not_compile_follows_its_failure_policy_and_is_named()
    {
        await FailsAsync(422, "undeclared reference to 'isSemver'", PostAsync(Policies, Policy("configmaps", "isSemver('1')")));
        await StoreAsync(Policies, Policy("configmaps", "isSemver('1')"));
        await CreateAsync(Bindings, Binding("Deny"));

        await FailsAsync(422, "compilation error", PostAsync(Maps, Map));
        await OkAsync(PatchAsync($"{Policies}/p", "{spec: {failurePolicy: Ignore}}"));
        Assert.Contains("Gossip lacks the function isSemver", await WarningsAsync(HttpMethod.Post, Maps, Map), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_webhook_is_called_only_if_its_match_conditions_hold()
    {
        const string Conditions = "matchConditions: [{name: c, expression: \"object.data.k == 'v'\"}]";
        await CreateAsync(Configuration("Mutating", "m", Server.Serve(_ => Deny("no")), "configmaps", more: Conditions));

        await FailsAsync(403, "denied the request: no", PostAsync(Maps, Map));
        await FailsAsync(403, "resulted in error: no such key: data", PostAsync(Maps, "{metadata: {name: a}}"));
        await CreateAsync(Maps, "{metadata: {name: a}, data: {k: w}}");
        Assert.Single(Server.Reviewed);
    }

    [Fact]
    public async Task A_stored_match_condition_that_does_not_compile_counts_as_true()
    {
        var (path, body) = Configuration(
            "Validating", "v", Server.Serve(_ => Allow()), "configmaps", more: "matchConditions: [{name: c, expression: nope()}]");
        await StoreAsync(path, body);

        Assert.Contains("Gossip lacks the function nope", await WarningsAsync(HttpMethod.Post, Maps, Map), StringComparison.Ordinal);
        Assert.Single(Server.Reviewed);
    }

    [Fact]
    public async Task A_user_gains_nothing_from_the_restore_header_or_from_parameters_and_failures_are_audited()
    {
        var file = Path.GetTempFileName();
        await using (var log = new AuditLog(file))
        await using (var api = SecuredApi.Start(audit: log))
        {
            using var admin = api.Client(api.Keyring, "admin", Caller.Masters);
            using var eve = api.Client(api.Keyring, "eve");
            eve.DefaultRequestHeaders.Add(Requester.RestoreHeader, "true");
            await CreatedAsync(admin, "/apis/rbac.authorization.k8s.io/v1/clusterroles", """
                {metadata: {name: r}, rules: [{apiGroups: ['*'], resources: ['*'], verbs: [create]}]}
                """);
            await CreatedAsync(admin, "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", """
                {metadata: {name: r}, roleRef: {kind: ClusterRole, name: r}, subjects: [{kind: User, name: eve}]}
                """);
            var reads = await PostAsync(eve, Policies, Policy("pods", "true", "paramKind: {apiVersion: v1, kind: Secret}"));
            await CreatedAsync(admin, Policies, Policy(
                "configmaps", "authorizer.requestResource.check('delete').allowed()",
                "auditAnnotations: [{key: who, valueExpression: string(request.userInfo.username)}]"));
            await CreatedAsync(admin, Bindings, Binding("Deny, Audit"));

            Assert.Contains("spec.paramKind: Forbidden", reads.Body, StringComparison.Ordinal);
            Assert.Equal(HttpStatusCode.UnprocessableEntity, (await PostAsync(eve, Maps, Map)).Code);
            await CreatedAsync(admin, Maps, Map);
        }
        var annotations = File.ReadAllLines(file).Select(line => JsonNode.Parse(line)!["annotations"]).OfType<JsonObject>().ToArray();
        File.Delete(file);
        var ofEve = Assert.Single(annotations, one => $"{one["p/who"]}" == "eve");
        Assert.Equal("b", $"{JsonNode.Parse($"{ofEve["validation.policy.admission.k8s.io/validation_failure"]}")![0]!["binding"]}");
    }

    static async Task<(HttpStatusCode Code, string Body)> PostAsync(HttpClient client, string path, string yaml)
    {
        using var body = new StringContent(yaml, null, "application/yaml");
        using var response = await client.PostAsync(path, body);
        return (response.StatusCode, await response.Content.ReadAsStringAsync());
    }

    static async Task CreatedAsync(HttpClient client, string path, string yaml)
    {
        var (code, body) = await PostAsync(client, path, yaml);
        Assert.True(code == HttpStatusCode.Created, body);
    }

    static string Policy(string resources, string expression, string more = "") => $$"""
        metadata: {name: p}
        spec:
          matchConstraints: {resourceRules: [{apiGroups: ['*'], apiVersions: ['*'], operations: ['*'], resources: [{{resources}}]}]}
          validations: [{expression: "{{expression}}"}]
          {{more}}
        """;

    static string Binding(string actions, string more = "") =>
        $"metadata: {{name: b}}\nspec:\n  policyName: p\n  validationActions: [{actions}]\n  {more}";
}
