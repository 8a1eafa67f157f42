using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Compatibility;

/// <summary>
/// Routes and flags keep their meaning: a node of the last release and one of this build get the same flags, requests and commands, and
/// whatever the release returned on a documented route must be returned again.
/// </summary>
[SystemTest]
public sealed class BehaviourTests
{
    const string Flags = "--port 0 --api 127.0.0.1:0 --insecure-api --docker none --network none --process-isolation none "
        + "--cpu 3 --memory 2Gi --pods 20 --device gpu:T4:2 --bandwidth 1G --label disk=ssd --taint spot=true:PreferNoSchedule "
        + "--pod-security privileged";

    const string Pods = "/api/v1/namespaces/default/pods", ConfigMaps = "/api/v1/namespaces/default/configmaps";

    const string Manifests = """
        apiVersion: v1
        kind: Pod
        metadata: {name: web, labels: {app: web}}
        spec:
          runtimeClassName: process
          terminationGracePeriodSeconds: 1
          containers: [{name: main, command: [sh, -c, "echo hello; exec sleep 1000"], resources: {requests: {cpu: 500m}}}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {clusterIP: 10.96.0.77, selector: {app: web}, ports: [{name: http, port: 80, targetPort: 8080}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: idle}
        spec:
          replicas: 0
          selector: {matchLabels: {app: idle}}
          template:
            metadata: {labels: {app: idle}}
            spec: {containers: [{name: main, image: nginx}]}
        """;

    static readonly string[] Reads =
    [
        "/", "/version", "/healthz", "/livez", "/readyz", "/api/v1/nodes/one", $"{Pods}/web", $"{Pods}?labelSelector=app%3Dweb",
        $"{Pods}/web/status", "/api/v1/namespaces/default/services/web", "/api/v1/namespaces/default/endpoints/web",
        "/apis/apps/v1/namespaces/default/deployments/idle/scale", "/apis/metrics.k8s.io/v1beta1/nodes/one",
        "/apis/metrics.k8s.io/v1beta1/namespaces/default/pods/web", "/gossip/v1/members", "/gossip/v1/voters", "/gossip/v1/network",
        "/gossip/v1/network/check", "/gossip/v1/names/default/web", "/gossip/v1/why/default/web", "/gossip/v1/nodes/one/pods",
        "/gossip/v1/pods/default/web/copy?path=/etc/passwd",
    ];

    static readonly string[] Reviews =
    [
        "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews", "/apis/authorization.k8s.io/v1/selfsubjectrulesreviews",
        "/apis/authorization.k8s.io/v1/subjectaccessreviews", "/apis/authentication.k8s.io/v1/selfsubjectreviews",
    ];

    static readonly string[] Commands =
    [
        "members --json", "voters --json", "why web --json", "why missing", "net --json", "dns web --json", "top --json",
        "plan -f manifests.yaml --json", "apply -f manifests.yaml --dry-run --json", "apply -f missing.yaml", "members --no-such-flag",
        "backup --to backup --key-file key --json", "restore --from backup --key-file key",
        "drain one --stop-first --json", "uncordon one",
    ];

    [Fact]
    public async Task Every_released_route_and_command_returns_what_it_did()
    {
        var released = await Releases.DirectoryAsync(Releases.Latest);
        var facts = await Task.WhenAll(RecordAsync(released), RecordAsync(GossipProgram.Directory));

        ReleasedFacts.AssertKept(facts[0].Where(IsPromised), facts[1]);
        Assert.Contains("GET /api/v1/nodes/one .metadata.labels.disk = \"ssd\"", facts[0]);
        Assert.Contains("GET /apis/apps/v1 .resources[deployments].verbs[] = \"patch\"", facts[0]);
        Assert.Contains("gossip exec web -- false exits with 1", facts[0]);
    }

    /// <summary>Covers what only an API with TLS has: certificates derived from the key, and the route that rotates it.</summary>
    [Fact]
    public async Task The_released_client_signs_in_to_this_build_and_rotates_its_key()
    {
        var released = await Releases.DirectoryAsync(Releases.Latest);
        await using var session = await NodeSession.StartAsync(GossipProgram.Directory, Flags.Replace(" --insecure-api", "").Split(' '));
        await session.Node.UntilReadyAsync();
        var key = await File.ReadAllTextAsync(session.PathOf("key"));

        string[] commands =
            [$"kubeconfig --merge --key-file key -s {session.Node.Api.BaseAddress}", "members", "key rotate --key-file key"];
        foreach (var command in commands) await session.RunAsync(command, released);

        Assert.Equal(commands.Select(command => $"gossip {command} exits with 0"), session.Facts);
        Assert.NotEqual(key, await File.ReadAllTextAsync(session.PathOf("key")));
    }

    [Theory]
    [InlineData("""{"items":[{"name":"a","size":1},{"name":"b","size":2}],"more":true}""", true)]
    [InlineData("""{"items":[{"name":"a","size":2}]}""", false)]
    [InlineData("""{"items":[{"name":"a","size":"1"}]}""", false)]
    [InlineData("""{"items":[{"name":"a"},{"name":"b","size":1}]}""", false)]
    public void A_response_may_gain_fields_but_not_lose_or_change_them(string changed, bool isCompatible) => Assert.Equal(
        isCompatible, ReleasedFacts.Lost(JsonFacts.Of("GET", """{"items":[{"name":"a","size":1}]}"""), JsonFacts.Of("GET", changed)) is []);

