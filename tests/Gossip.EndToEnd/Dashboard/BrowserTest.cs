using Gossip.Tests.Browsers;

namespace Gossip.EndToEnd.Dashboard;

/// <summary>
/// Its tests run one after another, on one cluster and in one browser. No other test may run in their network namespace meanwhile:
/// Chromium aborts its requests, also on loopback, when a bridge or a pod adds an address.
/// </summary>
[CollectionDefinition(DisableParallelization = true)]
public sealed class SharedDashboard : ICollectionFixture<DashboardCluster>;

/// <summary>
/// A test with a tab of its own. Whatever it does there, the page must throw nothing, keep to its content security policy, send no
/// request to another origin, and never turn <see cref="DashboardCluster.Markup"/> into an element.
/// </summary>
public abstract class BrowserTest(DashboardCluster cluster) : IAsyncLifetime
{
    readonly HashSet<string> origins = [];

    protected DashboardCluster Cluster => cluster;
    private protected BrowserTab Tab { get; private set; } = null!;

    protected IEnumerable<string> Requests =>
        Tab.Tools.Events("Network.requestWillBeSent").Select(sent => (string)sent["request"]!["url"]!)
            .Concat(Tab.Tools.Events("Network.webSocketCreated").Select(created => (string)created["url"]!));

    public async ValueTask InitializeAsync()
    {
        Assert.SkipWhen(Chromium.Obstacle is not null, Chromium.Obstacle ?? "");
        Tab = await cluster.Browser.OpenTabAsync();
        foreach (var domain in (string[])["Network", "Runtime", "Log"]) await Tab.Tools.CallAsync($"{domain}.enable");
    }

    /// <summary>Opens a view of the admin's dashboard, or any whole URL.</summary>
    protected async Task OpenAsync(string view)
    {
        var url = view.StartsWith('#') ? cluster.Url + view : view;
        origins.Add(new Uri(url).Authority);
        await Tab.GoAsync(url);
    }

    public async ValueTask DisposeAsync()
    {
        GC.SuppressFinalize(this);
        if (Chromium.Obstacle is not null) return;
        await using var tab = Tab;
        Assert.Empty(tab.Tools.Events("Runtime.exceptionThrown").Select(thrown => thrown.ToJsonString()));
        var errors = tab.Tools.Events("Runtime.consoleAPICalled").Where(logged => (string?)logged["type"] == "error");
        Assert.Empty(errors.Select(logged => logged.ToJsonString()));
        Assert.DoesNotContain(tab.Tools.Events("Log.entryAdded"), added => (string?)added["entry"]!["source"] == "security");
        Assert.DoesNotContain(Requests, url => !url.StartsWith("data:") && !origins.Contains(new Uri(url).Authority));
        Assert.DoesNotContain(Requests, url => url.EndsWith("/injected"));
    }
}
