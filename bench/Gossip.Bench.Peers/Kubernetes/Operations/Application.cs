namespace Gossip.Bench.Peers.Kubernetes.Operations;

/// <summary>Pods that run a process and become ready, in one of three shapes.</summary>
/// <param name="Replicas">Of each Deployment; 0 for single pods.</param>
sealed record Application(string Title, string[] Names, int Replicas, int Version = 1)
{
    public bool HasWorkloads => Replicas > 0;
    public int Pods => Names.Length * Math.Max(1, Replicas);

    public static Application[] AllOf(int pods) =>
    [
        new($"{pods:N0} replicas behind a Service", ["web"], pods),
        new($"{pods / 2:N0} Deployments of 2", Numbered("small", pods / 2), 2),
        new($"{pods:N0} single pods", Numbered("single", pods), 0),
    ];

    public string Manifest()
    {
        var spec = $$"""
            "runtimeClassName": "process", "automountServiceAccountToken": false, "terminationGracePeriodSeconds": 1,
            "containers": [{"name": "c", "image": "none", "command": ["sleep", "{{Version}}00000"],
              "resources": {"requests": {"cpu": "10m", "memory": "16Mi"} } }]
            """;
        var objects = Names.Select(name => HasWorkloads ? Manifests.Deployment(name, Replicas, spec) : Manifests.Pod(name, spec));
        if (Names is [var only]) objects = objects.Append(Manifests.Service(only));
        return $$"""{"apiVersion": "v1", "kind": "List", "items": [{{string.Join(',', objects)}}]}""";
    }

    static string[] Numbered(string prefix, int count) => [.. Enumerable.Range(0, count).Select(number => $"{prefix}-{number}")];
}
