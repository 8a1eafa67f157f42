using static Gossip.Kubernetes.Tests.Ingresses.IngressRig;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>The ingress-nginx annotations that change a request's way.</summary>
[SystemTest]
public sealed class AnnotationTests : IAsyncLifetime
{
    IngressRig rig = null!;

    public async ValueTask InitializeAsync() => rig = await IngressRig.StartAsync();

    public ValueTask DisposeAsync() => rig.DisposeAsync();

    [Theory]
    [InlineData("/app(/|$)(.*)", "rewrite-target=/$2", "/App/a%2Fb?c=%2B", "GET /a%2Fb?c=%2B HTTP")]
    [InlineData("/app(/|$)(.*)", "rewrite-target=/$2", "/app", "GET / HTTP")]
    [InlineData("/app(/|$)(.*)", "rewrite-target=/$2", "/%61pp/a%3Fb%0D%0A", "GET /a%3Fb%0D%0A HTTP")]
    [InlineData("/app(/|$)(.*)", "rewrite-target=/$2", "/apple", "HTTP/1.1 404")]
    [InlineData("/app", "rewrite-target=/", "/app/a", "GET / HTTP")]
    [InlineData("/", "rewrite-target=/", "/a/b", "GET /a/b HTTP")]
    [InlineData("/u/([0-9]+)", "rewrite-target=/user?id=$1", "/u/7?b=c", "GET /user?id=7&b=c HTTP")]
    [InlineData("/static(.*)", "rewrite-target=/assets/$1", "/static../key", "HTTP/1.1 400")]
    [InlineData("/old/(.*)", "rewrite-target=https://new.test/$1", "/old/a", "Location: https://new.test/a\n")]
    [InlineData("/(?!api)[a-z]+$", "use-regex=true", "/shop", "GET /shop HTTP")]
    [InlineData("/(?!api)[a-z]+$", "use-regex=true", "/api", "HTTP/1.1 404")]
    [InlineData("/", "app-root=/home", "/", "Location: /home\n")]
    [InlineData("/", "permanent-redirect=https://new.test$request_uri", "/a%2F?b", "Location: https://new.test/a%2F?b\n")]
    [InlineData("/", "permanent-redirect=https://new.test permanent-redirect-code=308", "/", "HTTP/1.1 308")]
    [InlineData("/", "temporal-redirect=https://new.test", "/", "HTTP/1.1 302")]
    [InlineData("/", "force-ssl-redirect=true", "/a%2Fb?c", "Location: https://shop.test/a%2Fb?c\n")]
    [InlineData("/", "upstream-vhost=inner.test", "/", "Host: inner.test\n")]
    [InlineData("/", "x-forwarded-prefix=/shop", "/", "X-Forwarded-Prefix: /shop\n")]
    public async Task A_request_is_rewritten_or_redirected(string path, string annotations, string target, string expected)
    {
        await rig.ServeAsync("web");
        Assert.DoesNotContain("no effect", await rig.RouteAsync(path, "web", annotations.Split(' ')), StringComparison.Ordinal);
        Assert.Contains(expected, await rig.SendAsync(target), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_has_aliases_and_its_www_name_redirects()
    {
        await rig.ServeAsync("web");
        await rig.RouteAsync("/", "web", "server-alias=store.test", "from-to-www-redirect=true");
        Assert.Contains("\nweb-1\n", await rig.SendAsync("/", host: "store.test"), StringComparison.Ordinal);
        Assert.Contains("Location: http://shop.test/a\n", await rig.SendAsync("/a", host: "www.shop.test"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_snippet_may_set_headers_and_nothing_else()
    {
        await rig.ServeAsync("web");
        await rig.RouteAsync("/", "web", """
            configuration-snippet=# headers
            proxy_set_header X-Site "at $host"; proxy_set_header Accept-Encoding ""; proxy_set_header Upgrade $http_upgrade;
            more_set_headers "X-Frame-Options: DENY"; add_header Content-Security-Policy 'a; b' always;
            """);
        string[] others = ["add_header A b; deny all;", "add_header A b", "if ($a) { add_header A b; }", "add_header A $secret;"];
        foreach (var (i, snippet) in others.Index()) await rig.RouteAsync($"/{i}", "web", $"configuration-snippet={snippet}");

        var response = await rig.SendAsync("/", "Accept-Encoding: gzip\nX-Site: forged\n");

        Assert.All(
            ["\nX-Site: at shop.test\n", "\nX-Frame-Options: DENY\n", "\nContent-Security-Policy: a; b\n"],
            header => Assert.Contains(header, response, StringComparison.Ordinal));
        Assert.DoesNotMatch("gzip|forged", response);
        foreach (var i in Enumerable.Range(0, others.Length)) Assert.Equal("503", await rig.StatusAsync($"/{i}"));
    }

    [Fact]
    public async Task Every_annotation_without_effect_is_named()
    {
        var warnings = await rig.RouteAsync(
            "/a/*", "web", "proxy-read-timeout=soon", "custom-http-errors=404", "proxy-buffering=on", "nginx.org/hsts=true",
            "proxy-request-buffering=off", "proxy-buffer-size=16k");
        Assert.All(
            ["proxy-read-timeout must be", "/custom-http-errors", "/proxy-buffering", "nginx.org/hsts", "matched literally"],
            part => Assert.Contains(part, warnings, StringComparison.Ordinal));
        Assert.DoesNotMatch("request-buffering|buffer-size", warnings);
    }

    [Fact]
    public async Task The_body_size_and_the_read_timeout_are_limits()
    {
        await rig.ServeAsync("web", (_, stream) => ReadAsync(stream, "never"));
        await rig.RouteAsync("/", "web", "proxy-body-size=1k");
        await rig.RouteAsync("/slow", "web", "proxy-read-timeout=1");

        await using var announced = await rig.OpenAsync("POST / HTTP/1.1\nHost: shop.test\nContent-Length: 1025\n\n");
        Assert.StartsWith("HTTP/1.1 413", await ReadAsync(announced));
        await using var chunked = await rig.OpenAsync(
            $"POST / HTTP/1.1\nHost: shop.test\nTransfer-Encoding: chunked\n\n500\n{new string('x', 0x500)}\n0\n\n");
        Assert.StartsWith("HTTP/1.1 413", await ReadAsync(chunked));
        Assert.Equal("504", await rig.StatusAsync("/slow"));
    }

    [Fact]
    public async Task Only_the_listed_origins_get_CORS_headers()
    {
        await rig.ServeAsync("web");
        await rig.RouteAsync("/", "web", "enable-cors=true", "cors-allow-origin=https://a.test, https://*.b.test");
        const string Allowed = "Access-Control-Allow-Origin: ";

        var preflight = await rig.SendAsync("/", "Origin: https://a.test\n", "OPTIONS");
        Assert.StartsWith("HTTP/1.1 204", preflight, StringComparison.Ordinal);
        Assert.Contains($"{Allowed}https://a.test\n", preflight, StringComparison.Ordinal);
        Assert.Contains($"{Allowed}https://x.b.test\n", await rig.SendAsync("/", "Origin: https://x.b.test\n"), StringComparison.Ordinal);
        foreach (var origin in (string[])["https://a.test.c.test", "https://x.y.b.test", "http://a.test", "https://xb.test"])
            Assert.DoesNotContain(Allowed, await rig.SendAsync("/", $"Origin: {origin}\n"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cookie_or_a_hash_keeps_a_client_at_its_pod()
    {
        await rig.ServeAsync("web", replicas: 3);
        await rig.RouteAsync("/", "web", "affinity=cookie", "session-cookie-name=route", "session-cookie-max-age=60");
        await rig.RouteAsync("/hashed", "web", "upstream-hash-by=$http_x_user");

        var first = await rig.SendAsync("/");
        var cookie = first.Split("Set-Cookie: ")[1].Split('\n')[0];
        Assert.Matches("^route=[0-9a-f]{16}; Path=/; Max-Age=60; HttpOnly$", cookie);
        Assert.Equal([PodOf(first)], await PodsAsync("/", $"Cookie: {cookie.Split(';')[0]}\n"));
        Assert.Single(await PodsAsync("/hashed", "X-User: ann\n"));
    }

    [Fact]
    public async Task A_canary_gets_requests_by_header_then_cookie_then_weight()
    {
        await rig.ServeAsync("web");
        await rig.ServeAsync("next");
        await rig.RouteAsync("/", "next", "canary=true", "canary-by-header=X-Next", "canary-by-cookie=next", "canary-weight=50");
        await rig.RouteAsync("/", "web");
        await rig.RouteAsync("/alone", "next", "canary=true", "canary-weight=100");

        Assert.Equal(["next-1"], await PodsAsync("/", "X-Next: always\nCookie: next=never\n"));
        Assert.Equal(["web-1"], await PodsAsync("/alone", "X-Next: maybe\nCookie: next=never\n"));
        Assert.Equal(["next-1", "web-1"], await PodsAsync("/", "", times: 40));
    }

    [Fact]
    public async Task The_default_backend_stands_in_for_a_service_without_pods()
    {
        await rig.DeployAsync("web", 1, replicas: 0);
        await rig.ServeAsync("sorry");
        await rig.RouteAsync("/", "web", "default-backend=sorry");
        Assert.Equal("sorry-1", PodOf(await rig.SendAsync("/")));
    }

    static string PodOf(string response) => response.Split("\n\n")[1].Split('\n')[0];

    async Task<SortedSet<string>> PodsAsync(string target, string headers, int times = 8)
    {
        SortedSet<string> pods = new(StringComparer.Ordinal);
        for (var i = 0; i < times; i++) pods.Add(PodOf(await rig.SendAsync(target, headers)));
        return pods;
    }
}
