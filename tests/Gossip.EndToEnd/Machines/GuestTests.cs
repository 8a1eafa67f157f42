namespace Gossip.EndToEnd.Machines;

[SystemTest]
public sealed class GuestTests
{
    public GuestTests() => Assert.SkipWhen(WebPods.Obstacle is not null, WebPods.Obstacle ?? "");

    [Fact]
    public async Task A_guest_joins_is_shown_as_one_and_becomes_a_regular_node()
    {
        await using var link = await Link.CreateAsync(2);
        await using var a = await FreshMachine.StartAsync(link.Machines[0]);
        await using var g = await FreshMachine.StartAsync(link.Machines[1]);
        Assert.Contains("cannot create a cluster", (await g.RunAsync("gossip init --guest")).Error);
        await a.OkAsync("gossip init --name a --data /var/lib/ga --docker none --oci off");
        var join = $"echo {(await a.OkAsync("cat /etc/gossip/cluster.key")).Trim()} | gossip join";
        Assert.Contains("--witness", (await g.RunAsync($"{join} 10.0.2.1 --guest --witness")).Error);
        Assert.Contains("--expect", (await g.RunAsync($"{join} 10.0.2.1 --guest --expect 2")).Error);

        var labels = string.Join(' ', Enumerable.Range(0, 30).Select(at => $"--label example.com/label-{at}=value"));
        await g.OkAsync($"{join} --guest 10.0.2.1 --name g --data /var/lib/gg --docker none --oci off {labels}");

        Assert.Contains("g (guest)", await a.OkAsync("gossip members"));
        await a.UntilAsync("kubectl get nodes -l example.com/label-9=value", "guest");
        Assert.Contains("never votes", (await a.RunAsync("gossip voters add g")).Error);
        Assert.Contains("only guests would be left", (await a.RunAsync("gossip leave")).Error);

        await g.OkAsync("gossip join 10.0.2.1 --guest=false");
        await a.UntilAsync("gossip voters add g || true", "a g ");
    }
}
