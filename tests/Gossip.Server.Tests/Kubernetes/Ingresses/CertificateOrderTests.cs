using System.Globalization;
using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Requests;
using Gossip.Ingress.Acme;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>When certificates are ordered, on a real node with a clock that the test moves.</summary>
public sealed class CertificateOrderTests : IAsyncLifetime
{
    const string Ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";

    readonly Clock clock = new();
    readonly List<string> log = [];
    readonly SiteCertificates certificates = new();
    RealCluster cluster = null!;
    FakeAuthority staging = null!;

    sealed class Clock : TimeProvider
    {
        public DateTimeOffset Now { get; set; } = DateTimeOffset.UtcNow;

        public override DateTimeOffset GetUtcNow() => Now;
    }

    public async ValueTask InitializeAsync()
    {
        (cluster, staging) = (await RealCluster.StartAsync(1), await FakeAuthority.StartAsync("staging"));
        var (code, _) = await cluster.SendAsync(0, HttpMethod.Post, Ingresses, $$$"""
            {"metadata":{"name":"shop","annotations":{"kubernetes.io/tls-acme":"true"}},"spec":{{{Spec("shop.test")}}} }
            """);
        Assert.Equal(HttpStatusCode.Created, code);
    }

    public async ValueTask DisposeAsync()
    {
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', log));
        await staging.DisposeAsync();
        await cluster.DisposeAsync();
    }

    static string Spec(params string[] hosts) => $$"""
        {"tls":[{"secretName":"shop","hosts":["{{string.Join("\",\"", hosts)}}"]}],
         "rules":[{{string.Join(',', hosts.Select(host => $$"""{"host":"{{host}}"}"""))}}]}
        """;

    CertificateOrders Start(FakeAuthority authority) =>
        new(authority.Directory, AskAsync, (_, why) => log.Add(why), clock) { Pause = TimeSpan.Zero };

    /// <summary>The node's copy of a strong object follows a moment after the write, and the test's next look comes at once.</summary>
    async Task<Reply> AskAsync(Request request, CancellationToken cancel)
    {
        var reply = await cluster[0].AskAsync(request, cancel);
        if (reply is ObjectStored { Object: var stored })
            await cluster.UntilAsync(
                "it is stored", views => views[0].Objects.Any(one => one.Name == stored.Name && one.Count == stored.Count));
        if (reply is Deleted && request is DeleteObject delete)
            await cluster.UntilAsync("it is deleted", views => views[0].Objects.All(one => one.Name != delete.Name));
        return reply;
    }

    async Task LookAsync(CertificateOrders orders, double minutesLater = 0)
    {
        clock.Now += TimeSpan.FromMinutes(minutesLater);
        var view = await cluster[0].LookAsync();
        await orders.OrderDueAsync(() => (SiteTable.Of(view), view), certificates, TestContext.Current.CancellationToken);
    }

    async Task PatchAsync(string patch) =>
        Assert.Equal(HttpStatusCode.OK, (await cluster.SendAsync(0, HttpMethod.Patch, $"{Ingresses}/shop", patch)).Code);

    async Task<string?> IssuerAsync(string host = "shop.test")
    {
        var view = await cluster[0].LookAsync();
        return certificates.Find(host, SiteTable.Of(view), view)?.TargetCertificate is { } shown && shown.MatchesHostname(host)
            ? shown.Issuer
            : null;
    }

    [Fact]
    public async Task A_certificate_that_is_not_renewed_warns_daily_in_its_last_month()
    {
        await LookAsync(Start(staging));
        await PatchAsync("""{"metadata":{"annotations":null}}""");
        var view = await cluster[0].LookAsync();
        var sites = SiteTable.Of(view);
        List<string> warnings = [];
        var expiry = new CertificateExpiry(warnings.Add, clock);

        foreach (var (daysLeft, count) in ((double, int)[])[(40, 0), (30, 1), (29.5, 1), (28, 2)])
        {
            clock.Now = certificates.Find("shop.test", sites, view)!.TargetCertificate.NotAfter.AddDays(-daysLeft);
            expiry.Check(sites, view, certificates);
            Assert.Equal(count, warnings.Count);
        }
        Assert.Contains("Secret/default/shop", warnings[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_failing_name_backs_off_to_once_a_day_although_the_node_restarts()
    {
        staging.RetryAfter = "";
        await LookAsync(Start(staging));
        foreach (var wait in (int[])[15, 30, 60, 120, 240, 480, 960, 1440, 1440])
        {
            var before = staging.Orders;
            await LookAsync(Start(staging), wait - 1);
            Assert.Equal((wait, before), (wait, staging.Orders));
            await LookAsync(Start(staging), 1.1);
            Assert.Equal((wait, before + 1), (wait, staging.Orders));
        }
        Assert.Contains("429: too many orders. Next attempt at ", log[^1], StringComparison.Ordinal);

        staging.RetryAfter = null;
        await PatchAsync($$"""{"metadata":{"annotations":{"{{SiteTable.RetryAnnotation}}":"1"} } }""");
        await LookAsync(Start(staging));
        Assert.Equal("CN=staging", await IssuerAsync());
    }

    [SystemTest]
    [Theory, InlineData(false), InlineData(true)]
    public async Task Retry_After_is_honoured(bool asDate)
    {
        staging.RetryAfter = asDate ? clock.Now.AddHours(34).ToString("r", CultureInfo.InvariantCulture) : $"{34 * 3600}";
        var orders = Start(staging);
        await LookAsync(orders);
        staging.RetryAfter = null;

        await LookAsync(orders, 33 * 60);
        Assert.Equal(1, staging.Orders);
        await LookAsync(orders, 61);
        Assert.Equal("CN=staging", await IssuerAsync());
    }

    [Fact]
    public async Task A_new_authority_replaces_the_certificate_once_although_another_node_keeps_the_old_one()
    {
        await using var production = await FakeAuthority.StartAsync("production");
        var old = Start(staging);
        await LookAsync(old, 1);
        Assert.Equal("CN=staging", await IssuerAsync());

        clock.Now += TimeSpan.FromMinutes(1);
        var restarted = Start(production);
        for (var look = 0; look < 3; look++)
        {
            await LookAsync(restarted, look == 0 ? 1 : 60);
            await LookAsync(old);
            Assert.Equal("CN=production", await IssuerAsync());
        }
        Assert.Equal((1, 1), (staging.Orders, production.Orders));
    }

    [Fact]
    public async Task A_new_host_is_ordered_at_once_and_a_certificate_is_renewed_in_its_last_third()
    {
        var orders = Start(staging);
        await LookAsync(orders);
        await PatchAsync($$"""{"spec":{{Spec("shop.test", "www.shop.test")}} }""");
        await LookAsync(orders);
        Assert.Equal("CN=staging", await IssuerAsync("www.shop.test"));

        await LookAsync(orders, 59 * 1440);
        Assert.Equal(2, staging.Orders);
        await LookAsync(orders, 2 * 1440);
        Assert.Equal(3, staging.Orders);
    }

    [Fact]
    public async Task A_certificate_for_another_key_is_not_stored()
    {
        staging.SignsAnotherKey = true;
        await LookAsync(Start(staging));
        Assert.Contains("another key", Assert.Single(log), StringComparison.Ordinal);
        Assert.Equal(HttpStatusCode.NotFound, (await cluster.SendAsync(0, HttpMethod.Get, "/api/v1/namespaces/default/secrets/shop")).Code);
    }
}
