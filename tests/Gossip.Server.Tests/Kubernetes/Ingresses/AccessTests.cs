using System.Net;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Ingress.Access;
using Gossip.Kubernetes.Ingresses;
using static Gossip.Kubernetes.Tests.Ingresses.IngressRig;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>The ingress-nginx annotations that decide who may call.</summary>
public sealed class AccessTests : IAsyncLifetime
{
    /// <summary>Made with OpenSSL and libxcrypt.</summary>
    const string Users = """
        ann:$apr1$r31abcde$USynDixgv11KPGvGIqHhr.
        bob:$2y$04$abcdefghijklmnopqrstuuinwY/tkBVrn3xrxQI/TgnMHhkvl85RW
        cy:{SHA}CEo1Ae3vaEXy8eQZjsOiuBz1xrw=
        di:$1$xy$lXDKXa1cwAviUtwgq/0V7.
        eve:$6$unknown$scheme
        """;

    IngressRig rig = null!;

    public async ValueTask InitializeAsync()
    {
        rig = await IngressRig.StartAsync();
        await rig.ServeAsync("web");
    }

    public ValueTask DisposeAsync() => rig.DisposeAsync();

    static string Basic(string pair) => $"Authorization: Basic {Convert.ToBase64String(Encoding.UTF8.GetBytes(pair))}\n";

    Task AddUsersAsync() => rig.CreateAsync(
        "/api/v1/namespaces/default/secrets",
        new JsonObject { ["metadata"] = new JsonObject { ["name"] = "users" }, ["stringData"] = new JsonObject { ["auth"] = Users } }
            .ToJsonString());

    [Fact]
    public async Task No_spelling_of_a_path_gets_around_its_rules()
    {
        await rig.RouteAsync("/", "web");
        await rig.RouteAsync("/admin", "web", "allowlist-source-range=10.0.0.0/8");
        await rig.RouteAsync("/admin/open", "web");
        string[] closed =
        [
            "/admin/../shop", "/admin%2F..%2Fshop", "/admin/%2e%2e/shop", "/shop/%2e%2e/admin", "/shop/..;/admin", "/admin;a=b/x",
            "/shop\\..\\admin", "/%2561dmin", "/shop//../../admin", "/admin/open/../x", "/admin/x/../open", "/./admin",
        ];
        foreach (var path in closed) Assert.Equal((path, "403"), (path, await rig.StatusAsync(path)));
        Assert.Equal("400", await rig.StatusAsync("/admin#/../shop"));
        foreach (var path in (string[])["/shop/a%2Fb", "/admin/open/a%20b;c", "/administer", "/shop?to=/../admin"])
            Assert.Equal((path, "200"), (path, await rig.StatusAsync(path)));
    }

    [Fact]
    public async Task Basic_authentication_admits_the_users_of_a_Secret()
    {
        await AddUsersAsync();
        await rig.RouteAsync("/", "web", "auth-type=basic", "auth-secret=users", "auth-realm=The \"shop\"");
        await rig.RouteAsync("/lost", "web", "auth-type=basic", "auth-secret=absent");
        await rig.RouteAsync("/foreign", "web", "auth-type=basic", "auth-secret=kube-system/users");

        Assert.Contains("WWW-Authenticate: Basic realm=\"The \\\"shop\\\"\"\n", await rig.SendAsync("/"), StringComparison.Ordinal);
        foreach (var pair in (string[])["ann:sesame", "ann:sesame", "bob:sesame", "cy:sesame", "di:a long password of many letters"])
            Assert.Equal((pair, "200"), (pair, await rig.StatusAsync("/", Basic(pair))));
        foreach (var pair in (string[])["ann:Sesame", "bob:", "cy:x", "di:sesame", "eve:$6$unknown$scheme", "zed:sesame", "ann"])
            Assert.Equal((pair, "401"), (pair, await rig.StatusAsync("/", Basic(pair))));
        foreach (var path in (string[])["/lost", "/foreign"]) Assert.Equal("503", await rig.StatusAsync(path, Basic("ann:sesame")));
    }

