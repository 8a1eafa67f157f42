using Gossip.Node.Sealing;

namespace Gossip.EndToEnd.Machines;

/// <summary>
/// <c>gossip init</c>, <c>join</c> and <c>leave</c> as a user runs them. The machines share the control groups, which are named after
/// the data directory, so only one machine at a time uses the default directory.
/// </summary>
[SystemTest]
public sealed class InstallTests
{
    const string Client = """
        kubectl create serviceaccount robot
        kubectl create clusterrolebinding robot --clusterrole=view --serviceaccount=default:robot
        gossip apply -f - <<'END'
        apiVersion: v1
        kind: Pod
        metadata: {name: client}
        spec:
          runtimeClassName: process
          serviceAccountName: robot
          terminationGracePeriodSeconds: 0
          containers:
          - name: main
            command: [sh, -ec]
            args: ['gossip --version; export HOME=/tmp; until kubectl get pods -o name; do sleep 0.2; done; exec tail -f /dev/null']
        END
        """;

    const string Claim = """
        gossip apply -f - <<'END'
        apiVersion: v1
        kind: PersistentVolumeClaim
        metadata: {name: notes}
        spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 16Mi}}}
        ---
        apiVersion: v1
        kind: Pod
        metadata: {name: writer}
        spec:
          runtimeClassName: process
          terminationGracePeriodSeconds: 0
          nodeSelector: {disk: ssd}
          volumes: [{name: notes, persistentVolumeClaim: {claimName: notes}}]
          containers:
          - name: main
            command: [sh, -c, 'echo run >>/notes/runs; sync /notes/runs; echo runs: $(wc -l </notes/runs); exec tail -f /dev/null']
            volumeMounts: [{name: notes, mountPath: /notes}]
        END
        """;

    public InstallTests() => Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");

    [Fact]
    public async Task A_machine_behind_NAT_joins_with_the_printed_command_and_follows_a_new_address()
    {
        await using var link = await Link.CreateAsync(2);
        await using var network = await LinkedNodes.CreateAsync(link);
        await using var a = await FreshMachine.StartAsync(link.Machines[0]);
        await using var b = await FreshMachine.StartAsync(await network.AddBehindNatAsync(1, isSymmetric: true));

        Assert.Contains(
            "gossip join 10.0.2.1 --transport lidgren", await a.OkAsync("gossip init --transport lidgren --discover"),
            StringComparison.Ordinal);
        var join = $"echo {(await a.OkAsync("cat /etc/gossip/cluster.key")).Trim()} | gossip join --name home --data /var/lib/data";
        await FailsAsync(b, "Run this again with --transport lidgren", $"{join} 10.0.2.1");
        await FailsAsync(b, "connection refused", $"{join} {Link.Outside} --transport lidgren");
        await FailsAsync(b, "does not respond", $"{join} 10.0.2.77 --transport lidgren");
        Assert.Contains("has 2 nodes", await b.OkAsync($"{join} 10.0.2.1 --transport lidgren"), StringComparison.Ordinal);
        await b.UntilAsync("gossip voters | cut -d' ' -f1", "host");

        await b.OkAsync("ip address flush dev eth0; ip address add 192.168.1.3/24 dev eth0; ip route add default via 192.168.1.1");
        await a.UntilAsync("gossip members | grep Alive | grep -o '192.168.1.[0-9]*:7373'", "192.168.1.3:7373");
        await a.OkAsync("kubectl create configmap moved");
        await b.UntilAsync("kubectl -s https://192.168.1.3:6443 get configmap moved -o name", "configmap/moved");
    }

