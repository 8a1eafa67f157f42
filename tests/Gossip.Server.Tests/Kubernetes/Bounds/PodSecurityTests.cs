using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Formats;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Security;

namespace Gossip.Kubernetes.Tests.Bounds;

/// <summary>How much pods of a namespace may ask for.</summary>
public sealed class PodSecurityTests
{
    const string Fine = """
        {"containers": [{"name": "c", "image": "i", "securityContext": {"allowPrivilegeEscalation": false, "runAsNonRoot": true,
          "capabilities": {"drop": ["ALL"]}, "seccompProfile": {"type": "RuntimeDefault"}}}]}
        """;

    /// <summary>What is laid over a pod that keeps to every level; the lowest level that forbids it; what is said.</summary>
    public static TheoryData<string, string, string> Asked => new()
    {
        { """{"hostNetwork": true, "hostPID": true}""", "baseline", "host namespaces (hostNetwork=true, hostPID=true)" },
        { """{"volumes": [{"name": "v", "hostPath": {"path": "/"}}]}""", "baseline", "hostPath volumes (volume \"v\")" },
        { """{"runtimeClassName": "process"}""", "baseline", "runtimeClassName=process" },
        { """{"runtimeClassName": "in-process"}""", "baseline", "runtimeClassName=in-process" },
        { """{"securityContext": {"sysctls": [{"name": "kernel.msgmax", "value": "1"}]}}""", "baseline", "sysctls (kernel.msgmax)" },
        { """{"securityContext": {"seccompProfile": {"type": "Unconfined"}}}""", "baseline", "seccompProfile (pod must not" },
        { """{"containers": {"ports": [{"containerPort": 80, "hostPort": 80}]}}""", "baseline", "hostPort (container \"c\"" },
        { """{"containers": {"livenessProbe": {"httpGet": {"port": 1, "host": "127.0.0.1"}}}}""", "baseline", "lifecycle host" },
        { """{"containers": {"securityContext": {"privileged": true}}}""", "baseline", "privileged (container \"c\"" },
        { """{"containers": {"securityContext": {"capabilities": {"add": ["SYS_ADMIN"]}}}}""", "baseline", "non-default capabilities" },
        { """{"containers": {"securityContext": {"procMount": "Unmasked"}}}""", "baseline", "procMount" },
        { """{"containers": {"securityContext": {"seLinuxOptions": {"type": "spc_t"}}}}""", "baseline", "seLinuxOptions" },
        { """{"containers": {"securityContext": {"capabilities": {"add": ["CHOWN"]}}}}""", "restricted", "unrestricted capabilities" },
        { """{"containers": {"securityContext": {"allowPrivilegeEscalation": true}}}""", "restricted", "PrivilegeEscalation != false" },
        { """{"containers": {"securityContext": {"runAsNonRoot": false}}}""", "restricted", "runAsNonRoot != true" },
        { """{"containers": {"securityContext": {"runAsUser": 0}}}""", "restricted", "runAsUser=0" },
        { """{"containers": {"securityContext": {"seccompProfile": null}}}""", "restricted", "seccompProfile (container \"c\" must set" },
        { """{"volumes": [{"name": "v", "nfs": {"server": "s", "path": "/"}}]}""", "restricted", "volume type \"nfs\"" },
    };

    [Theory, MemberData(nameof(Asked))]
    public void A_level_and_each_above_it_forbids_what_is_asked(string asked, string lowest, string said)
    {
        var spec = (JsonObject)JsonNode.Parse(Fine)!;
        foreach (var level in Enum.GetValues<SecurityLevel>()) Assert.Empty(SecurityStandards.Violations(spec, level));
        foreach (var (field, value) in (JsonObject)JsonNode.Parse(asked)!)
            if (field == "containers") Lay((JsonObject)value!, (JsonObject)spec["containers"]![0]!);
            else spec[field] = value?.DeepClone();

        foreach (var level in Enum.GetValues<SecurityLevel>())
        {
            var found = SecurityStandards.Violations(spec, level).ToArray();
            if (level < SecurityStandards.Read(lowest)) Assert.Empty(found);
            else Assert.Contains(said, Assert.Single(found, one => one.Contains(said, StringComparison.Ordinal)), StringComparison.Ordinal);
        }

        static void Lay(JsonObject over, JsonObject under)
        {
            foreach (var (field, value) in over)
                if (value is JsonObject inner && under[field] is JsonObject below) Lay(inner, below);
                else under[field] = value?.DeepClone();
        }
    }

    static string Set(string name, int replicas, string spec) => $$$"""
        {"metadata": {"name": "{{{name}}}"}, "spec": {"replicas": {{{replicas}}}, "selector": {"matchLabels": {"a": "b"}},
         "template": {"metadata": {"labels": {"a": "b"}}, "spec": {{{spec}}} } } }
        """;

