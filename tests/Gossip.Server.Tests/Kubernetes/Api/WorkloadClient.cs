using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Kubernetes.Tests.Api;

/// <summary>Workloads and pods with the label <c>app=web</c>, in a namespace of their own.</summary>
sealed record WorkloadClient(TwoNodes Nodes, string Core, string Apps)
{
    public const string Selector = """ "selector":{"matchLabels":{"app":"web"}} """;

    public string Jobs => $"{Apps.Replace("/apps/", "/batch/", StringComparison.Ordinal)}/jobs";

    public static async Task<WorkloadClient> StartAsync(TwoNodes nodes)
    {
        var (core, apps) = await nodes.NamespaceAsync();
        return new WorkloadClient(nodes, core, apps);
    }

    public static string PodSpec(string image = "one") => $$"""{"containers":[{"name":"main","image":"{{image}}"}]}""";

    /// <param name="spec">Members of the spec besides the template.</param>
    public Task<TwoNodes.Response> CreateAsync(string plural, string name, string spec, string image = "one", string annotations = "") =>
        Nodes.OkAsync("POST", $"{(plural == "replicationcontrollers" ? Core : Apps)}/{plural}", $$$"""
            {"metadata":{"name":"{{{name}}}","labels":{"app":"web"},"annotations":{ {{{annotations}}} }},
             "spec":{ {{{spec}}}, "template":{"metadata":{"labels":{"app":"web"}},"spec":{{{PodSpec(image)}}} } } }
            """);

    /// <summary>Waits until both nodes list that many ready pods and no others, and those meet a condition.</summary>
    public async Task<JsonNode[]> PodsAsync(int count, Func<JsonNode[], bool>? holds = null)
    {
        JsonNode[] pods = [];
        for (var node = 1; node >= 0; node--)
            await Nodes.UntilAsync(
                $"{Core}/pods", list => (pods = Items(list)).Length == count && pods.All(IsReady) && holds?.Invoke(pods) != false, node);
        return pods;
    }

    public static JsonNode[] Items(TwoNodes.Response list) => [.. list.Body["items"]!.AsArray().OfType<JsonNode>()];

    public static string NameOf(JsonNode one) => one.Below("metadata", "name").AsText();

    public static string[] Uids(IEnumerable<JsonNode> some) => [.. some.Select(one => one.Below("metadata", "uid").AsText()).Order()];

    /// <summary>Their names, separated by commas.</summary>
    public static string OwnersOf(JsonNode one) =>
        string.Join(',', (one.Below("metadata", "ownerReferences") as JsonArray ?? []).Select(owner => owner.Below("name").AsText()));

    static bool IsReady(JsonNode pod) => pod.Below("metadata", "deletionTimestamp") is null
        && (pod.Below("status", "conditions") as JsonArray ?? [])
            .Any(condition => condition.Below("type").AsText() == "Ready" && condition.Below("status").AsText() == "True");
}
