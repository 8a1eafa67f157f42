using System.Net;
using System.Net.Sockets;
using Gossip.Cli.Demo;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip.Kubernetes.Tests;

public sealed class HostedApiTests
{
    [Fact]
    public async Task A_host_with_an_API_server_can_be_stopped_twice()
    {
        var port = FreePorts.Take();
        var builder = Host.CreateEmptyApplicationBuilder(null);
        builder.Services.AddGossip(options =>
        {
            options.Keyring = Keyring.Generate();
            options.BindAddress = "127.0.0.1";
            options.Port = 0;
        });
        builder.Services.AddGossipApi(port);
        using var host = builder.Build();
        await host.StartAsync();

        await host.StopAsync();
        await host.StopAsync();

        using var client = new TcpClient();
        await Assert.ThrowsAsync<SocketException>(() => client.ConnectAsync(IPAddress.Loopback, port));
    }
}
