using Gossip.Adapters.Tests.Support;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Node;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.ServiceDiscovery;

namespace Gossip.Adapters.Tests;

/// <summary>Host 0 calls the mailer, which serves HTTP on hosts 1 and 2, on port 8080 and the admin port 9000.</summary>
public abstract class DiscoveryContract() : Apps(Nodes.InTestCluster), IAsyncLifetime
{
    int posts;

    protected IConfigurationRoot Configuration { get; } = new ConfigurationBuilder().AddInMemoryCollection().Build();

    public virtual async ValueTask InitializeAsync() => await StartAsync(3, (host, services) =>
    {
        services.AddSingleton<IConfiguration>(Configuration).AddServiceDiscovery();
        services.ConfigureHttpClientDefaults(http => http.AddServiceDiscovery());
        AddProvider(host, services);
    }, app => app.Run(http =>
    {
        if (!HttpMethods.IsPost(http.Request.Method))
            return http.Response.WriteAsync($"{app.Services.GetRequiredService<IGossip>().Name} {http.Request.Host}");
        Interlocked.Increment(ref posts);
        throw new HttpRequestException(HttpRequestError.ResponseEnded); // The in-memory server passes it to the caller.
    }));

    protected abstract void AddProvider(int host, IServiceCollection services);

    protected abstract Task RemoveSecondReplicaAsync();

    protected string[] Urls(int port, string scheme = "http") =>
        [.. Cluster.Hosts.Skip(1).Select(host => $"{scheme}://{host.Address}:{port}/")];

    protected Task<ServiceEndpointSource> SourceAsync(string query) =>
        RunAsync(Get<ServiceEndpointResolver>(0).GetEndpointsAsync(query, default));

    protected async Task<IEnumerable<string?>> ResolveAsync(string query) =>
        (await SourceAsync(query)).Endpoints.Select(endpoint => endpoint.EndPoint.ToString()).Order();

    protected Task<string> CallAsync() => RunAsync(Get<IHttpClientFactory>(0).CreateClient().GetStringAsync("https+http://mailer/"));

    [Fact]
    public async Task Schemes_and_endpoint_names_choose_the_port_and_other_names_pass_through()
    {
        Assert.Equal(Urls(8080), await ResolveAsync("http://mailer"));
        Assert.Equal(Urls(8080), await ResolveAsync("https+http://Mailer"));
        Assert.Equal(Urls(9000), await ResolveAsync("http://_admin.mailer"));
        Assert.Contains("other.invalid", Assert.Single(await ResolveAsync("http://other.invalid")));
    }

    /// <summary><c>CallContractTests</c> has the same on sockets, where .NET would resend it.</summary>
    [Fact]
    public async Task A_post_without_a_response_is_delivered_once_and_left_unchanged()
    {
        using var request = new HttpRequestMessage(HttpMethod.Post, "http://mailer/");
        await Assert.ThrowsAsync<HttpRequestException>(() => RunAsync(Get<IHttpClientFactory>(0).CreateClient().SendAsync(request)));
        Assert.Equal(1, posts);
        Assert.Null(request.Content);
    }

    [Fact]
    public async Task Requests_take_turns_and_follow_a_change()
    {
        Assert.Equal(["host-1 mailer", "host-2 mailer"], new[] { await CallAsync(), await CallAsync() }.Order());
        var before = await SourceAsync("http://mailer");
        Assert.False(before.ChangeToken.HasChanged);

        await RemoveSecondReplicaAsync();

        await UntilAsync(() => before.ChangeToken.HasChanged);
        Assert.Equal(["host-1 mailer", "host-1 mailer"], new[] { await CallAsync(), await CallAsync() });
    }
}

public sealed class ConfigurationDiscoveryTests : DiscoveryContract
{
    public override async ValueTask InitializeAsync()
    {
        await base.InitializeAsync();
        for (var i = 0; i < 2; i++)
        {
            Configuration[$"Services:mailer:http:{i}"] = Urls(8080)[i];
            Configuration[$"Services:mailer:admin:{i}"] = Urls(9000)[i];
        }
    }

    protected override void AddProvider(int host, IServiceCollection services) =>
        services.AddConfigurationServiceEndpointProvider(options => options.ShouldApplyHostNameMetadata = _ => true);

    protected override Task RemoveSecondReplicaAsync()
    {
        Configuration["Services:mailer:http"] = Urls(8080)[0];
        Configuration.Reload();
        return Task.CompletedTask;
    }
}

public sealed class GossipDiscoveryTests : DiscoveryContract
{
    protected override void AddProvider(int host, IServiceCollection services)
    {
        services.AddGossipServiceEndpointProvider(options =>
        {
            options.Ports["http"] = 8080;
            options.Ports["admin"] = 9000;
        });
        if (host > 0) services.AddGossip(gossip => gossip.AddWorkload("mailer", copies: 2, stop => Task.Delay(Timeout.Infinite, stop)));
    }

    protected override Task RemoveSecondReplicaAsync() => Cluster.Hosts[2].KillAsync();

    [Fact]
    public async Task A_port_in_the_url_wins_and_so_does_configuration()
    {
        Assert.Equal(Urls(7000, "https"), await ResolveAsync("https://mailer:7000"));
        Assert.Contains($"{Cluster.Hosts[1].Address}:7000", await ResolveAsync("mailer:7000"));

        Configuration["Services:mailer:http"] = "http://localhost:1/";

        Assert.Equal("http://localhost:1/", Assert.Single(await ResolveAsync("http://mailer")));
    }

    [Fact]
    public async Task A_service_that_is_created_later_resolves_with_its_own_ports()
    {
        var before = await SourceAsync("https+http://post");
        ObjectField[] fields =
        [
            new("spec.selector", """{"app":"mailer"}"""u8.ToArray()),
            new("spec.ports", """[{"name":"web","port":80,"targetPort":7001},{"name":"admin","port":81,"targetPort":7002}]"""u8.ToArray()),
        ];

        await RunAsync(Get<GossipNode>(1).AskAsync(new CreateObject(new ObjectName("Service", "default", "post"), "v1", [.. fields])));
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));

        Assert.True(before.ChangeToken.HasChanged);
        Assert.Equal(Urls(7001), await ResolveAsync("https+http://post"));
        Assert.Equal(Urls(7002), await ResolveAsync("http://_admin.post.default"));
    }

    [Fact]
    public async Task A_workload_without_a_ready_replica_fails_until_one_returns()
    {
        await SourceAsync("http://mailer");
        foreach (var host in Cluster.Hosts.Skip(1)) await host.StopAsync();

        var error = await Assert.ThrowsAsync<HttpRequestException>(() => SourceAsync("http://mailer"));
        Assert.Contains("No replica of mailer", error.Message);

        await Cluster.Hosts[1].RestartAsync();
        await UntilAsync(() => Cluster.HostsRunning("mailer").Count > 0);
        await Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        Assert.Equal(Urls(8080)[0], Assert.Single(await ResolveAsync("http://mailer")));
    }
}
