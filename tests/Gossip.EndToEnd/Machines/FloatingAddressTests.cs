namespace Gossip.EndToEnd.Machines;

/// <summary>Two installed machines with floating addresses, and a client on a third.</summary>
[SystemTest]
public sealed class FloatingAddressTests
{
    const string First = "10.0.2.50", Second = "10.0.2.51";

    const string Takeover = """
        printf '#!/bin/sh\necho "$@" >>/var/log/takeovers\ntest ! -e /run/broken\n' >/run/bin/takeover; chmod +x /run/bin/takeover
        """;

    /// <summary>The Service empty has no pods, and is the first to take port 8000.</summary>
    const string Application = """
        gossip apply -f - <<'END'
        apiVersion: v1
        kind: Service
        metadata: {name: empty}
        spec: {type: LoadBalancer, selector: {app: none}, ports: [{port: 8000}]}
        END
        gossip apply --wait -f - <<'END'
        apiVersion: apps/v1
        kind: DaemonSet
        metadata: {name: web}
        spec:
          selector: {matchLabels: {app: web}}
          template:
            metadata: {labels: {app: web}}
            spec:
              runtimeClassName: process
              terminationGracePeriodSeconds: 0
              containers: [{name: main, command: [sh, -c, 'echo hello >/tmp/index.html; exec /bin/busybox httpd -f -h /tmp']}]
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: web}
        spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 8000, targetPort: 80}]}
        ---
        apiVersion: v1
        kind: Service
        metadata: {name: other}
        spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 9000, targetPort: 80, nodePort: 30090}]}
        ---
        apiVersion: networking.k8s.io/v1
        kind: Ingress
        metadata: {name: web}
        spec: {defaultBackend: {service: {name: web, port: {number: 8000}}}}
        END
        """;

    public FloatingAddressTests() => Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");

    [Fact]
    public async Task Services_the_Ingress_and_the_API_stay_at_their_addresses_through_planned_and_unplanned_stops()
    {
        await using var link = await Link.CreateAsync(3);
        await using var a = await FreshMachine.StartAsync(link.Machines[0]);
        await using var b = await FreshMachine.StartAsync(link.Machines[1]);
        const string Options = "--docker none --oci off --takeover-command /run/bin/takeover";
        await a.OkAsync($"{Takeover}; gossip init --name a --data /var/lib/fa {Options} --ingress 0.0.0.0:80 --floating-address {First}");
        var key = (await a.OkAsync("cat /etc/gossip/cluster.key")).Trim();
        await b.OkAsync($"{Takeover}; echo {key} | gossip join 10.0.2.1 --name b --data /var/lib/fb {Options} --ingress 10.0.2.2:80 "
            + $"--floating-address {First}");
        foreach (var machine in (FreshMachine[])[a, b]) Assert.Contains($"https://{First}:6443", await machine.OkAsync("cat .kube/config"));
        await a.UntilAsync("cat /var/log/takeovers", $"{First} eth0");

        var warnings = (await a.RunAsync(Application)).Error;
        Assert.True(warnings.Contains("exhausted", StringComparison.Ordinal), warnings);
        await a.OkAsync($"gossip address add {Second}");
        await a.UntilAsync("kubectl get svc/empty svc/web ingress/web -o jsonpath={..ingress..ip}", $"{First} {Second} {First}");
        await UntilServedAsync(link);
        Assert.Equal("hello\n", await link.Machines[2].Browser.GetStringAsync("http://10.0.2.2:9000"));
        await Assert.ThrowsAsync<HttpRequestException>(() => link.Machines[2].Browser.GetStringAsync($"http://{Second}:9000"));

        await AssertNoIngressLeadsToTheApiAsync(b, link);

        await b.OkAsync("kubectl cordon a");
        await a.OkAsync("gossip drain a");
        await LocalCluster.UntilAsync("b alone holds both addresses", async () =>
            (await b.JsonAsync("gossip address --json"))["addresses"]!.AsArray().Count(one => $"{one!["holder"]}" == "b") == 2
            && !(await a.OkAsync("ip address")).Contains(First));
        await a.OkAsync("gossip uncordon a");
        await UntilServedAsync(link);

        await link.PlugAsync(1, isIn: false);
        await UntilServedAsync(link);
        await a.OkAsync("kubectl get nodes");
        await link.PlugAsync(1, isIn: true);
        await b.UntilAsync("gossip members -s https://10.0.2.2:6443 | grep -c Alive", "2");

        await a.OkAsync(": >/var/log/gossip.log; gossip init --label restarted=yes");
        Assert.Contains("b holds it now", await a.OkAsync("cat /var/log/gossip.log"));
        await b.OkAsync("gossip drain b; gossip uncordon b");
        await a.UntilAsync("ip address", First);

        await b.OkAsync("touch /run/broken");
        await a.OkAsync("for process in /proc/[0-9]*; do test $(cat $process/comm) != gossip || kill -KILL ${process#/proc/}; done");
        await LocalCluster.UntilAsync("the address expires", async () => !(await a.OkAsync("ip address")).Contains(First));
        await b.UntilAsync("gossip members || true", "AddressTakeoverFailed");
        await UntilServedAsync(link);

        await b.OkAsync("ip address del 10.0.2.2/24 dev eth0; ip address add 10.0.2.22/24 dev eth0");
        await b.UntilAsync("gossip members || true", "10.0.2.22:7373");
        await b.OkAsync($"gossip address remove {First} {Second}; kubectl get nodes");
        Assert.Contains("https://10.0.2.22:6443", await b.OkAsync("cat .kube/config"));
    }

    static async Task AssertNoIngressLeadsToTheApiAsync(FreshMachine standby, Link link)
    {
        await standby.OkAsync($"""
            kubectl create service externalname api --external-name {First}
            kubectl create ingress api --rule '/api*=api:6443'
            """);
        await LocalCluster.UntilAsync("the Ingress rejects the backend", async () =>
        {
            using var response = await link.Machines[2].Browser.GetAsync("http://10.0.2.2/api");
            return (await response.Content.ReadAsStringAsync()).Contains("which no Ingress may lead to", StringComparison.Ordinal);
        });
    }

    static async Task UntilServedAsync(Link link)
    {
        foreach (var url in (string[])[$"http://{Second}:8000", $"http://{First}:9000", $"http://{First}:30090", $"http://{First}"])
            await LocalCluster.UntilAsync($"{url} responds", async () =>
            {
                using var timeout = new CancellationTokenSource(TimeSpan.FromSeconds(1));
                var request = link.Machines[2].Browser.GetStringAsync(url, timeout.Token);
                await ((Task)request).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
                return request is { IsCompletedSuccessfully: true, Result: "hello\n" };
            });
    }
}
