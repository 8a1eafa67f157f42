using System.Net.Sockets;

namespace Gossip.EndToEnd.Machines;

/// <summary>
/// What every <c>IPodNetwork</c> promises, on each way between two machines. The pod is on the second machine and the caller on the first.
/// The promises share one cluster, because its start is most of the work.
/// </summary>
[SystemTest]
public sealed class PodNetworkContract
{
    const string Web = """
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {type: NodePort, clusterIP: 10.96.7.7, selector: {app: web}, ports: [{port: 8000, nodePort: 30080}]}
        ---
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              runtimeClassName: process
              nodeName: node-2
              terminationGracePeriodSeconds: 1
              containers: [{name: main, command: [sh, -c, 'exec /bin/busybox httpd -f -p $POD_IP:8000 -h /bin']}]
        """;

    public enum Way { Routes, Vxlan, WireGuard, Rootless }

    [Theory]
    [InlineData(Way.Routes, "dev eth0"), InlineData(Way.Vxlan, "dev gsp-vxlan"), InlineData(Way.WireGuard, "dev gsp-wg")]
    [InlineData(Way.Rootless, "dev lo")]
    public async Task A_service_leads_to_its_pod_wherever_that_is_and_only_while_it_is_there(Way way, string route)
    {
        var obstacle = FaultyMachines.Obstacle ?? (way == Way.WireGuard ? TunnelsTests.NoWireGuard : null);
        Assert.SkipWhen(obstacle is not null, obstacle ?? "");
        await using var link = await Link.CreateAsync(2);
        await using var cluster = await StartAsync(link, way);
        var (here, there) = (link.Machines[0], link.Machines[1]);
        var (address, names) = way == Way.Rootless ? ("127.96.7.7", "127.96.0.10:1053") : ("10.96.7.7", "10.96.0.10");

        await cluster.CreateAsync(Web);
        await UntilServedAsync("at its address", here, $"{address}:8000");
        await UntilServedAsync("at the port of a node without a pod", there, $"{here.Address}:30080");
        Assert.Contains(address, await here.RunAsync("busybox", "nslookup", "-type=a", "web.default.svc.cluster.local", names));
        await LocalCluster.UntilAsync($"packets go by {route}", async () => await cluster.ReadyPodsAsync() is [var pod]
            && (await here.RunAsync("ip", "route", "get", pod.Ip)).Contains(route, StringComparison.Ordinal));

        var before = there.Address;
        await there.MoveAsync("10.0.2.22", isAlone: way != Way.Routes);
        await cluster.RestartAsync(1, words => words.Select(word => word == before ? there.Address : word));
        await UntilServedAsync("after the pod's machine got another address", here, $"{address}:8000");
        // The old route can still carry that call, while the neighbour cache knows the machine by its old address.
        await LocalCluster.UntilAsync("the old route is gone", async () =>
            !(await here.RunAsync("ip", "route")).Contains($"{before} ", StringComparison.Ordinal));

        await cluster.KubectlAsync(0, "scale", "deployment/web", "--replicas=0");
        await LocalCluster.UntilAsync("callers are refused", async () =>
            await Record.ExceptionAsync(() => here.Browser.GetAsync($"http://{address}:8000/")) is { } failed
            && failed.GetBaseException() is SocketException { SocketErrorCode: SocketError.ConnectionRefused });
        await cluster.KubectlAsync(0, "delete", "service/web");
        await LocalCluster.UntilAsync("the name is gone", async () => !await there.ResolvesAsync("web", names));
    }

    static async Task<MachineCluster> StartAsync(Link link, Way way)
    {
        foreach (var machine in link.Machines)
        {
            await machine.SeparateRunAsync();
            await machine.MoveAsync(machine.Address, isAlone: way != Way.Routes);
        }
        string[] more = way switch { Way.WireGuard => ["--encrypt"], Way.Rootless => ["--process-isolation", "none"], _ => [] };
        return await MachineCluster.StartAsync(link, _ => ["--docker", "none", .. more], way == Way.Rootless ? "loopback" : "kernel");
    }

    /// <summary>Megabytes, so that packets of full length are tried.</summary>
    static async Task UntilServedAsync(string how, NetworkNamespace caller, string at)
    {
        var file = await File.ReadAllBytesAsync("/bin/busybox");
        await LocalCluster.UntilAsync($"a file comes whole {how}", async () =>
            (await caller.Browser.GetByteArrayAsync($"http://{at}/busybox")).SequenceEqual(file));
    }
}