    [Theory]
    [InlineData("any", "127.0.0.1", "200", "200"), InlineData("any", "10.0.0.0/8", "401", "200")]
    [InlineData("all", "127.0.0.1", "401", "200"), InlineData("all", "10.0.0.0/8", "403", "403")]
    public async Task A_caller_needs_the_address_or_the_password_or_both(string satisfy, string range, string without, string with)
    {
        await AddUsersAsync();
        await rig.RouteAsync("/", "web", "auth-type=basic", "auth-secret=users", $"satisfy={satisfy}", $"allowlist-source-range={range}");
        Assert.Equal((without, with), (await rig.StatusAsync("/"), await rig.StatusAsync("/", Basic("cy:sesame"))));
    }

    [Theory, InlineData("http://judge.default.svc.cluster.local/oauth2/auth"), InlineData("https://$host/oauth2/auth")]
    public async Task An_external_service_decides_and_names_the_user(string url)
    {
        var asked = "";
        await rig.ServeAsync("judge", (head, stream) => RespondAsync(
            stream, (asked = head).Split("Cookie: verdict=").ElementAtOrDefault(1)?[..3] ?? "401", "X-User: ann\nSet-Cookie: fresh=1\n"));
        await rig.RouteAsync("/oauth2", "judge");
        await rig.RouteAsync(
            "/", "web", $"auth-url={url}", "auth-signin=https://$host/oauth2/start", "auth-response-headers=X-User,X-Role");

        Assert.Contains("Location: https://shop.test/oauth2/start?rd=http%3A%2F%2Fshop.test%2Fa%3Fb\n", await rig.SendAsync("/a?b"));
        var admitted = await rig.SendAsync("/a", "Cookie: verdict=202\nX-Role: forged\nX_User: forged\nX-Original-URL: /forged-url\n");
        Assert.All(["\nweb-1\n", "X-User: ann\n", "Set-Cookie: fresh=1\n"], part => Assert.Contains(part, admitted));
        Assert.DoesNotContain(": forged", admitted, StringComparison.Ordinal);
        Assert.StartsWith("GET /oauth2/auth ", asked, StringComparison.Ordinal);
        Assert.Contains("X-Original-URL: http://shop.test/a\n", asked, StringComparison.Ordinal);
        Assert.Equal("403", await rig.StatusAsync("/", "Cookie: verdict=403\n"));
        Assert.Equal("500", await rig.StatusAsync("/", "Cookie: verdict=302\n"));
    }

    [Theory, InlineData("http://absent.default.svc/"), InlineData("http://$host/check"), InlineData("http://$http_x_judge/")]
    public async Task Without_a_judge_of_its_own_nobody_passes(string url)
    {
        await rig.RouteAsync("/", "web", $"auth-url={url}");
        Assert.Equal("500", await rig.StatusAsync("/", "X-Judge: web.default.svc\n"));
    }

    [Fact]
    public async Task A_client_over_its_rate_is_rejected_unless_it_is_exempt()
    {
        await rig.RouteAsync("/", "web", "limit-rpm=1", "limit-burst-multiplier=1");
        await rig.RouteAsync("/free", "web", "limit-rpm=1", "limit-burst-multiplier=1", "limit-whitelist=127.0.0.1");
        for (var i = 0; i < 4; i++) Assert.Equal("200", await rig.StatusAsync("/free"));
        Assert.Equal("200", await rig.StatusAsync("/"));
        Assert.Contains("503", (string[])[await rig.StatusAsync("/"), await rig.StatusAsync("/"), await rig.StatusAsync("/")]);
    }

    [Fact]
    public void Limits_count_each_client_and_recover()
    {
        var clock = new StoppedClock();
        var (limits, rule) = (new RateLimits(clock), new LimitRule(PerSecond: 2, PerMinute: 0, Burst: 2, Connections: 6, []));
        IDisposable[] Enter(IPAddress caller) =>
            [.. Enumerable.Range(0, 9).Select(_ => limits.TryEnter("web", caller, rule)).OfType<IDisposable>()];

        var open = Enter(IPAddress.Loopback);
        Assert.Equal((5, 5), (open.Length, Enter(IPAddress.IPv6Loopback).Length));
        clock.Now += clock.TimestampFrequency;
        Assert.Single(Enter(IPAddress.Loopback));
        open[0].Dispose();
        Assert.Single(Enter(IPAddress.Loopback));
    }

    sealed class StoppedClock : TimeProvider
    {
        public long Now { get; set; } = 1;

        public override long GetTimestamp() => Now;
    }
}
