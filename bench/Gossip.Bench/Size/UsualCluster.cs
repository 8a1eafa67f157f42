using System.Security.Cryptography;

namespace Gossip.Bench.Size;

/// <summary>
/// The objects of a usual cluster, by number. Of its 200, 25 are Deployments of two replicas, 25 their Services, 50 are Secrets and 100 are
/// ConfigMaps, each with 1 kB of data.
/// </summary>
static class UsualCluster
{
    public const int Objects = 200, Pods = 50;

    /// <summary>Every eighth object is a Deployment, and the next one is its Service.</summary>
    public const int Period = 8;

    const string Core = "/api/v1/namespaces/default";

    public const string Deployments = "/apis/apps/v1/namespaces/default/deployments", PodList = $"{Core}/pods";
    public const string Services = $"{Core}/services";

    public static readonly string[] Collections = [Deployments, Services, $"{Core}/secrets", $"{Core}/configmaps"];

    public static Task CreateAsync(SizeNode node, int number) => node.SendAsync(HttpMethod.Post, CollectionOf(number), Json(number));

    public static Task DeleteAsync(SizeNode node, int number) => node.SendAsync(HttpMethod.Delete, $"{CollectionOf(number)}/o{number}");

    /// <summary>Eight clients at once.</summary>
    public static Task ForEachAsync(IEnumerable<int> numbers, Func<int, Task> action) =>
        Parallel.ForEachAsync(numbers, new ParallelOptions { MaxDegreeOfParallelism = 8 }, async (number, _) => await action(number));

    public static string Deployment(string name, int replicas) => $$"""
        { "apiVersion": "apps/v1", "kind": "Deployment", "metadata": { "name": "{{name}}" }, "spec": {
          "replicas": {{replicas}}, "selector": { "matchLabels": { "app": "{{name}}" } },
          "template": { "metadata": { "labels": { "app": "{{name}}" } }, "spec": {
            "runtimeClassName": "process", "containers": [{ "name": "main", "image": "none", "command": ["sleep", "3600"] }] } } } }
        """;

    static string CollectionOf(int number) => Collections[(number % Period) switch { 0 => 0, 1 => 1, 2 or 3 => 2, _ => 3 }];

    static string Json(int number) => (number % Period) switch
    {
        0 => Deployment($"o{number}", 2),
        1 => $$"""
            { "apiVersion": "v1", "kind": "Service", "metadata": { "name": "o{{number}}" },
              "spec": { "selector": { "app": "o{{number - 1}}" }, "ports": [{ "port": 80 }] } }
            """,
        var place => $$"""
            { "apiVersion": "v1", "kind": "{{(place < 4 ? "Secret" : "ConfigMap")}}", "metadata": { "name": "o{{number}}" },
              "data": { "a": "{{Convert.ToBase64String(RandomNumberGenerator.GetBytes(750))}}" } }
            """,
    };
}
