namespace Gossip.EndToEnd.Machines;

/// <summary>Installed nodes after the loss of their server, and after a key rotation.</summary>
[SystemTest]
public sealed class RecoveryTests
{
    const string Options = "--docker none --network none", Key = "cat /etc/gossip/cluster.key", Join = "gossip join 10.0.2.1";

    public RecoveryTests() => Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");

    [Fact]
    public async Task A_lost_server_is_replaced_at_its_address_by_following_the_errors()
    {
        await using var link = await Link.CreateAsync(2);
        await using var network = await LinkedNodes.CreateAsync(link);
        await using var server = await FreshMachine.StartAsync(link.Machines[0]);
        await using var home = await FreshMachine.StartAsync(await network.AddBehindNatAsync(1, isSymmetric: false));
        await server.OkAsync($"gossip init --name server --data /var/lib/lost {Options}");
        var key = (await server.OkAsync(Key)).Trim();
        await home.OkAsync($"echo {key} | {Join} --name home --data /var/lib/home {Options}");
        await home.OkAsync("kubectl create configmap kept; gossip rebalance --set none");
        await server.OkAsync("kill -9 $(cat /var/lib/lost/lock.pid); rm -r /etc/gossip /root/.kube");
        await home.UntilAsync("gossip members", "Dead");
        await home.OkAsync("kubectl delete node server; gossip voters found home");

        await FailsAsync(server, $"echo {key} | {Join}", "run 'gossip init --key-file FILE' here");
        await server.OkAsync($"gossip init --name server --data /var/lib/new {Options}");
        await FailsAsync(home, $"{Join} </dev/null", "run 'gossip leave --delete-data' there");
        await FailsAsync(home, $"echo {(await server.OkAsync(Key)).Trim()} | {Join}", "belong to another cluster");
        Assert.Equal(key, (await home.OkAsync(Key)).Trim());
        await server.OkAsync("gossip leave --force --delete-data");
        await server.OkAsync($"echo {key} | gossip init --key-file - --name server --data /var/lib/new {Options}");
        await home.OkAsync(Join);

        Assert.Matches("home +Alive", await server.OkAsync("gossip members"));
        await server.UntilAsync("kubectl get configmaps -o name", "configmap/kept");
        await server.UntilAsync("kubectl get configmap gossip-rebalance -n kube-system -o 'jsonpath={.data.pods}'", "none");
    }

    [Fact]
    public async Task Logins_outlast_a_key_rotation_and_a_node_that_missed_it_returns_with_its_data()
    {
        await using var link = await Link.CreateAsync(2);
        await using var a = await FreshMachine.StartAsync(link.Machines[0]);
        await using var b = await FreshMachine.StartAsync(link.Machines[1]);
        await a.OkAsync("echo '#!/bin/sh\ntest ! -e /run/ann-is-out' >/run/bin/sudo; chmod +x /run/bin/sudo");
        await a.OkAsync($"SUDO_USER=ann gossip init --name a --data /var/lib/rotated {Options}");
        await b.OkAsync($"echo {(await a.OkAsync(Key)).Trim()} | {Join} --name b --data /var/lib/missed {Options}");
        await a.OkAsync("cp .kube/config copy; kubectl config set-context --current --namespace kube-system");

        await a.OkAsync("gossip key rotate");

        await b.UntilAsync("gossip members || true", "Alive");
        await a.UntilAsync("HOME=/var/lib/ann kubectl get nodes -o name --cache-dir /run/cache || true", "node/b");
        Assert.Contains("gossip-rebalance", await a.OkAsync("kubectl get configmaps -o name"), StringComparison.Ordinal);
        await FailsAsync(a, "KUBECONFIG=copy gossip members", "gossip kubeconfig --merge");

        await b.OkAsync("echo row >/var/lib/missed/file; kill -9 $(cat /var/lib/missed/lock.pid)");
        await a.UntilAsync("gossip members", "Dead");
        await a.OkAsync("touch /run/ann-is-out; gossip key rotate --without b");

        Assert.Matches(
            @"ok +login +the login gossip in /root/.+\nerror +login +the login gossip in /var/lib/ann/.+ no longer works",
            (await a.RunAsync("SUDO_USER=ann gossip doctor")).Output);
        await FailsAsync(b, $"{Join} </dev/null", "If the cluster's key was rotated");
        var (key, revoked) = (await a.OkAsync(Key), await b.OkAsync(Key));
        await b.OkAsync($"setsid gossip run --bind 10.0.2.2 --key-file /etc/gossip/cluster.key --data /var/lib/stale {Options} "
            + ">/run/stale.log 2>&1 </dev/null &");
        await a.UntilAsync($"echo {revoked.Trim()} | gossip join 10.0.2.2 2>&1 || true", "a rotation has revoked the key");
        await b.OkAsync("kill -9 $(cat /var/lib/stale/lock.pid)");
        Assert.Equal(key, await a.OkAsync(Key));
        await b.OkAsync($"echo {key.Trim()} | {Join}");
        Assert.Equal($"{key}row\nnode/a\nnode/b\n", await b.OkAsync($"{Key} /var/lib/missed/file; kubectl get nodes -o name"));
    }

    static async Task FailsAsync(FreshMachine machine, string script, string advice)
    {
        var (code, _, error) = await machine.RunAsync(script);
        Assert.True(code == 1 && error.Contains(advice, StringComparison.Ordinal), $"{code}: {error}");
    }
}
