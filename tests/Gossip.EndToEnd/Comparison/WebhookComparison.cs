using System.Collections.Concurrent;
using System.Text;
using System.Text.Json.Nodes;
using System.Text.RegularExpressions;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Tests.Webhooks;

namespace Gossip.EndToEnd.Comparison;

/// <summary>Writes objects to Kubernetes and to Gossip, and collects where the reviews that webhooks get of them differ.</summary>
sealed partial class WebhookComparison(ApiTwins twins, ExtensionServer hooks)
{
    const string Namespace = ApiComparison.Namespace, Group = "admissionregistration.k8s.io";

    static readonly string[] Phases = ["Mutating", "Validating"];

    /// <summary>Each server chooses their values, so only their presence is compared.</summary>
    static readonly string[] Chosen =
    [
        "metadata.uid", "metadata.resourceVersion", "metadata.creationTimestamp", "spec.clusterIP", "spec.clusterIPs",
        "spec.ports.nodePort", "spec.healthCheckNodePort", "spec.username", "spec.groups",
    ];

    readonly ConcurrentQueue<(string Phase, JsonNode Request)> reviews = new();
    readonly HashSet<(string Kind, string Field, string Outcome)> known = [];

    public List<Difference> Differences { get; } = [];

    public int Compared { get; private set; }

    public async Task RunAsync(JsonObject[] objects)
    {
        await twins.CreateNamespaceAsync(Namespace);
        await twins.CreateAsync("apis/node.k8s.io/v1/runtimeclasses", """{"metadata": {"name": "nvidia"}, "handler": "nvidia"}""");
        foreach (var phase in Phases) await RegisterAsync(phase);
        foreach (var document in objects)
            if (ServedKinds.Of(document) is { Group: not Group } kind) await CompareAsync(document, kind);
        foreach (var server in (HttpClient[])[twins.Kubernetes, twins.Gossip])
            foreach (var phase in Phases)
                await ApiTwins.SendAsync(server, "DELETE", $"apis/{Group}/v1/{phase.ToLowerInvariant()}webhookconfigurations/all", null);
    }

    async Task RegisterAsync(string phase)
    {
        var client = hooks.Serve(request =>
        {
            reviews.Enqueue((phase, request.DeepClone()));
            return ExtensionServer.Allow();
        });
        var (path, yaml) = ExtensionServer.Configuration(phase, "all", client, "'*'", "'*'", "failurePolicy: Ignore");
        await twins.CreateAsync(path, ManifestReader.Read(phase, Encoding.UTF8.GetBytes(yaml)).Manifests[0].Root.ToJsonString());
        var probe = JsonNode.Parse("""{"metadata": {"name": "probe"}}""");
        await LocalCluster.UntilAsync($"Kubernetes calls the {phase} webhook", async () =>
        {
            await ApiTwins.SendAsync(twins.Kubernetes, "POST", $"api/v1/namespaces/{Namespace}/configmaps?dryRun=All", probe);
            return reviews.Any(review => review.Phase == phase);
        });
    }

    /// <summary>An object with the label <c>keep</c> stays, for those after it.</summary>
    async Task CompareAsync(JsonObject document, ServedKind kind)
    {
        var name = document.Below("metadata", "name").AsText();
        var (collection, patch) = (kind.CollectionPath(Namespace), JsonNode.Parse("""{"metadata": {"annotations": {"a": "b"}}}"""));
        await BothAsync("POST", collection, document);
        await BothAsync("PATCH", $"{collection}/{name}?dryRun=All", patch);
        if (kind is ServiceKind) await BothAsync("PUT", $"{collection}/{name}?dryRun=All", document);
        if (document.Below("metadata", "labels", "keep") is null) await BothAsync("DELETE", $"{collection}/{name}", null);

        async Task BothAsync(string method, string path, JsonNode? body)
        {
            var (theirs, ours) = (await ReviewsAsync(twins.Kubernetes), await ReviewsAsync(twins.Gossip));
            foreach (var phase in Phases)
                foreach (var part in (string[])["object", "oldObject"])
                {
                    var expected = Comparable(theirs[phase].FirstOrDefault()?[part], method);
                    var actual = Comparable(ours[phase].FirstOrDefault()?[part], method);
                    if (expected is null && actual is null) continue;
                    Compared++;
                    Compare(expected, actual, "", kind.Kind, $"{phase} {method} {name} {part}");
                }

            async Task<ILookup<string, JsonNode>> ReviewsAsync(HttpClient server)
            {
                reviews.Clear();
                var (code, response, _) = await ApiTwins.SendAsync(server, method, path, body);
                if (code >= 300) Differences.Add(new(kind.Kind, method, "fails", $"{server.BaseAddress} {name}: {response["message"]}"));
                var own = reviews.Where(review => review.Request["name"].AsText() == name)
                    .Where(review => review.Request.Below("kind", "kind").AsText() == kind.Kind)
                    .Where(review => review.Request.Below("userInfo", "username").AsText() != "system:apiserver");
                return own.ToLookup(review => review.Phase, review => review.Request);
            }
        }
    }

    /// <summary>Kubernetes runs without controllers here, so only a new object's status is compared.</summary>
    static JsonObject? Comparable(JsonNode? sent, string method)
    {
        if (sent is null) return null;
        var copy = JsonNode.Parse(Generated().Replace(sent.ToJsonString(), "generated"))!.AsObject();
        if (method != "POST" && copy.ContainsKey("status")) copy["status"] = "present";
        return copy;
    }

    void Compare(JsonNode? theirs, JsonNode? ours, string field, string kind, string request)
    {
        if (JsonNode.DeepEquals(theirs, ours) || Chosen.Contains(field) && theirs is not null && ours is not null) return;
        if (theirs is JsonArray some && ours is JsonArray others && some.Count == others.Count)
            foreach (var (one, other) in some.Zip(others)) Compare(one, other, field, kind, request);
        else if (theirs is JsonObject expected && ours is JsonObject actual)
            foreach (var key in expected.Concat(actual).Select(pair => pair.Key).Distinct())
            {
                var inner = field.Length == 0 ? key : $"{field}.{key}";
                if (!actual.ContainsKey(key)) Add(inner, "lacks it", expected[key], null);
                else if (!expected.ContainsKey(key)) Add(inner, "adds it", null, actual[key]);
                else Compare(expected[key], actual[key], inner, kind, request);
            }
        else Add(field, "has another value", theirs, ours);

        void Add(string subject, string outcome, JsonNode? one, JsonNode? other)
        {
            if (known.Add((kind, subject, outcome)))
                Differences.Add(new(kind, subject, outcome, $"{request}: {one?.ToJsonString()} / {other?.ToJsonString()}"));
        }
    }

    /// <summary>Uids, and the suffix of the token's volume.</summary>
    [GeneratedRegex("[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}|(?<=kube-api-access-)[0-9a-z]{5}")]
    private static partial Regex Generated();
}
