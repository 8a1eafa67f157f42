namespace Gossip.EndToEnd.Machines;

[SystemTest]
public sealed class WitnessTests
{
    const string Lease = """
        kubectl create -f - <<'END' || true
        {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease", "metadata": {"generateName": "leader-"}}
        END
        """;

    public WitnessTests() => Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");

    [Fact]
    public async Task A_witness_votes_serves_nothing_and_leaves()
    {
        await using var link = await Link.CreateAsync(3);
        await using var a = await FreshMachine.StartAsync(link.Machines[0]);
        await using var b = await FreshMachine.StartAsync(link.Machines[1]);
        await using var w = await FreshMachine.StartAsync(link.Machines[2]);
        Assert.Contains("cannot create a cluster", (await w.RunAsync("gossip init --witness")).Error);
        await a.OkAsync("gossip init --name a --data /var/lib/wa --docker none --oci off");
        var join = $"echo {(await a.OkAsync("cat /etc/gossip/cluster.key")).Trim()} | gossip join";
        await b.OkAsync($"{join} 10.0.2.1 --name b --data /var/lib/wb --docker none --oci off");
        Assert.Contains("gossip leave", (await b.RunAsync($"{join} 10.0.2.1 --witness")).Error);

        Assert.Contains("as a witness", await w.OkAsync($"{join} --witness 10.0.2.1 --name w --data /var/lib/data"));

        Assert.StartsWith("a b w ", await w.OkAsync("gossip voters"));
        var member = (await w.JsonAsync("gossip members --json"))[2]!;
        Assert.Equal((true, "", 0), ((bool)member["witness"]!, (string)member["apiUrl"]!, member["conditions"]!.AsArray().Count));
        Assert.Matches(@"w +Ready +witness", await a.OkAsync("kubectl get nodes"));
        Assert.DoesNotContain("warning", await w.OkAsync("gossip doctor | grep -v clock | grep -v fix:"));
        Assert.Contains("serves no API", (await w.RunAsync("gossip ps")).Error);
        Assert.Equal("10.0.2.3:7373\n127.0.0.1:6443\n", await w.OkAsync("ss -Htln | awk '{print $4}' | sort; nft list tables"));

        await link.PlugAsync(0, isIn: false);
        await b.UntilAsync(Lease, "created");
        await link.PlugAsync(0, isIn: true);
        await w.UntilAsync("gossip members | grep -c Alive", "3");

        Assert.Contains("restarted", await w.OkAsync("gossip join 10.0.2.1 --label site=attic"));
        await a.UntilAsync("gossip members | grep -c Alive", "3");
        Assert.Contains("run this command there", (await a.RunAsync("gossip key rotate")).Error);
        await w.UntilAsync("gossip key rotate", "--server https://10.0.2.1:6443");
        Assert.Equal(await w.OkAsync("cat /etc/gossip/cluster.key"), await a.OkAsync("cat /etc/gossip/cluster.key*"));
        await a.OkAsync("gossip kubeconfig --merge --server https://10.0.2.1:6443");
        await w.OkAsync("gossip leave");
        Assert.Equal("", await w.TracesAsync());
        await a.UntilAsync(Lease, "created");
    }
}
