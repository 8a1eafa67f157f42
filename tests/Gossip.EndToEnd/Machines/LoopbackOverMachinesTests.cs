namespace Gossip.EndToEnd.Machines;

/// <summary>The network that needs no privilege, between two machines.</summary>
public class LoopbackOverMachinesTests
{
    const string Web = """
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {clusterIP: 10.96.7.7, selector: {app: web}, ports: [{port: 8000}]}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: web, labels: {app: web}}
        spec:
          runtimeClassName: process
          nodeName: node-2
          containers: [{name: main, command: [sh, -c, 'exec /bin/busybox httpd -f -p $POD_IP:8000 -h /bin']}]
        """;

    [Fact]
    public async Task A_service_has_a_name_and_leads_to_a_pod_on_another_machines_loopback()
    {
        Assert.SkipWhen(FaultyMachines.Obstacle is not null, FaultyMachines.Obstacle ?? "");
        await using var link = await Link.CreateAsync(2);
        await using var cluster =
            await MachineCluster.StartAsync(link, _ => ["--docker", "none", "--process-isolation", "none"], "loopback");
        var (file, here) = (Path.Combine(cluster.Folder, "web.yaml"), link.Machines[0]);
        await File.WriteAllTextAsync(file, Web);
        await cluster.KubectlAsync(0, "create", "-f", file);
        var megabytes = await File.ReadAllBytesAsync("/bin/busybox");
        await LocalCluster.UntilAsync("a file comes whole", async () =>
            (await here.Browser.GetByteArrayAsync("http://127.96.7.7:8000/busybox")).SequenceEqual(megabytes));
        Assert.Contains("127.96.7.7", await here.RunAsync("busybox", "nslookup", "web.default.svc.cluster.local", "127.96.0.10:1053"));
    }
}
