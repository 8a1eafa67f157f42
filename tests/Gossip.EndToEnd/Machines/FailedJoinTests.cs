namespace Gossip.EndToEnd.Machines;

/// <summary>A server, and a machine behind NAT whose <c>gossip join</c> fails.</summary>
[SystemTest]
public sealed class FailedJoinTests
{
    const string Nodes = "kubectl get nodes -o name";

    public FailedJoinTests() => Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");

    [Fact]
    public async Task A_join_that_fails_before_or_after_first_contact_leaves_nothing_and_the_next_one_works()
    {
        await using var link = await Link.CreateAsync(2);
        await using var network = await LinkedNodes.CreateAsync(link);
        await using var server = await FreshMachine.StartAsync(link.Machines[0]);
        await using var home = await FreshMachine.StartAsync(await network.AddBehindNatAsync(1, isSymmetric: false));
        var join = await InitAsync(server, "first");

        await server.OkAsync("nft 'add table ip wall; add chain ip wall in { type filter hook input priority 0; }; "
            + "add rule ip wall in udp dport 7373 drop'");
        await AssertFailsAsync(server, home, join, "does not respond over UDP. Open UDP port 7373");
        await server.OkAsync("nft delete table ip wall");

        // This is found out only when the node is a member.
        await AssertFailsAsync(server, home, $"{join} --label disk=ssd --taint slow:NoSchedule --floating-address 198.51.100.9",
            "198.51.100.9");

        // What an operator has prepared for the name is not the command's to delete.
        await server.OkAsync("""echo '{"apiVersion":"v1","kind":"Node","metadata":{"name":"home","labels":{"rack":"a"}}}' """
            + "| kubectl create -f -");
        Assert.Equal(1, (await home.RunAsync($"{join} --floating-address 198.51.100.9")).ExitCode);
        Assert.Equal("node/home\n", await server.OkAsync($"{Nodes} -l rack=a"));

        Assert.Contains("has 2 nodes", await home.OkAsync(join), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_join_of_a_cluster_that_is_too_old_names_the_node_and_installs_nothing()
    {
        var release = await Releases.DirectoryAsync(Releases.TooOld);
        await using var link = await Link.CreateAsync(2);
        await using var server = await FreshMachine.StartAsync(link.Machines[0], release: release);
        await using var home = await FreshMachine.StartAsync(link.Machines[1]);

        await AssertFailsAsync(server, home, await InitAsync(server, "second"), "node server runs Gossip 0.5.0");
    }

    /// <param name="test">Machines share the control groups, which are named after the data directory.</param>
    /// <returns>The command that joins.</returns>
    static async Task<string> InitAsync(FreshMachine server, string test)
    {
        await server.OkAsync($"gossip init --name server --docker none --data /var/lib/{test}-server");
        var key = (await server.OkAsync("cat /etc/gossip/cluster.key")).Trim();
        return $"echo {key} | gossip join 10.0.2.1 --name home --docker none --data /var/lib/{test}-home";
    }

    static async Task AssertFailsAsync(FreshMachine server, FreshMachine home, string join, string cause)
    {
        var (code, _, error) = await home.RunAsync(join);

        Assert.True(code == 1 && error.Contains(cause, StringComparison.Ordinal), $"{code}: {error}");
        Assert.Equal("", await home.TracesAsync() + await home.OkAsync("find /var/lib -maxdepth 1 -name '*-home'"));
        await LocalCluster.UntilAsync("the server is the only node", async () => await server.OkAsync(Nodes) == "node/server\n");
        Assert.DoesNotContain("home", await server.OkAsync("gossip voters"), StringComparison.Ordinal);
    }
}
