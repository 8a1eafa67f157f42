using System.Text.Json.Nodes;

namespace Gossip.EndToEnd.Comparison;

/// <summary>Runs pods that hold memory in different ways, and reads what a node counts for them.</summary>
static class MemoryTwin
{
    public const long Held = 40 << 20;

    /// <summary>By the name of the pod: what its init container does, and then its container.</summary>
    static readonly Dictionary<string, (string Init, string Main)> Scripts = new()
    {
        ["own"] = ("true", $"(dd if=/dev/zero bs={Held} count=1 | sleep 1000) & sleep 1"),
        ["volume"] = ("true", $"head -c {Held} /dev/zero >/memory/file"),
        ["left"] = ($"head -c {Held} /dev/zero >/memory/file", "true"),
        ["cache"] = ("true", $"head -c {Held} /dev/zero >/disk/file; sync; cat /disk/file /disk/file /disk/file >/dev/null"),
    };

    public static IEnumerable<string> Names => Scripts.Keys;

    /// <returns>The size of the memory volume, as a pod sees it.</returns>
    public static async Task<string> StartAsync(Func<string[], Task<string>> kubectl, string host, string image)
    {
        var manifests = Scripts.Select(pod => $$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{pod.Key}}}
            spec:
              terminationGracePeriodSeconds: 0
              volumes: [{name: memory, emptyDir: {medium: Memory} }, {name: disk, emptyDir: {} }]
              initContainers: [{{Container("init", pod.Value.Init)}}]
              containers: [{{Container("main", $"{pod.Value.Main}; stat -fc %b /memory; exec sleep 1000")}}]

            """);
        await File.WriteAllTextAsync($"{host}/memory.yaml", string.Join("---\n", manifests));
        await kubectl(["create", "--validate=false", "-f", $"{host}/memory.yaml"]);
        var size = "";
        foreach (var pod in Names)
            await LocalCluster.UntilAsync($"{pod} holds its memory", async () => (size = await kubectl(["logs", pod, "-c", "main"])) != "");
        return size;

        string Container(string name, string script) => $$"""
            {name: {{name}}, image: "{{image}}", command: [sh, -c, "{{script}}"], resources: {limits: {memory: 96Mi} },
            """ + " volumeMounts: [{name: memory, mountPath: /memory}, {name: disk, mountPath: /disk}]}";
    }

    /// <summary>What <c>kubectl top</c> and the auction count.</summary>
    public static async Task<long> OfGossipAsync(Func<string[], Task<string>> kubectl, string pod)
    {
        var metrics = JsonNode.Parse(await kubectl(["get", "--raw", $"/apis/metrics.k8s.io/v1beta1/namespaces/default/pods/{pod}"]))!;
        return metrics["containers"]!.AsArray().Sum(one => long.Parse($"{one!["usage"]!["memory"]}"[..^"Ki".Length]) << 10);
    }

    /// <summary>The pod's working set, by which the kubelet evicts. It is 0 until the kubelet has measured the pod.</summary>
    public static async Task<long> OfKubeletAsync(Func<string[], Task<string>> kubectl, string pod)
    {
        var summary = JsonNode.Parse(await kubectl(["get", "--raw", "/api/v1/nodes/node-1/proxy/stats/summary"]))!;
        var stats = summary["pods"]!.AsArray().FirstOrDefault(one => $"{one!["podRef"]!["name"]}" == pod);
        return (long?)stats?["memory"]?["workingSetBytes"] ?? 0;
    }
}
