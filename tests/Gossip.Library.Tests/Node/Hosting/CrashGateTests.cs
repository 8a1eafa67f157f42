using Gossip.Node.Work;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Hosting.Internal;

namespace Gossip.Node.Tests.Hosting;

public sealed class CrashGateTests
{
    [Theory]
    [InlineData("Development", null, null, false)]
    [InlineData("Development", "data", null, true)]
    [InlineData("Development", null, "10.0.0.1:7373", true)]
    [InlineData("Production", null, null, true)]
    public void Crashes_count_except_on_a_developers_lone_host(string environment, string? folder, string? seed, bool isCounted)
    {
        var options = new GossipOptions { DataFolder = folder };
        if (seed is not null) options.Seeds.Add(seed);
        using var services = new ServiceCollection()
            .AddSingleton<IHostEnvironment>(new HostingEnvironment { EnvironmentName = environment }).BuildServiceProvider();

        var gate = CrashGate.For(options, new HostApp(Services: services), (_, _) => throw new InvalidOperationException());

        Assert.Equal(isCounted, gate is not null);
    }
}
