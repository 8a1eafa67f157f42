using System.Net;
using System.Net.Sockets;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Node;
using Gossip.Node.Sealing;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Kubernetes.Tests.Embedding;

[SystemTest]
public sealed class IngressServicesTests
{
    [Fact]
    public async Task A_host_app_serves_the_clusters_Ingresses_until_it_stops()
    {
        var at = new IPEndPoint(new IPAddress([127, 80, (byte)Random.Shared.Next(256), (byte)Random.Shared.Next(1, 255)]), 18_080);
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossipManifests().AddGossip(options =>
            (options.Name, options.Keyring, options.Port, options.Timings) = ("a", Keyring.Generate(), 0, NodeTimings.Local));
        builder.Services.AddGossipIngress(at);
        using var host = builder.Build();
        await host.StartAsync();
        await host.Services.GetRequiredService<IGossipManifests>().ApplyAsync("""
            apiVersion: networking.k8s.io/v1
            kind: Ingress
            metadata: {name: moved, annotations: {nginx.ingress.kubernetes.io/permanent-redirect: "https://new.test/"}}
            spec: {defaultBackend: {service: {name: none, port: {number: 80}}}}
            """);

        using var client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false, UseProxy = false });
        using var patience = new CancellationTokenSource(TimeSpan.FromMinutes(1));
        while ((await client.GetAsync($"http://{at}/", patience.Token)).StatusCode != HttpStatusCode.MovedPermanently)
            await Task.Delay(20, patience.Token);
        var node = Assert.Single((await host.Services.GetRequiredService<GossipNode>().LookAsync()).Nodes);
        Assert.Equal("true", node.Labels[LoadBalancers.IngressLabel]);

        await host.StopAsync();
        using var late = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(async () => await late.ConnectAsync(at));
    }
}
