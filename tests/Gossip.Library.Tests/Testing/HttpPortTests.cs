using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Http;

namespace Gossip.Testing.Tests;

public sealed class HttpPortTests
{
    [Fact]
    public async Task A_url_without_a_port_goes_to_the_port_of_each_host()
    {
        await using var cluster = await TestCluster.StartAsync(hosts: 2, (host, added) =>
        {
            added.AddGossip(gossip => gossip
                .AddWorkload("web", copies: 2, stop => Task.Delay(Timeout.Infinite, stop))
                .AddShards("tenants", count: 4, (_, stop) => Task.Delay(Timeout.Infinite, stop))
                .HttpPort = 5000 + host.Index);
            added.AddHttpClient("cluster").AddGossipDiscovery();
            added.PostConfigure<HttpClientFactoryOptions>("cluster",
                factory => factory.HttpMessageHandlerBuilderActions.Add(handlers => handlers.PrimaryHandler = new EchoPort()));
        });
        var services = cluster.Hosts[0].Services;
        var client = services.GetRequiredService<IHttpClientFactory>().CreateClient("cluster");
        async Task<string?> PortOfAsync(HttpRequestMessage request) => (await cluster.RunAsync(client.SendAsync(request))).ReasonPhrase;

        string?[] ports = [await PortOfAsync(new(HttpMethod.Get, "http://web/")), await PortOfAsync(new(HttpMethod.Get, "http://web/"))];
        Assert.Equal(["5000", "5001"], ports.Order());
        Assert.Equal("9090", await PortOfAsync(new(HttpMethod.Get, "http://web:9090/")));
        var owner = cluster[services.GetRequiredService<IGossipShards>().OwnerOf("tenants", "acme")!];
        var byKey = new HttpRequestMessage(HttpMethod.Get, "http://tenants/").WithShardKey("acme");
        Assert.Equal($"{5000 + owner.Index}", await PortOfAsync(byKey));
    }

    sealed class EchoPort : HttpMessageHandler
    {
        protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
            Task.FromResult(new HttpResponseMessage { ReasonPhrase = $"{request.RequestUri!.Port}" });
    }
}