    [Fact]
    public async Task A_namespace_refuses_what_its_label_forbids_and_lets_be_what_there_was()
    {
        const string sets = "/apis/apps/v1/namespaces/default/replicasets";
        var wide = Fine.Replace("\"image\"", "\"ports\": [{\"containerPort\": 1, \"hostPort\": 1}], \"image\"", StringComparison.Ordinal);
        await using var served = await ServedCluster.StartAsync();
        Assert.Equal(HttpStatusCode.Created, (await served.PostAsync(sets, Set("old", 2, wide))).Code);
        Assert.Equal(HttpStatusCode.UnprocessableEntity, (await LabelAsync("enforce", "high")).Code);
        Assert.Equal(HttpStatusCode.OK, (await LabelAsync("enforce", "baseline")).Code);

        var (code, status) = await served.PostAsync(sets, Set("new", 1, wide));
        Assert.Equal(HttpStatusCode.Forbidden, code);
        Assert.StartsWith("replicasets.apps \"new\" is forbidden: violates PodSecurity \"baseline:latest\": hostPort (container \"c\"",
            (string)status["message"]!, StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.Created, (await served.PostAsync(sets, Set("new", 1, Fine))).Code);
        Assert.Equal(HttpStatusCode.Forbidden, (await served.SendAsync(HttpMethod.Put, $"{sets}/old", Set("old", 3, wide))).Code);
        Assert.Equal(HttpStatusCode.OK, (await served.SendAsync(HttpMethod.Put, $"{sets}/old", Set("old", 1, wide))).Code);

        Task<(HttpStatusCode Code, JsonNode Body)> LabelAsync(string mode, string level) => served.SendAsync(
            HttpMethod.Patch, "/api/v1/namespaces/default",
            $$"""{"metadata": {"labels": {"pod-security.kubernetes.io/{{mode}}": "{{level}}"} } }""", "application/merge-patch+json");
    }

    [Fact]
    public async Task A_warning_reaches_who_sent_it_and_a_tenant_cannot_raise_the_level()
    {
        await using var api = SecuredApi.Start();
        using var admin = api.Client(api.Keyring, "admin", Caller.Masters);
        using var tenant = api.Client(api.Keyring, "ann");
        await SendAsync(admin, HttpMethod.Post, "/api/v1/namespaces", """
            {"metadata": {"name": "shop", "labels":
              {"pod-security.kubernetes.io/enforce": "baseline", "pod-security.kubernetes.io/warn": "restricted"}}}
            """, 201);
        await SendAsync(admin, HttpMethod.Post, "/apis/rbac.authorization.k8s.io/v1/namespaces/shop/rolebindings", """
            {"metadata": {"name": "ann"}, "roleRef": {"apiGroup": "rbac.authorization.k8s.io", "kind": "ClusterRole", "name": "edit"},
             "subjects": [{"apiGroup": "rbac.authorization.k8s.io", "kind": "User", "name": "ann"}]}
            """, 201);

        const string pods = "/api/v1/namespaces/shop/pods", pod = """{"metadata": {"generateName": "p-"}, "spec": SPEC}""";
        var warned = await SendAsync(tenant, HttpMethod.Post, pods,
            pod.Replace("SPEC", """{"containers": [{"name": "c", "image": "i"}]}""", StringComparison.Ordinal), 201);
        Assert.Contains("would violate PodSecurity", warned, StringComparison.Ordinal);
        var root = pod.Replace("SPEC",
            """{"hostPID": true, "containers": [{"name": "c", "image": "i"}]}""", StringComparison.Ordinal);
        await SendAsync(tenant, HttpMethod.Post, pods, root, 403);
        await SendAsync(tenant, HttpMethod.Patch, "/api/v1/namespaces/shop", """
            {"metadata": {"labels": {"pod-security.kubernetes.io/enforce": "privileged"}}}
            """, 403);
    }

    /// <returns>The warnings.</returns>
    static async Task<string> SendAsync(HttpClient client, HttpMethod method, string path, string body, int expected)
    {
        var type = method == HttpMethod.Patch ? "application/merge-patch+json" : "application/json";
        using var request = new HttpRequestMessage(method, path) { Content = new StringContent(body, Encoding.UTF8, type) };
        using var answer = await client.SendAsync(request);
        Assert.True((int)answer.StatusCode == expected, $"{(int)answer.StatusCode}: {await answer.Content.ReadAsStringAsync()}");
        return answer.Headers.TryGetValues("Warning", out var warnings) ? string.Join('\n', warnings) : "";
    }
}
