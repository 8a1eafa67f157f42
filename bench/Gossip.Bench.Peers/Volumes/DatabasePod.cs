using System.Text.Json;
using Gossip.Bench.Peers.Kubernetes;

namespace Gossip.Bench.Peers.Volumes;

/// <summary>PostgreSQL as a Deployment with a claim and a NodePort Service, all named after the claim's storage class.</summary>
/// <remarks>It is stopped with SIGINT, as PostgreSQL's official image is. After SIGTERM it would wait for its clients to leave.</remarks>
sealed record DatabasePod(Cluster Cluster, string Class, Database Database)
{
    const string Claims = "api/v1/namespaces/default/persistentvolumeclaims";

    public static async Task<DatabasePod> CreateAsync(Cluster cluster, string name, string programs, int mebibytes)
    {
        await cluster.SendAsync(HttpMethod.Post, Claims, $$"""
            {"apiVersion": "v1", "kind": "PersistentVolumeClaim", "metadata": {"name": "{{name}}"},
             "spec": {"storageClassName": "{{name}}", "accessModes": ["ReadWriteOnce"],
              "resources": {"requests": {"storage": "{{mebibytes}}Mi"} } } }
            """);
        await cluster.SendAsync(HttpMethod.Post, Cluster.Deployments, Manifests.Deployment(name, 1, $$"""
            "runtimeClassName": "process", "volumes": [{"name": "v", "persistentVolumeClaim": {"claimName": "{{name}}"} }],
            "containers": [{"name": "postgres", "volumeMounts": [{"name": "v", "mountPath": "/volume"}],
              "lifecycle": {"stopSignal": "SIGINT"},
              "command": {{JsonSerializer.Serialize(Database.Command(programs))}}, "args": ["/volume"]}]
            """));
        var service = await cluster.SendAsync(HttpMethod.Post, Cluster.Services, Manifests.Service(name, 5432));
        return new(cluster, name, new Database(programs, (int)service["spec"]!["ports"]![0]!["nodePort"]!));
    }

    /// <summary>Waits until the database answers, and a replicated volume has both copies.</summary>
    /// <returns>The pod's machine.</returns>
    public async Task<int> UntilWholeAsync()
    {
        var machine = 0;
        await Cluster.UntilAsync($"the database on the {Class} volume runs with all its copies", async () =>
        {
            var pods = await Cluster.ListAsync($"{Cluster.Pods}?labelSelector=app={Class}");
            if (pods is not [{ } pod] || (string?)pod["status"]?["phase"] != "Running") return false;
            machine = ((string)pod["spec"]!["nodeName"]!)[1] - '0';
            // The API of a machine that was unplugged may still list the pod from before.
            return await Database.ServerAsync(machine) == (string?)pod["status"]!["podIP"]
                && (Class == "local" || await HasReplicaAsync());
        }, everyMilliseconds: 500);
        return machine;
    }

    public async Task<bool> HasReplicaAsync()
    {
        var conditions = (await Cluster.SendAsync(HttpMethod.Get, $"{Claims}/{Class}"))["status"]?["conditions"]?.AsArray() ?? [];
        return conditions.Any(one => ((string?)one!["type"], (string?)one["status"]) == ("Replicated", "True"));
    }
}
