using System.Net;
using Gossip.Cli.Client;
using Gossip.Cli.Doctor;

namespace Gossip.Cli.Tests.Client;

/// <summary>The process has a proxy for every address, as with <c>HTTP_PROXY</c>.</summary>
[Collection<ChangesTheProcess>]
public sealed class ProxyTests : IAsyncLifetime
{
    readonly IWebProxy before = HttpClient.DefaultProxy;
    readonly IWebProxy? legacyBefore = WebRequest.DefaultWebProxy;
    readonly string? noProxyBefore = Environment.GetEnvironmentVariable("NO_PROXY");
    FakeNode proxy = null!, server = null!;

    public async ValueTask InitializeAsync()
    {
        proxy = await FakeNode.StartAsync(_ => new Answer("{}"));
        server = await FakeNode.StartAsync(_ => new Answer("{}"));
        WebRequest.DefaultWebProxy = HttpClient.DefaultProxy = new WebProxy(proxy.Url);
    }

    public async ValueTask DisposeAsync()
    {
        HttpClient.DefaultProxy = before;
        WebRequest.DefaultWebProxy = legacyBefore;
        Environment.SetEnvironmentVariable("NO_PROXY", noProxyBefore);
        await proxy.DisposeAsync();
        await server.DisposeAsync();
    }

    [Fact]
    public async Task A_node_on_loopback_is_called_directly_and_another_through_the_proxy()
    {
        using NodeClient near = new(server.Url), far = new("http://node.test");

        await near.GetAsync("near", default);
        await far.GetAsync("far", default);

        Assert.Equal("/near", Assert.Single(server.Asked).Path);
        Assert.Equal("/far", Assert.Single(proxy.Asked).Path);
    }

    [Theory]
    [InlineData("https://192.0.2.7:6443", true)]
    [InlineData("https://node.corp.test:6443", true)]
    [InlineData("https://[::1]:6443", true)]
    [InlineData("https://localhost:6443", true)]
    [InlineData("https://198.51.100.7:6443", false)]
    public void NO_PROXY_is_read_as_by_kubectl(string url, bool isDirect)
    {
        Environment.SetEnvironmentVariable("NO_PROXY", "192.0.2.0/24,corp.test");
        using var handler = new ApiCredentials([]).CreateHandler();

        Assert.Equal(isDirect, handler.Proxy!.IsBypassed(new Uri(url)));
    }

    [Fact]
    public async Task An_engine_on_loopback_is_called_directly()
    {
        await RuntimeCheck.EnginesAsync([new UriBuilder(server.Url) { Scheme = "tcp" }.Uri], default);

        Assert.NotEmpty(server.Asked);
        Assert.Empty(proxy.Asked);
    }
}