    [Fact]
    public async Task Two_machines_form_a_cluster_and_leave_it_without_a_trace()
    {
        await using var link = await Link.CreateAsync(2);
        await using var a = await FreshMachine.StartAsync(link.Machines[0], hasSystemd: true);
        await using var b = await FreshMachine.StartAsync(link.Machines[1]);

        var printed = await a.OkAsync("SUDO_USER=ann gossip init --profile local");
        var key = (await a.OkAsync("cat /etc/gossip/cluster.key")).Trim();
        var join = printed.Split('\n').Single(line => line.Contains("gossip join", StringComparison.Ordinal)).Trim();
        Assert.Equal("sudo gossip join 10.0.2.1", join);
        Assert.DoesNotContain(key, printed, StringComparison.Ordinal);
        Assert.Contains("enable --now gossip.service", await a.OkAsync("cat /var/log/systemctl"), StringComparison.Ordinal);
        Assert.Equal("node/host\n", await a.OkAsync("kubectl get nodes -o name", asAnn: true));
        await a.OkAsync(Client);
        await a.OkAsync("gossip doctor | grep 'by themselves: replicas'");
        await a.OkAsync("kubectl -n kube-system delete configmap gossip-rebalance && SUDO_USER=ann gossip init");

        await FailsAsync(b, "rejected the key", $"echo {Keyring.Generate().Reveal()} | gossip join 10.0.2.1");
        await FailsAsync(b, "connection refused", $"echo {key} | gossip join {Link.Outside}");
        await FailsAsync(b, "already named host", $"echo {key} | gossip join 10.0.2.1 --name host");
        await FailsAsync(b, "the node did not start", $"echo {key} | gossip join 10.0.2.1 --data /var/lib/data --audit-log /no/log");
        Assert.Equal("", await b.TracesAsync());

        var joined = await b.JsonAsync($"echo {key} | {join["sudo ".Length..]} --data /var/lib/data --profile local --json");
        Assert.Equal(("host-10-0-2-2", 2, "none"), ((string?)joined["node"], (int)joined["members"]!, (string?)joined["service"]));
        Assert.Equal("node/host\nnode/host-10-0-2-2\n", await b.OkAsync("kubectl get nodes -o name"));
        await b.UntilAsync("kubectl logs client", "pod/client");
        await b.OkAsync("gossip doctor | grep 'by themselves: none'");
        await Task.WhenAll(KeyIsPrivateAsync(a), KeyIsPrivateAsync(b));

        // The first node is the only voter and runs the pod: both must move.
        var left = await a.JsonAsync("SUDO_USER=ann gossip leave --json");
        Assert.Equal(("host-10-0-2-2", null), ((string?)left["voters"]!.AsArray().Single(), (string?)left["keptData"]));
        Assert.Equal("", await a.TracesAsync());
        Assert.Equal("", await a.OkAsync("kubectl config get-contexts -o name", asAnn: true));
        await b.UntilAsync("kubectl get node host -o json", "NodeLeft");
        await b.UntilAsync("kubectl logs client", "pod/client");
        await b.OkAsync("echo '--- {apiVersion: coordination.k8s.io/v1, kind: Lease, metadata: {name: leader}}' | gossip apply -f -");

        Assert.Contains("last copy of the cluster", await b.OkAsync("gossip leave"), StringComparison.Ordinal);
        Assert.Equal("/etc/gossip\n/var/lib/data\n/var/log/gossip.log\n", await b.TracesAsync());
        await b.OkAsync("gossip leave --delete-data");
        Assert.Equal("", await b.TracesAsync());
    }

    [Fact]
    public async Task Claims_survive_a_leave_and_a_crashed_node_is_removed_only_by_force()
    {
        await using var link = await Link.CreateAsync(2);
        await using var a = await FreshMachine.StartAsync(link.Machines[0]);
        await using var b = await FreshMachine.StartAsync(link.Machines[1]);

        // An ordinary user, on a machine with two addresses.
        await a.OkAsync("ip link add second type bridge; ip address add 198.51.100.1/24 dev second; ip link set second up");
        var created = await a.JsonAsync("gossip init --name a --port 7400 --api 0.0.0.0:7443 --json", asAnn: true);
        Assert.Equal("gossip join 10.0.2.1:7400", (string?)created["joinCommand"]);
        Assert.Equal("unchanged", (string?)(await a.JsonAsync("gossip init --json", asAnn: true))["status"]);
        await b.OkAsync($"umask 077; echo {(await a.OkAsync($"cat {created["keyFile"]}")).Trim()} >key");
        await b.OkAsync("gossip join 10.0.2.1:7400 --name b --key-file=key --bind 10.0.2.2");
        await b.OkAsync(Claim);
        Assert.Equal("updated", (string?)(await b.JsonAsync("gossip join 10.0.2.1:7400 --label disk=ssd --json"))["status"]);
        await b.UntilAsync("gossip logs writer", "runs: 1");

        await FailsAsync(b, "Add --move-volumes to move them, or --keep-volumes", "gossip leave");
        if (File.Exists("/dev/loop-control")) await FailsAsync(b, "cannot be moved", "gossip leave --move-volumes"); // a has no root
        Assert.Contains("default/notes", await b.OkAsync("gossip leave --keep-volumes"), StringComparison.Ordinal);
        Assert.Equal("/etc/gossip\n/var/lib/gossip\n/var/log/gossip.log\n", await b.TracesAsync());
        await FailsAsync(b, "holds data from the cluster", "gossip init");
        await b.OkAsync("gossip join 10.0.2.1:7400 --label disk=ssd");
        await b.UntilAsync("gossip logs writer", "runs: 2");

        await b.OkAsync("kill -9 $(cat /var/lib/gossip/lock.pid)");
        await a.UntilAsync("HOME=/var/lib/ann kubectl get node b --cache-dir /run/cache -o json", "NodeStatusUnknown");
        await FailsAsync(a, "no other member is reachable", "gossip leave", asAnn: true);
        Assert.Contains("gsp-", await b.TracesAsync(), StringComparison.Ordinal);
        await b.OkAsync("gossip leave --force --delete-data");
        Assert.Equal("", await b.TracesAsync());
    }

    static async Task FailsAsync(FreshMachine machine, string error, string script, bool asAnn = false)
    {
        var outcome = await machine.RunAsync(script, asAnn);
        Assert.True(outcome.ExitCode == 1 && outcome.Error.Contains(error, StringComparison.Ordinal), outcome.ToString());
    }

    /// <summary>The key is in one file that only its owner can read, and in no process's arguments or environment.</summary>
    static async Task KeyIsPrivateAsync(FreshMachine machine)
    {
        const string Search = "grep -rlsFf /etc/gossip/cluster.key /proc/[0-9]*/cmdline /proc/[0-9]*/environ /run/etc/upper /run/root/upper"
            + " /var/log /var/lib/ann /var/lib/gossip /var/lib/data | xargs stat -c '%a %n'";
        Assert.Equal("600 /run/etc/upper/gossip/cluster.key\n", await machine.OkAsync(Search));
    }
}
