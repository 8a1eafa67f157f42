namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>A host with TLS redirects plain HTTP. No Secret exists here, as before the first certificate is issued.</summary>
public sealed class HttpsRedirectTests : IAsyncLifetime
{
    const string Challenge = "/.well-known/acme-challenge/a-B_1";

    IngressRig rig = null!;

    public async ValueTask InitializeAsync()
    {
        rig = await IngressRig.StartAsync();
        await rig.ServeAsync("web");
    }

    public ValueTask DisposeAsync() => rig.DisposeAsync();

    Task<string> SecureAsync(string tlsHosts, string ruleHost, string annotations = "") => rig.CreateAsync(IngressRig.Ingresses, $$"""
        {"metadata": {"name": "secure", "annotations": { {{annotations}} } }, "spec": {
         "tls": [{"hosts": [{{tlsHosts}}], "secretName": "none"}],
         "rules": [{"host": "{{ruleHost}}", "http": {"paths": [
          {"path": "/", "pathType": "Prefix", "backend": {"service": {"name": "web", "port": {"number": 80} } } }] } }] } }
        """);

    [Theory]
    [InlineData("\"shop.test\"", "shop.test")]
    [InlineData("\"*.test\"", "shop.test")]
    [InlineData("\"*.test\"", "*.test")]
    [InlineData("\"shop.test\"", "*.test")]
    [InlineData("\"shop.test\"", "")]
    [InlineData("", "shop.test")]
    public async Task Plain_http_is_redirected_except_for_an_acme_challenge(string tlsHosts, string ruleHost)
    {
        await SecureAsync(tlsHosts, ruleHost);

        Assert.Contains("Location: https://shop.test/a?b\n", await rig.SendAsync("/a?b"), StringComparison.Ordinal);
        Assert.Contains(
            $"Location: https://shop.test:{(await rig.UrlsAsync())[1].Port}/\n", await rig.SendAsync("/", host: "shop.test:8080"),
            StringComparison.Ordinal);
        Assert.Equal("200", await rig.StatusAsync(Challenge));
        Assert.Equal("308", await rig.StatusAsync("/.well-known/acme-challenge/..%2f..%2fa"));
    }

    [Fact]
    public async Task No_ingress_of_the_host_asks_for_a_password_in_plain_text()
    {
        await SecureAsync("", "shop.test");
        await rig.RouteAsync("/admin", "web", "auth-type=basic", "auth-secret=users");
        await rig.RouteAsync("/.well-known", "web", "auth-type=basic", "auth-secret=users");

        Assert.Equal(("308", "308"), (await rig.StatusAsync("/admin", "X-Forwarded-Proto: https\n"), await rig.StatusAsync(Challenge)));
    }

    [Fact]
    public async Task A_host_that_tls_leaves_out_is_not_asked_for_a_password_in_plain_text()
    {
        const string Password = """ "ingress.kubernetes.io/auth-type": "basic", "ingress.kubernetes.io/auth-secret": "users" """;
        await SecureAsync("\"other.test\"", "shop.test", Password);

        Assert.Equal("308", await rig.StatusAsync("/"));
    }

    [Theory]
    [InlineData("kubernetes.io/ingress.allow-http", "false", "308")]
    [InlineData("kubernetes.io/ingress.allow-http", "true", "200")]
    [InlineData("ingress.cilium.io/force-https", "enabled", "308")]
    [InlineData("ingress.cilium.io/force-https", "disabled", "200")]
    [InlineData("konghq.com/protocols", "https", "308")]
    [InlineData("konghq.com/protocols", "http,https", "200")]
    [InlineData("haproxy.org/ssl-redirect", "true", "308")]
    [InlineData("traefik.ingress.kubernetes.io/router.entrypoints", "websecure", "308")]
    [InlineData("traefik.ingress.kubernetes.io/router.entrypoints", "web, websecure", "200")]
    [InlineData("nginx.ingress.kubernetes.io/auth-cache-key", "a", "200")]
    [InlineData("nginx.ingress.kubernetes.io/cors-allow-origin", "*", "200")]
    [InlineData("cert-manager.io/revision-history-limit", "1", "200")]
    [InlineData("a.example/author", "Ann", "200")]
    [InlineData("keel.sh/policy", "minor", "200")]
    [InlineData("forecastle.stakater.com/network-restricted", "true", "200")]
    [InlineData("nginx.ingress.kubernetes.io/ssl-protocols", "TLSv1.2 TLSv1.3", "200")]
    [InlineData("nginx.ingress.kubernetes.io/limit-req-status-code", "429", "200")]
    [InlineData("nginx.ingress.kubernetes.io/client-max-body-size", "8m", "200")]
    public async Task Another_controllers_annotation_redirects_only_if_it_asks_for_https(string key, string value, string status)
    {
        await SecureAsync("\"other.test\"", "shop.test", $"\"{key}\": \"{value}\"");

        Assert.Equal(status, await rig.StatusAsync("/"));
    }

    [Fact]
    public async Task The_opt_out_wins_over_another_controllers_annotation()
    {
        await SecureAsync("\"shop.test\"", "shop.test", """
            "nginx.ingress.kubernetes.io/ssl-redirect": "false", "traefik.ingress.kubernetes.io/router.tls": "true"
            """);

        Assert.Equal("200", await rig.StatusAsync("/"));
    }

    [Fact]
    public async Task An_ingress_behind_a_proxy_opts_out_for_its_canary_too()
    {
        await SecureAsync("\"shop.test\"", "shop.test", """ "nginx.ingress.kubernetes.io/ssl-redirect": "false" """);
        await rig.RouteAsync("/", "web", "canary=true", "canary-weight=100");

        Assert.Equal("200", await rig.StatusAsync("/"));
    }

    [Theory]
    [InlineData("")]
    [InlineData("\"*.test\"")]
    public async Task A_certificate_for_many_hosts_redirects_another_ingress_only_for_a_password(string tlsHosts)
    {
        await SecureAsync(tlsHosts, "other.test");
        await rig.RouteAsync("/", "web");
        await rig.RouteAsync("/admin", "web", "auth-type=basic", "auth-secret=users");

        Assert.Equal(("200", "308"), (await rig.StatusAsync("/"), await rig.StatusAsync("/admin")));
    }
}