    /// <summary>The routes under <c>/gossip/v1</c> are private, except for those that the manual shows.</summary>
    static bool IsPromised(string fact) =>
        fact.Split(' ')[1] is var path && (!path.StartsWith("/gossip/", StringComparison.Ordinal) || ReleasedManual.ShowsRoute(path));

    static async Task<List<string>> RecordAsync(string build)
    {
        await using var session = await NodeSession.StartAsync(build, $"{Flags} --oci off".Split(' '));
        await session.Node.UntilReadyAsync();
        await File.WriteAllTextAsync(session.PathOf("manifests.yaml"), Manifests);
        await session.RunAsync("apply -f manifests.yaml --json");
        await LocalCluster.UntilAsync("the pod is behind its service, and the node votes", async () =>
            (await session.Node.Api.GetStringAsync("api/v1/namespaces/default/endpoints/web")).Contains("\"addresses\"")
            && (await session.Node.Api.GetStringAsync($"{Pods}/web/log")).Length > 0
            && (int)(await session.Node.GetAsync("gossip/v1/members"))["members"]![0]!["pods"]! == 1
            && (await session.Node.GetAsync("gossip/v1/voters"))["voters"]!.AsArray().Count > 0);

        foreach (var path in Reads) await session.RequestAsync("GET", path);
        await RecordDiscoveredRoutesAsync(session);
        await RecordWritesAsync(session);
        foreach (var command in (string[])["logs web", "exec web -- echo hello", "exec web -- false"])
            session.Facts.Add($"gossip {command} prints {await session.RunAsync(command)}");
        await LocalCluster.UntilAsync("the node has measured its use", async () =>
            (await session.Node.GetAsync("gossip/v1/members"))["members"]![0]!["used"] is not null);
        foreach (var command in Commands) await session.RunAsync(command);
        return session.Facts;
    }

    /// <summary>Tries every method on every resource that the node lists, with an object that does not exist.</summary>
    static async Task RecordDiscoveredRoutesAsync(NodeSession session)
    {
        foreach (var path in (string[])["/openapi/v2", "/openapi/v3", "/openapi/v3/api/v1"])
            await session.RequestAsync("GET", path, recordBody: false);
        await session.RequestAsync("GET", "/api");
        var groups = JsonNode.Parse(await session.RequestAsync("GET", "/apis"))!["groups"]!.AsArray();
        var versions = groups.SelectMany(group => group!["versions"]!.AsArray()).Select(version => $"/apis/{version!["groupVersion"]}");
        foreach (var root in versions.Prepend("/api/v1"))
            foreach (var resource in JsonNode.Parse(await session.RequestAsync("GET", root))!["resources"]!.AsArray())
            {
                var parts = resource!["name"]!.ToString().Split('/');
                var collection = $"{root}{((bool)resource["namespaced"]! ? "/namespaces/default" : "")}/{parts[0]}";
                var missing = string.Join('/', [collection, "missing", .. parts[1..]]);
                await session.RequestAsync("GET", missing);
                await session.RequestAsync("DELETE", missing);
                await session.RequestAsync("PATCH", missing, "{}", "application/merge-patch+json");
                await session.RequestAsync("PUT", missing, "{}", recordBody: false);
                await session.RequestAsync("POST", parts.Length == 1 ? collection : missing, "{}", recordBody: false);
                if (parts.Length == 1) await session.RequestAsync("GET", collection, recordBody: false);
            }
    }

    static async Task RecordWritesAsync(NodeSession session)
    {
        const string Map = """{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"map"},"data":{"a":"1"}}""";
        await session.RequestAsync("POST", $"{ConfigMaps}?dryRun=All", Map);
        await session.RequestAsync("POST", ConfigMaps, Map);
        await session.RequestAsync("POST", $"{ConfigMaps}?fieldManager=again", Map);
        await session.RequestAsync("PUT", $"{ConfigMaps}/map", Map.Replace("\"1\"", "\"2\""));
        await session.RequestAsync(
            "PATCH", $"{ConfigMaps}/map?fieldManager=merge", """{"data":{"b":"3"}}""", "application/merge-patch+json");
        await session.RequestAsync(
            "PATCH", $"{ConfigMaps}/map?fieldManager=json", """[{"op":"remove","path":"/data/b"}]""", "application/json-patch+json");
        await session.RequestAsync("PATCH", $"{ConfigMaps}/map?fieldManager=apply&force=true", Map, "application/apply-patch+yaml");
        await session.RequestAsync("DELETE", $"{ConfigMaps}/map");
        await session.RequestAsync("POST", "/gossip/v1/plan", Manifests, "application/yaml");
        await session.RequestAsync("POST", "/gossip/v1/voters", """{"add":["missing"]}""");
        foreach (var review in Reviews) await session.RequestAsync("POST", review, """{"spec":{}}""");
    }
}
