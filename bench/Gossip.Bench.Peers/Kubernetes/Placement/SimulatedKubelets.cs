using System.Threading.Channels;

namespace Gossip.Bench.Peers.Kubernetes.Placement;

/// <summary>
/// For each Node, a watch of its pods and a writer of their statuses, one at a time as in a kubelet. That is the least that a kubelet
/// asks of the API server: a real one also writes a status before the pod has an address, and events, and renews a Lease.
/// </summary>
sealed class SimulatedKubelets(Cluster cluster, Workload workload) : INodes
{
    readonly TaskCompletionSource allSeen = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource allWritten = new(TaskCreationOptions.RunContinuationsAsynchronously);
    Task anyFailed = Task.CompletedTask;
    int seen, seenOfWorkload, writtenOfWorkload;

    public Task StartAsync(CancellationToken stop)
    {
        List<Task> loops = [];
        for (var node = 1; node <= workload.Nodes; node++)
        {
            var queue = Channel.CreateUnbounded<Pod>();
            loops.Add(WatchAsync(node, queue.Writer, stop));
            loops.Add(WriteAsync(node, queue.Reader, stop));
        }
        anyFailed = Task.WhenAny(loops).Unwrap();
        return Task.CompletedTask;
    }

    public Task UntilAllKnowAsync(CancellationToken cancel) => Task.WhenAny(allSeen.Task, anyFailed).Unwrap().WaitAsync(cancel);

    public Task UntilDoneAsync(CancellationToken cancel) => Task.WhenAny(allWritten.Task, anyFailed).Unwrap().WaitAsync(cancel);

    public Task<int> ReportAsync(Recorder record, CancellationToken cancel) => Task.FromResult(Volatile.Read(ref seen));

    async Task WatchAsync(int node, ChannelWriter<Pod> queue, CancellationToken stop)
    {
        await foreach (var pod in PodWatch.AddedAsync(cluster, $"api/v1/pods?fieldSelector=spec.nodeName=n{node}", stop))
        {
            queue.TryWrite(pod);
            Interlocked.Increment(ref seen);
            if (IsOfWorkload(pod) && Interlocked.Increment(ref seenOfWorkload) == workload.Pods) allSeen.SetResult();
        }
    }

    async Task WriteAsync(int node, ChannelReader<Pod> queue, CancellationToken stop)
    {
        var count = 0;
        await foreach (var pod in queue.ReadAllAsync(stop))
        {
            count++;
            var status = Status(hostIp: $"10.1.0.{node}", podIp: $"11.{node}.{count / 256}.{count % 256}");
            var path = $"api/v1/namespaces/{pod.Metadata.Namespace}/pods/{pod.Metadata.Name}/status";
            await cluster.WriteAsync(HttpMethod.Patch, path, status, stop);
            if (IsOfWorkload(pod) && Interlocked.Increment(ref writtenOfWorkload) == workload.Pods) allWritten.SetResult();
        }
    }

    static bool IsOfWorkload(Pod pod) => pod.Metadata.Namespace == "default";

    /// <summary>What a kubelet reports of <see cref="Manifests.IdleSpec"/>.</summary>
    static string Status(string hostIp, string podIp)
    {
        var now = $"{DateTime.UtcNow:s}Z";
        var unready = $"""
            "status": "False", "lastTransitionTime": "{now}", "reason": "ContainersNotReady",
            "message": "containers with unready status: [c]"
            """;
        return $$$"""
            {"status": {"startTime": "{{{now}}}", "hostIP": "{{{hostIp}}}", "hostIPs": [{"ip": "{{{hostIp}}}"}],
              "podIP": "{{{podIp}}}", "podIPs": [{"ip": "{{{podIp}}}"}],
              "conditions": [{"type": "PodReadyToStartContainers", "status": "True", "lastTransitionTime": "{{{now}}}"},
                {"type": "Initialized", "status": "True", "lastTransitionTime": "{{{now}}}"},
                {"type": "Ready", {{{unready}}} }, {"type": "ContainersReady", {{{unready}}} }],
              "containerStatuses": [{"name": "c", "image": "none", "imageID": "", "ready": false, "started": false, "restartCount": 0,
                "state": {"waiting": {"reason": "CreateContainerConfigError", "message": "configmap \"missing\" not found"} } }]} }
            """;
    }
}
