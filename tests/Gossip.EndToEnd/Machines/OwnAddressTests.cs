namespace Gossip.EndToEnd.Machines;

/// <summary>Which of a machine's addresses a node takes as its own.</summary>
[SystemTest]
public sealed class OwnAddressTests
{
    const string Gateway = "ip route add default via 192.0.2.254 dev eth0 onlink";

    [Theory]
    [InlineData("ip link add docker0 type bridge; add 172.17.0.1/16 dev docker0; ip link set docker0 up; add 10.96.0.10/32 dev lo; "
        + "add 192.0.2.50/32 dev eth0; add 192.0.2.1/24 dev eth0", "192.0.2.1")]
    [InlineData($"add 192.0.2.50/24 dev eth0 valid_lft 600 preferred_lft 0; add 198.51.100.1/32 dev eth0; {Gateway}", "198.51.100.1")]
    [InlineData($"add 192.0.2.50/32 dev eth0; add 192.0.2.1/32 dev eth0 valid_lft 600 preferred_lft 600; {Gateway}", "192.0.2.1")]
    [InlineData($"add 198.51.100.1/32 dev eth0; add 10.1.0.1/24 dev eth0; {Gateway}", "198.51.100.1")]
    [InlineData("ip link add gossip0 type bridge; add 10.96.0.10/32 dev gossip0; ip link set gossip0 up", "127.0.0.1")]
    public async Task At_the_start_it_is_no_address_of_a_Service_or_an_engine_and_no_floating_one(string addresses, string own)
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await link.Machines[0].RunAsync("sh", "-ec", $"add() {{ ip address add \"$@\"; }}; ip address flush dev eth0; {addresses}");

        await using var cluster = await StartAsync(link);

        Assert.Equal(own, await AddressAsync(cluster));
    }

    [Fact]
    public async Task A_node_that_loses_its_address_waits_for_the_next_and_leaves_the_floating_ones()
    {
        Assert.SkipWhen(Link.Obstacle is not null, Link.Obstacle ?? "");
        await using var link = await Link.CreateAsync(1, Link.Internet);
        await using var cluster = await StartAsync(link);

        await link.Machines[0].RunAsync("sh", "-ec", """
            ip address add 192.0.2.50/32 dev eth0
            ip address add 203.0.113.51/24 dev eth0 valid_lft 600 preferred_lft 0
            ip address delete 192.0.2.1/24 dev eth0
            ip address add 192.0.2.11/24 dev eth0 valid_lft 600 preferred_lft 600
            """);

        await LocalCluster.UntilAsync("the node has moved", async () => await AddressAsync(cluster) != "192.0.2.1");
        Assert.Equal("192.0.2.11", await AddressAsync(cluster));
    }

    static Task<MachineCluster> StartAsync(Link link) => MachineCluster.StartAsync(link, network: "none", earlier: setup => setup with
    {
        Words = ["run", "--data", setup.Data, "--key-file", setup.KeyFile, "--bind", "0.0.0.0", "--api", "127.0.0.1:8080", "--insecure-api",
            "--network", "none", "--docker", "none"],
    });

    static async Task<string> AddressAsync(MachineCluster cluster) =>
        (await cluster.GetAsync(0, "api/v1/nodes"))["items"]![0]!["status"]!["addresses"]![0]!["address"]!.GetValue<string>();
}
