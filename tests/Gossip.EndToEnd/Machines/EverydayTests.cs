namespace Gossip.EndToEnd.Machines;

/// <summary>Installed nodes as their users meet them: looking at services, losing a node, and following the advice of errors.</summary>
[SystemTest]
public sealed class EverydayTests
{
    const string Shop = """
        kubectl create namespace shop
        kubectl create rolebinding bob --clusterrole edit --user bob -n shop
        gossip apply --name shop -n shop --wait -f - <<'END'
        apiVersion: apps/v1
        kind: Deployment
        metadata: {name: web}
        spec:
          replicas: 2
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 0
              nodeSelector: {kubernetes.io/hostname: b}
              containers: [{name: main, command: [sh, -c, 'echo started; exec tail -f /dev/null']}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: front}
        spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 8080, targetPort: 80}]}
        END
        """;

    const string NewAddress = "ip address flush dev eth0; ip address add 10.0.2.9/24 dev eth0";

    public EverydayTests() => Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");

    [Fact]
    public async Task A_user_of_one_namespace_keeps_working_when_the_node_in_their_kubeconfig_dies()
    {
        await using var link = await Link.CreateAsync(2);
        await using var a = await FreshMachine.StartAsync(link.Machines[0]);
        await using var b = await FreshMachine.StartAsync(link.Machines[1]);
        await FormAsync(a, b);
        await a.OkAsync(Shop);
        await b.OkAsync($"mkdir .kube; cat >.kube/config <<'END'\n{await a.OkAsync("gossip kubeconfig --user bob")}\nEND", asAnn: true);

        Assert.Matches(@"shop +shop +web +running +2/2 +0 +10\.0\.2\.\d:8080->80", await b.OkAsync("gossip ps", asAnn: true));
        Assert.Matches(@"^(web-\S+ \| started\n){2}$", await b.OkAsync("gossip logs web", asAnn: true));
        await b.OkAsync("gossip logs -f --no-prefix front >log 2>&1 & gossip ui --json >ui 2>&1 </dev/null &", asAnn: true);
        await b.UntilAsync("grep -c started /var/lib/ann/log", "2");
        await b.UntilAsync("cat /var/lib/ann/ui", "#login=");

        await a.OkAsync("ip link set eth0 down");

        Assert.Equal("hello\n", await b.OkAsync("gossip exec web -- echo hello", asAnn: true));
        Assert.Contains("running", await b.OkAsync("gossip ps --server https://10.0.2.2:6443", asAnn: true), StringComparison.Ordinal);
        await b.OkAsync("kubectl scale deployment web -n shop --replicas 3");
        await b.UntilAsync("grep -c started /var/lib/ann/log", "3");
        await b.UntilAsync("cat /var/lib/ann/ui", "so https://10.0.2.2:6443 is used");
        Assert.Contains("\"user\":\"bob\"", await b.OkAsync("""
            link=$(grep -o 'http://[^"]*' /var/lib/ann/ui); call() { curl -sN --noproxy '*' -H "Gossip-Session: $token" "$@"; }
            token=none; token=$(call --json "{\"code\":\"${link#*=}\"}" "${link%#*}api/login" | cut -d'"' -f4)
            call "${link%#*}api/stream" | head -n 1
            """), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_node_comes_back_at_a_new_address_and_so_do_its_kubeconfigs()
    {
        await using var link = await Link.CreateAsync(2);
        await using var a = await FreshMachine.StartAsync(link.Machines[0], hasSystemd: true);
        await using var b = await FreshMachine.StartAsync(link.Machines[1]);
        await FormAsync(a, b, "SUDO_USER=ann");

        await a.OkAsync($"systemctl stop; {NewAddress}; systemctl enable");
        await a.UntilAsync("kubectl get nodes -o name", "node/a\nnode/b");
        await a.UntilAsync("HOME=/var/lib/ann kubectl get nodes -o name --cache-dir /run/cache", "node/a\nnode/b");
        await b.UntilAsync("gossip members | grep Alive", "10.0.2.9:7373");

        // Without a service manager the user repeats the command, and on another device must name the address.
        await b.OkAsync("kill -9 $(cat /var/lib/data/lock.pid); ip link set eth0 down; ip link set eth0 name eth1; "
            + "ip address flush dev eth1; ip address add 10.0.2.8/24 dev eth1; ip link set eth1 up");
        var join = await AdviceAsync(b, "gossip init", "run '(gossip join [^']+)'");
        await b.OkAsync($"{join} {await AdviceAsync(b, join, "again with (--bind [0-9.]+)")}");
        await b.OkAsync("kubectl create configmap moved");
        await a.UntilAsync("kubectl get configmap moved -o name", "configmap/moved");
    }

    [Fact]
    public async Task The_advice_on_keys_secrets_and_lost_voters_works()
    {
        await using var link = await Link.CreateAsync(1);
        await using var machine = await FreshMachine.StartAsync(link.Machines[0]);
        await machine.OkAsync(await AdviceAsync(machine, "gossip run --bind 10.0.2.1", "'(gossip keygen [^']+)'"));
        await machine.OkAsync("mv cluster.key 'my key'; chmod 644 'my key'");
        const string Init = "gossip init --name a --data /var/lib/first --profile local --key-file 'my key'";
        await machine.OkAsync($"{await AdviceAsync(machine, Init, "Run: (.+)")}; {Init}");

        await machine.OkAsync("""
            mkdir shop; cd shop; echo password >FILE
            printf 'services: {web: {image: gossip.internal/web, secrets: [db]}}\nsecrets: {db: {external: true}}' >compose.yaml
            kubectl create namespace shop
            """);
        await machine.OkAsync($"cd shop; {await AdviceAsync(machine, "gossip convert -f shop", "(kubectl create .+)")}");
        await machine.OkAsync("kubectl get secret db -n shop");

        // Without --data, the survivor would take over the votes of the nodes that are killed.
        await machine.OkAsync("""
            for n in 1 2 3; do
              gossip run --name n$n --bind 10.0.2.1 --port 740$n --api 10.0.2.1:650$n --join 10.0.2.1 --key-file 'my key' \
                --data /var/lib/n$n --profile local --network none --docker none --oci off --process-isolation none >/dev/null 2>&1 &
              echo $! >n$n.pid
            done
            """);
        await machine.UntilAsync("gossip members | grep -c Alive; gossip voters | grep -o 'of 3'", "4\nof 3");
        await machine.OkAsync("kill -9 $(gossip voters --json | grep -o 'n[1-3]' | sed 's/$/.pid/' | xargs cat)");
        await machine.UntilAsync("gossip members | grep -c Dead", "2");
        await machine.OkAsync($"{await AdviceAsync(machine, "gossip leave", "'(gossip voters [^']+)'")}; gossip leave");
    }

    /// <summary>Runs a command, and returns the advice in its output.</summary>
    static async Task<string> AdviceAsync(FreshMachine machine, string script, string pattern)
    {
        var outcome = await machine.RunAsync(script);
        var match = System.Text.RegularExpressions.Regex.Match(outcome.Output + outcome.Error, pattern);
        Assert.True(match.Success, outcome.ToString());
        return match.Groups[1].Value;
    }

    static async Task FormAsync(FreshMachine a, FreshMachine b, string variables = "")
    {
        await a.OkAsync($"{variables} gossip init --name a --data /var/lib/first");
        var key = (await a.OkAsync("cat /etc/gossip/cluster.key")).Trim();
        await b.OkAsync($"echo {key} | gossip join 10.0.2.1 --name b --data /var/lib/data");
    }
}
