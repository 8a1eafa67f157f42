using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Core.Membership;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.Extensions.Options;
using static System.Net.HttpStatusCode;

namespace Gossip.Kubernetes.Tests.Security.Access;

/// <summary>What a real node does for a user with the role edit in the namespace shop, which enforces the level baseline.</summary>
public sealed class EditorReachTests(EditorReachTests.Cluster cluster) : IClassFixture<EditorReachTests.Cluster>
{
    const string Shop = "/api/v1/namespaces/shop", Bank = "/api/v1/namespaces/bank", Main = """{"name":"c","image":"i"}""";

    [Theory, InlineData("secrets", "gossip-backup"), InlineData("configmaps", "gossip-backup-status")]
    public async Task Even_an_editor_of_kube_system_cannot_redirect_or_stop_backups(string kind, string name)
    {
        var (path, body) = ($"/api/v1/namespaces/kube-system/{kind}", $$"""{"metadata":{"name":"{{name}}"} }""");
        await cluster.Admin.SendAsync("POST", "/apis/rbac.authorization.k8s.io/v1/namespaces/kube-system/rolebindings", $$"""
            {"metadata":{"name":"{{kind}}"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"edit"},
             "subjects":[{"apiGroup":"rbac.authorization.k8s.io","kind":"User","name":"dev"}]}
            """, Created);

        Assert.Contains("cluster administrator", (string?)(await cluster.Editor.SendAsync("POST", path, body, Forbidden))["message"]);
        await cluster.Admin.SendAsync("POST", path, body, Created);
        await cluster.Editor.SendAsync("PUT", $"{path}/{name}", body.Replace("} }", """, "labels": {"a": "b"} } }"""), Forbidden);
        await cluster.Editor.SendAsync("DELETE", $"{path}/{name}", "{}", Forbidden);
    }

    [Theory]
    [InlineData("""{"runtimeClassName":"in-process","containers":[MAIN]}""", "runtime class")]
    [InlineData("""
        {"runtimeClassName":"process","nodeSelector":{"gossip.dev/process-isolation":"namespaces"},
         "containers":[{"name":"c","image":"none","command":["true"]}]}
        """, "runtime class")]
    [InlineData("""{"containers":[MAIN],"volumes":[{"name":"v","hostPath":{"path":"/srv"}}]}""", "hostPath")]
    [InlineData("""{"containers":[MAIN],"hostNetwork":true}""", "host namespaces")]
    [InlineData("""{"containers":[{"name":"c","image":"i","readinessProbe":{"tcpSocket":{"port":1,"host":"localhost"}}}]}""", "host")]
    [InlineData("""{"containers":[{"name":"c","image":"i","lifecycle":{"preStop":{"httpGet":{"port":1,"host":"localhost"}}}}]}""", "host")]
    public async Task No_kind_of_workload_leads_out_of_the_pod(string spec, string cause)
    {
        var pod = spec.Replace("MAIN", Main);
        var template = $$"""{"metadata":{"labels":{"a":"b"} },"spec":{{pod}} }""";
        var set = $$"""{"selector":{"matchLabels":{"a":"b"} },"template":{{template}} }""";
        var job = $$"""{"template":{"spec":{"restartPolicy":"Never",{{pod[1..]}} } }""";
        (string Path, string Spec)[] kinds =
        [
            ($"{Shop}/pods", pod),
            ($"{Shop}/replicationcontrollers", $$"""{"selector":{"a":"b"},"template":{{template}} }"""),
            .. ((string[])["deployments", "replicasets", "statefulsets", "daemonsets"]).Select(
                kind => ($"/apis/apps/v1/namespaces/shop/{kind}", set)),
            ("/apis/batch/v1/namespaces/shop/jobs", job),
            ("/apis/batch/v1/namespaces/shop/cronjobs", $$"""{"schedule":"0 0 * * *","jobTemplate":{"spec":{{job}} } }"""),
        ];
        foreach (var (path, body) in kinds)
            Assert.Contains(cause, (string?)(await cluster.Editor.SendAsync("POST", path, Named("out", body), Forbidden))["message"]);
    }

    [Theory]
    [InlineData("POST", $"{Shop}/endpoints")]
    [InlineData("POST", "/apis/discovery.k8s.io/v1/namespaces/shop/endpointslices")]
    [InlineData("PUT", $"{Shop}/pods/any/status")]
    [InlineData("PUT", $"{Shop}/services/any/status")]
    [InlineData("POST", $"{Shop}/pods/any/binding")]
    [InlineData("POST", "/api/v1/persistentvolumes")]
    [InlineData("POST", "/apis/storage.k8s.io/v1/storageclasses")]
    [InlineData("POST", "/apis/admissionregistration.k8s.io/v1/mutatingwebhookconfigurations")]
    [InlineData("POST", "/apis/apiregistration.k8s.io/v1/apiservices")]
    [InlineData("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions")]
    [InlineData("POST", $"{Bank}/serviceaccounts/default/token")]
    [InlineData("GET", $"{Bank}/pods/any/proxy/")]
    [InlineData("GET", $"{Bank}/services/any/proxy/")]
    [InlineData("GET", $"{Bank}/pods/any/portforward")]
    [InlineData("GET", "/api/v1/nodes/n1/proxy/metrics")]
    [InlineData("GET", "/metrics")]
    [InlineData("POST", "/apis/coordination.k8s.io/v1/namespaces/default/leases")]
    public Task What_tells_a_node_where_to_connect_or_read_is_forbidden(string method, string path) =>
        cluster.Editor.SendAsync(method, path, method == "GET" ? null : Named("any", "{}"), Forbidden);

