using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Comparison;

/// <summary>What a watch sees when the one pod of a Deployment is deleted, and when its replacement is evicted.</summary>
sealed class ReplacementWatch(Func<string[], Task<string>> kubectl, string directory)
{
    const string Pods = "/api/v1/namespaces/default/pods", Query = "labelSelector=app%3Dwatched";

    /// <returns>For each pod, in the order of their first events, the stages that it went through.</returns>
    public async Task<List<string>> RunAsync(string image)
    {
        await File.WriteAllTextAsync($"{directory}/watched.yaml", $$$"""
            apiVersion: apps/v1
            kind: Deployment
            metadata: {name: watched}
            spec:
              selector: {matchLabels: {app: watched}}
              template:
                metadata: {labels: {app: watched}}
                spec: {terminationGracePeriodSeconds: 60, containers: [{name: main, image: "{{{image}}}", command: [sleep, inf]}]}
            """);
        await kubectl(["create", "--validate=false", "-f", $"{directory}/watched.yaml"]);
        var (first, version) = await UntilOneIsReadyAsync(besides: "");
        await EndAsync(first, ["delete", "pod", first, "--wait=false"]);
        var (second, _) = await UntilOneIsReadyAsync(besides: first);
        await File.WriteAllTextAsync(
            $"{directory}/eviction.json", $$$"""{"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": "{{{second}}}"}}""");
        await EndAsync(second, ["create", "--raw", $"{Pods}/{second}/eviction", "-f", $"{directory}/eviction.json"]);
        await UntilOneIsReadyAsync(besides: second);

        var events = await kubectl(["get", "--raw", $"{Pods}?{Query}&watch=true&timeoutSeconds=1&resourceVersion={version}"]);
        return
        [
            .. from line in events.Split('\n', StringSplitOptions.RemoveEmptyEntries)
               let change = JsonNode.Parse(line)!
               let metadata = change["object"]!["metadata"]!
               from stage in StagesOf(change)
               group stage by ($"{metadata["name"]}", $"{metadata["uid"]}") into pod
               select string.Join(' ', pod.Distinct()),
        ];
    }

    /// <summary>A watch that starts later may skip states that nobody has read. So the pod terminates until it was read.</summary>
    async Task EndAsync(string pod, string[] command)
    {
        var request = kubectl(command);
        await LocalCluster.UntilAsync($"{pod} is terminating", async () =>
            JsonNode.Parse(await kubectl(["get", "--raw", $"{Pods}/{pod}"]))!["metadata"]!["deletionTimestamp"] is not null);
        await kubectl(["delete", "pod", pod, "--grace-period=0", "--force"]);
        await request;
    }

    /// <summary>One event may show several: a pod can be ready by the time it is first read.</summary>
    static IEnumerable<string> StagesOf(JsonNode change)
    {
        var (type, pod) = ($"{change["type"]}", change["object"]!);
        if (type != "MODIFIED") yield return type;
        if (type == "DELETED") yield break;
        if (pod["metadata"]!["deletionTimestamp"] is not null) yield return "terminating";
        else if (IsReady(pod)) yield return "ready";
    }

    static bool IsReady(JsonNode pod) =>
        pod["status"]!["conditions"]?.AsArray().Any(condition => $"{condition!["type"]} {condition["status"]}" == "Ready True") == true;

    async Task<(string Name, string Version)> UntilOneIsReadyAsync(string besides)
    {
        JsonNode list = null!;
        await LocalCluster.UntilAsync("one new pod is ready", async () =>
        {
            list = JsonNode.Parse(await kubectl(["get", "--raw", $"{Pods}?{Query}"]))!;
            return list["items"]!.AsArray() is [{ } pod] && IsReady(pod) && $"{pod["metadata"]!["name"]}" != besides;
        });
        return ($"{list["items"]![0]!["metadata"]!["name"]}", $"{list["metadata"]!["resourceVersion"]}");
    }
}
