using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text.Json.Nodes;
using Gossip.Volumes.Peers;
using Gossip.Volumes.Replication;

namespace Gossip.Volumes.Tests.Replication;

/// <summary>A path breaks when the test redirects its offer to another listener, as a home with the same addresses would.</summary>
public sealed class PathProbeTests : IDisposable
{
    static readonly IPAddress Own = IPAddress.Parse("127.3.0.1"), Pods = IPAddress.Parse("127.3.0.2");

    /// <summary>For documentation (RFC 5737). It is only ever bound, which fails.</summary>
    static readonly IPAddress NotLocal = IPAddress.Parse("192.0.2.1");

    readonly TcpListener stranger = new(IPAddress.Loopback, 0);
    readonly VolumeChannel owner, replica;

    public PathProbeTests()
    {
        TestSystem.RequireLinux(TestSystem.LoopbackRange);
        var (requests, responses) = (new Pipe(), new Pipe());
        owner = new VolumeChannel(responses.Reader.AsStream(), requests.Writer.AsStream());
        replica = new VolumeChannel(requests.Reader.AsStream(), responses.Writer.AsStream());
        stranger.Start();
    }

    public void Dispose() => stranger.Dispose();

    async Task<IPAddress> ProbeAsync(IPAddress own, params int[] redirected)
    {
        using var end = new CancellationTokenSource();
        var offering = PathProbe.OfferAsync(own, Pods, replica, end.Token);
        try
        {
            var offer = await owner.ReadAsync(default);
            foreach (var index in redirected) offer[PathProbe.Offers]![index] = (JsonNode)$"{stranger.LocalEndpoint}";
            await PathProbe.ChooseAsync(offer, owner, default);
            return await offering;
        }
        finally
        {
            await end.CancelAsync();
        }
    }

    async Task RespondAsStrangerAsync(int callers)
    {
        for (var i = 0; i < callers; i++)
        {
            using var caller = await stranger.AcceptSocketAsync();
            await caller.SendAsync(new byte[64]);
        }
    }

    [Fact]
    public async Task On_one_network_the_nodes_own_address_is_used() => Assert.Equal(Own, await ProbeAsync(Own));

    [Fact]
    public async Task A_silent_address_gives_way_to_the_pod_network() => Assert.Equal(Pods, await ProbeAsync(Own, 0));

    [SystemTest] // tries to bind an address beyond loopback
    [Fact]
    public async Task An_address_that_a_cloud_maps_to_the_machine_is_not_offered() => Assert.Equal(Pods, await ProbeAsync(NotLocal));

    [Fact]
    public async Task Another_machine_with_the_same_address_is_not_taken_for_the_replica()
    {
        var responding = RespondAsStrangerAsync(callers: 1);

        Assert.Equal(Pods, await ProbeAsync(Own, 0));
        await responding;
    }

    [Fact]
    public async Task Without_any_path_the_error_names_both_remedies()
    {
        var responding = RespondAsStrangerAsync(callers: 2);

        var error = await Assert.ThrowsAsync<VolumeException>(() => ProbeAsync(Own, 0, 1));

        Assert.Matches("7400 to 7499.*gossip net check", error.Message);
        await responding;
    }

    [Fact]
    public async Task A_machine_without_a_pod_network_offers_its_own_address()
    {
        var offering = PathProbe.OfferAsync(Own, null, replica, default);

        await PathProbe.ChooseAsync(await owner.ReadAsync(default), owner, default);

        Assert.Equal(Own, await offering);
    }

    [SystemTest] // tries to bind an address beyond loopback
    [Fact]
    public async Task A_machine_with_neither_address_says_so()
    {
        var error = await Assert.ThrowsAsync<VolumeException>(() => PathProbe.OfferAsync(NotLocal, null, replica, default));

        Assert.Matches($"cannot listen at {NotLocal}.*gossip net check", error.Message);
    }
}