    [Fact]
    public async Task The_service_proxy_does_not_follow_an_external_name()
    {
        var port = cluster.Editor.Http.BaseAddress!.Port;
        await cluster.Editor.SendAsync("POST", $"{Shop}/services",
            Named("api", $$"""{"type":"ExternalName","externalName":"localhost","ports":[{"port":{{port}} }]}"""), Created);

        var status = await cluster.Editor.SendAsync("GET", $"{Shop}/services/https:api:{port}/proxy/livez", null, ServiceUnavailable);

        Assert.Contains("no endpoints", (string?)status["message"]);
    }

    [Theory]
    [InlineData("""{"name":"v","secret":{"secretName":"s","items":[{"key":"k","path":"../out"}]}}""", "")]
    [InlineData("""{"name":"v","downwardAPI":{"items":[{"path":"/out","fieldRef":{"fieldPath":"metadata.name"}}]}}""", "")]
    [InlineData("""{"name":"v","emptyDir":{}}""", "../out")]
    [InlineData("""{"name":"v","emptyDir":{}}""", "/out")]
    public Task A_volume_names_no_path_outside_itself(string volume, string subPath) => cluster.Editor.SendAsync(
        "POST", $"{Shop}/pods", Named("paths", $$"""
            {"volumes":[{{volume}}],
             "containers":[{"name":"c","image":"i","volumeMounts":[{"name":"v","mountPath":"/v","subPath":"{{subPath}}"}]}]}
            """), UnprocessableEntity);

    [Fact]
    public async Task A_token_secret_gives_no_token_of_another_namespace()
    {
        await cluster.Admin.SendAsync("POST", $"{Bank}/serviceaccounts", """{"metadata":{"name":"teller"}}""", Created);
        foreach (var account in (string[])["teller", "bank/teller", "bank:teller"])
        {
            var secret = await cluster.Editor.SendAsync("POST", $"{Shop}/secrets", $$"""
                {"type":"kubernetes.io/service-account-token",
                 "metadata":{"generateName":"token-","annotations":{"kubernetes.io/service-account.name":"{{account}}"} } }
                """, Created);
            var read = await cluster.Editor.SendAsync("GET", $"{Shop}/secrets/{secret["metadata"]!["name"]}", null, OK);
            Assert.Null(read["data"]?["token"]);
        }
    }

    [Fact]
    public async Task An_owner_reference_does_not_hold_up_a_deletion_in_another_namespace()
    {
        var owner = await cluster.Admin.SendAsync("POST", $"{Bank}/configmaps", """{"metadata":{"name":"owner"}}""", Created);
        await cluster.Editor.SendAsync("POST", $"{Shop}/configmaps", $$"""
            {"metadata":{"name":"holder","finalizers":["example.com/never"],"ownerReferences":[
              {"apiVersion":"v1","kind":"ConfigMap","name":"owner","uid":"{{owner["metadata"]!["uid"]}}","blockOwnerDeletion":true}]} }
            """, Created);

        await cluster.Admin.SendAsync("DELETE", $"{Bank}/configmaps/owner", """{"propagationPolicy":"Foreground"}""", OK);

        using var deadline = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while ((await SecuredApi.GetAsync(cluster.Admin.Http, $"{Bank}/configmaps/owner")).Code != NotFound)
            await Task.Delay(20, deadline.Token);
    }

    static string Named(string name, string spec) => $$"""{"metadata":{"name":"{{name}}"},"spec":{{spec}} }""";

    public sealed record User(HttpClient Http)
    {
        public async Task<JsonNode> SendAsync(string method, string path, string? body, HttpStatusCode expected)
        {
            using var request = new HttpRequestMessage(HttpMethod.Parse(method), path);
            if (body is not null) request.Content = new StringContent(body, Encoding.UTF8, "application/json");
            using var response = await Http.SendAsync(request);
            var text = await response.Content.ReadAsStringAsync();
            Assert.True(response.StatusCode == expected, $"{method} {path}: {response.StatusCode} {text}");
            return JsonNode.Parse(text)!;
        }
    }

    public sealed class Cluster : IAsyncLifetime
    {
        readonly Keyring key = Keyring.Generate();
        GossipNode node = null!;
        ApiServer server = null!;

        public User Admin { get; private set; } = null!;
        public User Editor { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            node = new GossipNode(Options.Create(
                new GossipOptions { Name = "n1", Keyring = key, BindAddress = "127.0.0.1", Port = 0, Timings = NodeTimings.Local }));
            await node.StartAsync(default);
            server = await ApiServer.StartAsync(new KubernetesApi(
                node.AskAsync, pods: () => node.Pods, changes: node.ChangesSinceAsync, security: new ApiSecurity(() => key)));
            (Admin, Editor) = (Connect("admin", Caller.Masters), Connect("dev"));
            await Admin.SendAsync("POST", "/api/v1/namespaces", """{"metadata":{"name":"bank"}}""", Created);
            await Admin.SendAsync("POST", "/api/v1/namespaces",
                """{"metadata":{"name":"shop","labels":{"pod-security.kubernetes.io/enforce":"baseline"}}}""", Created);
            await Admin.SendAsync("POST", "/apis/rbac.authorization.k8s.io/v1/namespaces/shop/rolebindings", """
                {"metadata":{"name":"dev"},"roleRef":{"apiGroup":"rbac.authorization.k8s.io","kind":"ClusterRole","name":"edit"},
                 "subjects":[{"apiGroup":"rbac.authorization.k8s.io","kind":"User","name":"dev"}]}
                """, Created);
        }

        public async ValueTask DisposeAsync()
        {
            Admin.Http.Dispose();
            Editor.Http.Dispose();
            await server.DisposeAsync();
            await node.DisposeAsync();
        }

        User Connect(string user, params string[] groups) =>
            new(SecuredApi.Client(server.Url, key, SecuredApi.CertificateOf(key, user, groups)));
    }
}
