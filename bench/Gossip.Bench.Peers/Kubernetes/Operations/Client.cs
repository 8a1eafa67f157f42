namespace Gossip.Bench.Peers.Kubernetes.Operations;

enum Operation
{
    Create,
    List,
    Watch,
    ScaleDown,
    RollOut,
    Delete,
}

/// <summary>One of the ways in which users reach a cluster.</summary>
/// <param name="Operations">What it can do. Each gets the application as it is to be, and may return before the pods have followed.</param>
sealed record Client(string Name, Dictionary<Operation, Func<Application, Task>> Operations)
{
    const string Dashboard = "gossip/v1/dashboard/", Workloads = $"{Dashboard}workloads/Deployment/default/";

    public static Client Kubectl(Cluster cluster) => new("kubectl", new()
    {
        [Operation.Create] = app => cluster.RunAsync("kubectl", "apply", "-f", Save(cluster, app)),
        [Operation.List] = _ => cluster.RunAsync("kubectl", "get", "pods"),
        [Operation.Watch] = app => cluster.ReadLinesAsync(app.Pods, "kubectl", "get", "pods", "--watch", "--no-headers"),
        [Operation.ScaleDown] = app => cluster.RunAsync("kubectl", "scale", "deployment", "--all", $"--replicas={app.Replicas}"),
        [Operation.RollOut] = _ => cluster.RunAsync("kubectl", "rollout", "restart", "deployment"),
        [Operation.Delete] = app => cluster.RunAsync("kubectl", "delete", "--wait=false", "-f", Save(cluster, app)),
    });

    public static Client Cli(Cluster cluster, string gossip) => new("the CLI", new()
    {
        [Operation.Create] = app => cluster.RunAsync(gossip, "apply", "-f", Save(cluster, app)),
        [Operation.List] = _ => cluster.RunAsync(gossip, "ps"),
        [Operation.ScaleDown] = app => cluster.RunAsync(gossip, ["scale", .. app.Names.Select(name => $"{name}={app.Replicas}")]),
        [Operation.RollOut] = app => cluster.RunAsync(gossip, ["restart", .. app.Names]),
        [Operation.Delete] = app => cluster.RunAsync(gossip, "delete", "-f", Save(cluster, app)),
    });

    /// <summary>The requests that its pages send. A watch is timed until the first frame of its stream.</summary>
    public static Client Page(Cluster cluster) => new("the dashboard", new()
    {
        [Operation.List] = app => cluster.SendAsync(
            HttpMethod.Get, app.HasWorkloads ? Workloads + app.Names[0] : $"{Dashboard}pods/default/{app.Names[0]}"),
        [Operation.Watch] = _ => ReadFirstFrameAsync(cluster),
        [Operation.ScaleDown] = app => PressAsync(cluster, app, "scale", $$"""{"replicas": {{app.Replicas}} }"""),
        [Operation.RollOut] = app => PressAsync(cluster, app, "restart", "{}"),
    });

    public static Client Library(IGossip gossip, IGossipManifests manifests) => new("the library", new()
    {
        [Operation.Create] = app => manifests.ApplyAsync(app.Manifest()),
        [Operation.List] = _ => gossip.LookAsync(),
        [Operation.Watch] = async _ => await gossip.WatchAsync().FirstAsync(),
        [Operation.ScaleDown] = app => manifests.ApplyAsync(app.Manifest()),
        [Operation.RollOut] = app => manifests.ApplyAsync(app.Manifest()),
        [Operation.Delete] = app => manifests.DeleteAsync(app.Manifest()),
    });

    static string Save(Cluster cluster, Application app)
    {
        var path = cluster.PathOf("application.json");
        File.WriteAllText(path, app.Manifest());
        return path;
    }

    static async Task PressAsync(Cluster cluster, Application app, string button, string body)
    {
        foreach (var name in app.Names) await cluster.SendAsync(HttpMethod.Post, $"{Workloads}{name}/{button}", body);
    }

    static async Task ReadFirstFrameAsync(Cluster cluster)
    {
        using var frames = new StreamReader(await cluster.OpenAsync($"{Dashboard}stream", CancellationToken.None));
        if (await frames.ReadLineAsync() is null) throw new IOException("the dashboard's stream ended without a frame");
    }
}
