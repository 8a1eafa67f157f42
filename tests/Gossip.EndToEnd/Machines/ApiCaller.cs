using Gossip.Tests.Engines;

namespace Gossip.EndToEnd.Machines;

/// <summary>A pod that calls the API. It takes its commands from files, because <c>kubectl exec</c> needs its node.</summary>
sealed class ApiCaller(string box)
{
    public const string Own = "$KUBERNETES_SERVICE_HOST:$KUBERNETES_SERVICE_PORT", PodToken = $"{Account}/token";

    const string Account = "/var/run/secrets/kubernetes.io/serviceaccount", Image = "gossip.internal/caller:1";

    public static async Task PushImageAsync(MachineCluster cluster)
    {
        using var layer = await TestImage.TreeAsync(
            ["/bin/busybox", "/usr/bin/curl"], ("bin", "/bin/busybox", ["sh", "sleep", "cat", "rm", "mv"]));
        var archive = Path.Combine(cluster.Folder, "caller.tar");
        await BoxImage.WriteAsync(archive, Image, new() { ["StopSignal"] = "SIGKILL" }, layer.ToArray());
        var push = GossipProgram.With("image", "push", archive, "caller:1");
        push.Environment["KUBECONFIG"] = Path.Combine(cluster.Folder, "kubeconfig");
        var pushed = await GossipProgram.RunAsync(cluster.Link.Machines[0].Around(push));
        Assert.True(pushed.ExitCode == 0, pushed.Error);
    }

    /// <param name="spec">Further lines of the pod's spec.</param>
    /// <param name="isContainer">It runs the pushed image, instead of the machine's programs.</param>
    public static async Task<ApiCaller> StartAsync(
        MachineCluster cluster, string name, int node = 0, string spec = "", bool isContainer = false)
    {
        var box = Directory.CreateDirectory(Path.Combine(cluster.Folder, name)).FullName;
        await cluster.CreateAsync($$"""
            apiVersion: v1
            kind: Pod
            metadata: {name: {{name}}, labels: {pod: {{name}} } }
            spec:
              {{spec}}
              {{(isContainer ? "" : "runtimeClassName: process")}}
              nodeName: node-{{node + 1}}
              volumes: [{name: box, hostPath: {path: {{box}} } }]
              containers:
              - name: main
                image: {{Image}}
                command: [/bin/sh, -c, "cd /box; while sleep 0.1; do [ -e in ] || continue; sh in >part 2>&1; rm in; mv part out; done"]
                volumeMounts: [{name: box, mountPath: /box}]
            """);
        await File.WriteAllTextAsync(Path.Combine(box, "token"), await cluster.KubectlAsync(0, "create", "token", "default"));
        var caller = new ApiCaller(box);
        await caller.UntilReachesAsync(Own);
        return caller;
    }

    /// <summary>Verifies the server with the pod's ca.crt. A token that is not accepted gives 401.</summary>
    /// <param name="token">The file. By default one of the account, because the pod's own ends when its node stays away too long.</param>
    /// <returns>The status code, or curl's error.</returns>
    public async Task<string> CallAsync(string server, string token = "token")
    {
        var output = Path.Combine(box, "out");
        File.Delete(output);
        await File.WriteAllTextAsync(Path.Combine(box, "next"), $$"""
            curl -sS --noproxy '*' --connect-timeout 8 --cacert {{Account}}/ca.crt -H "Authorization: Bearer $(cat {{token}})" \
              -o /dev/null -w '%{http_code}' https://{{server}}/api
            """);
        File.Move(Path.Combine(box, "next"), Path.Combine(box, "in"));
        await LocalCluster.UntilAsync($"{box} responds", () => Task.FromResult(File.Exists(output)));
        return await File.ReadAllTextAsync(output);
    }

    public Task UntilReachesAsync(string server) => LocalCluster.UntilAsync($"{box} reaches {server}", async () =>
        await CallAsync(server) is var result && (result == "200" ? true : throw new CommandFailed(result)));

    public async Task AssertReachesAsync(params string[] servers)
    {
        foreach (var server in servers)
        {
            var result = await CallAsync(server);
            Assert.True(result == "200", $"{box} calls {server}: {result}");
        }
    }
}
