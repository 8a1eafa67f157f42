using System.Net;
using System.Net.Http.Json;
using System.Text.Json;
using Gossip;
using Gossip.Node.Tests.Hosting;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;

namespace Shop.Tests;

/// <summary>Each host of a <see cref="WebApplicationFactory{TEntryPoint}"/> is a cluster of its own, unless the test joins them.</summary>
public sealed class FactoryTests : IDisposable
{
    readonly string key = Keyring.Generate().Reveal();
    readonly string directory = Directory.CreateTempSubdirectory("shop-").FullName;

    string Data => Path.Combine(directory, "data");

    public void Dispose() => Directory.Delete(directory, recursive: true);

    [Theory, InlineData(false), InlineData(true)]
    public async Task A_host_stays_alone_whatever_the_settings_of_the_app_say(bool usesKestrel)
    {
        await using var first = new ShopFactory(key, _ => { });
        var address = await AddressOfAsync(first);
        var settings = new { Seeds = $"{address}", address.Port, DataFolder = Data };
        var log = new LogCapture();
        await using var second = new ShopFactory(
            key, host => AddAppSettings(host, settings).ConfigureTestServices(services => services.AddSingleton<ILoggerFactory>(log)));
        if (usesKestrel) second.UseKestrel(0);

        // A checkout takes a lock, although appsettings.json expects three hosts.
        var response = await second.CreateClient().PostAsJsonAsync("/orders", new Order("1", "acme", "tea"));

        response.EnsureSuccessStatusCode();
        Assert.NotEqual(GossipOptions.DefaultPort, address.Port);
        Assert.Single(await MembersOfAsync(first));
        Assert.Single(await MembersOfAsync(second));
        Assert.False(Directory.Exists(Data));
        var warning = Assert.Single(log.Lines, line => line.Text.Contains("IsolateInTests", StringComparison.Ordinal));
        Assert.Contains($"ignores Seeds={address}, Port={address.Port}, ExpectedHosts=3, DataFolder={Data}.", warning.Text);
    }

    [Theory, InlineData("setting"), InlineData("code"), InlineData("opt out")]
    public async Task A_test_can_join_hosts_and_keep_their_data(string way)
    {
        await using var first = new ShopFactory(key, _ => { });
        var seed = $"{await AddressOfAsync(first)}";
        await using var second = new ShopFactory(key, host => _ = way switch
        {
            "setting" => host.UseSetting("Gossip:Seeds:0", seed).UseSetting("Gossip:DataFolder", Data),
            "code" => host.ConfigureTestServices(services =>
                services.AddGossip(gossip => gossip.Seeds.Add(seed)).Configure<GossipOptions>(gossip => gossip.DataFolder = Data)),
            _ => AddAppSettings(host, new { IsolateInTests = false, Seeds = seed, Port = 0, DataFolder = Data }),
        });

        var met = second.Services.GetRequiredService<IGossip>().WatchAsync().FirstAsync(state => state.Members.Length == 2);

        await met.AsTask().WaitAsync(TimeSpan.FromMinutes(1));
        Assert.Equal(Data, second.Services.GetRequiredService<GossipNode>().DataFolder);
    }

    [Fact]
    public async Task An_app_that_keeps_its_own_key_needs_none_in_a_test()
    {
        await using var factory = new ShopFactory(key, host => AddAppSettings(host, new { DataFolder = Data })
            .ConfigureTestServices(services => services.Configure<GossipOptions>(gossip => gossip.Keyring = null)));

        Assert.Single(await MembersOfAsync(factory));
        Assert.False(Directory.Exists(Data));
    }

    static async Task<ClusterMember[]> MembersOfAsync(ShopFactory factory) =>
        [.. (await factory.Services.GetRequiredService<IGossip>().LookAsync()).Members];

    static async Task<IPEndPoint> AddressOfAsync(ShopFactory factory) =>
        IPEndPoint.Parse((await MembersOfAsync(factory)).Single(member => member.IsSelf).Address);

    IWebHostBuilder AddAppSettings(IWebHostBuilder host, object gossip)
    {
        var file = Path.Combine(directory, "appsettings.json");
        File.WriteAllText(file, JsonSerializer.Serialize(new { Gossip = gossip }));
        return host.ConfigureAppConfiguration(configuration => configuration.AddJsonFile(file));
    }

    sealed class ShopFactory(string key, Action<IWebHostBuilder> configure) : WebApplicationFactory<Program>
    {
        protected override void ConfigureWebHost(IWebHostBuilder builder) => configure(builder.UseSetting("Gossip:Keyring", key)
            .UseSetting("Gossip:BindAddress", "127.0.0.1").UseSetting("Logging:LogLevel:Default", "None"));
    }
}
