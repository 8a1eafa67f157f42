using System.Net;
using System.Net.Security;
using System.Net.Sockets;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Ingress;
using Gossip.Ingress.Routing;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>The pods are sockets of this test, at the addresses that the fake cluster gives to pods.</summary>
public sealed class IngressTests : IAsyncLifetime
{
    readonly List<TcpListener> pods = [];
    ServedCluster served = null!;

    public async ValueTask InitializeAsync() => served = await ServedCluster.StartAsync();

    public async ValueTask DisposeAsync()
    {
        foreach (var pod in pods) pod.Dispose();
        await served.DisposeAsync();
    }

    async Task CreateAsync(string path, string json)
    {
        var (code, body) = await served.PostAsync(path, json);
        Assert.True(code == HttpStatusCode.Created, body.ToJsonString());
    }

    async Task DeployAsync(string name, int copies, int port)
    {
        await CreateAsync("/apis/apps/v1/namespaces/default/deployments", $$$"""
            {"metadata":{"name":"{{{name}}}"},"spec":{"replicas":{{{copies}}},"selector":{"matchLabels":{"app":"{{{name}}}"}},
             "template":{"metadata":{"labels":{"app":"{{{name}}}"}},"spec":{"runtimeClassName":"process","containers":[
              {"name":"main","image":"i","command":["x"],"ports":[{"name":"web","containerPort":{{{port}}}}]}]}} } }
            """);
        await CreateAsync("/api/v1/namespaces/default/services", $$$"""
            {"metadata":{"name":"{{{name}}}"},
             "spec":{"selector":{"app":"{{{name}}}"},"ports":[{"name":"http","port":80,"targetPort":"web"}]}}
            """);
    }

    Task RouteAsync(string name, string spec) => CreateAsync(
        "/apis/networking.k8s.io/v1/namespaces/default/ingresses", $$"""{"metadata":{"name":"{{name}}"},"spec":{{spec}} }""");

    static string To(string service, string path, string type = "Prefix") =>
        $$$"""{"path":"{{{path}}}","pathType":"{{{type}}}","backend":{"service":{"name":"{{{service}}}","port":{"number":80} } }}""";

    /// <summary>Answers each request with its own head.</summary>
    int Listen(string address, int port = 0)
    {
        TestSystem.RequireLinux(TestSystem.LoopbackRange);
        var listener = new TcpListener(IPAddress.Parse(address), port);
        listener.Start();
        pods.Add(listener);
        _ = Task.Run(async () =>
        {
            while (true)
            {
                using var caller = await listener.AcceptTcpClientAsync();
                using var reader = new StreamReader(caller.GetStream());
                var head = new StringBuilder($"{address}\n");
                while (await reader.ReadLineAsync() is { Length: > 0 } line) head.Append(line).Append('\n');
                await caller.GetStream().WriteAsync(Encoding.ASCII.GetBytes(
                    $"HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: {head.Length}\r\n\r\n{head}"));
            }
        });
        return ((IPEndPoint)listener.LocalEndpoint).Port;
    }

    Task<IngressServer> StartAsync(bool tls = false) => IngressServer.StartAsync(
        tls ? null : new IPEndPoint(IPAddress.Loopback, 0), tls ? new IPEndPoint(IPAddress.Loopback, 0) : null,
        async (version, cancel) =>
        {
            if (version != 0) await Task.Delay(Timeout.Infinite, cancel);
            return served.Cluster.View();
        });

    [Fact]
    public async Task Hosts_and_paths_lead_where_Kubernetes_says()
    {
        await DeployAsync("web", 1, 8080);
        await DeployAsync("api", 1, 8080);
        await DeployAsync("any", 1, 8080);
        await RouteAsync("shop", $$$"""
            {"rules":[{"host":"shop.test","http":{"paths":[
                        {{{To("web", "/")}}},{{{To("api", "/api/")}}},{{{To("any", "/api/exact", "Exact")}}}]}},
                      {"host":"*.shop.test","http":{"paths":[{{{To("api", "/")}}}]}}]}
            """);
        await RouteAsync("foreign", $$$"""{"ingressClassName":"nginx","rules":[{"http":{"paths":[{{{To("web", "/")}}}]}}]}""");
        var sites = SiteTable.Of(served.Cluster.View());
        string Led(string host, string path) => sites.Find(host, path)?.Service.ToString() ?? "nowhere";

        Assert.Equal("default/web:80", Led("shop.test", "/"));
        Assert.Equal("default/web:80", Led("SHOP.test", "/apis"));
        Assert.Equal("default/api:80", Led("shop.test", "/api"));
        Assert.Equal("default/api:80", Led("shop.test", "/api/exact/not"));
        Assert.Equal("default/any:80", Led("shop.test", "/api/exact"));
        Assert.Equal("default/api:80", Led("eu.shop.test", "/"));
        Assert.Equal("nowhere", Led("de.eu.shop.test", "/"));
        Assert.Equal("nowhere", Led("other.test", "/"));
    }

    [Fact]
    public async Task Where_a_service_selects_no_pods_a_request_goes_to_what_is_written_for_it()
    {
        await CreateAsync("/api/v1/namespaces/default/services", """{"metadata":{"name":"old"},"spec":{"ports":[{"port":80}]}}""");
        await CreateAsync(
            "/api/v1/namespaces/default/endpoints",
            """{"metadata":{"name":"old"},"subsets":[{"addresses":[{"ip":"192.0.2.9"}],"ports":[{"port":8080}]}]}""");
        await RouteAsync("shop", $$$"""{"rules":[{"http":{"paths":[{{{To("old", "/")}}}]}}]}""");
        var view = served.Cluster.View();
        var backends = new Backends(view, new TargetGuard(view, null, new()));
        var backend = await backends.OfAsync(SiteTable.Of(view).Find("any", "/")!.Service, default);
        Assert.Equal(IPEndPoint.Parse("192.0.2.9:8080"), Assert.Single(backend.Servers).At);
    }

    [Fact]
    public async Task A_request_reaches_a_pod_with_its_host_and_caller_and_a_dead_pod_costs_nothing()
    {
        var port = Listen("127.1.0.1");
        Listen("127.1.0.2", port);
        await DeployAsync("web", 3, port); // nobody listens for the third
        await DeployAsync("empty", 0, port);
        await RouteAsync("shop", $$$"""{"rules":[{"http":{"paths":[{{{To("web", "/")}}},{{{To("empty", "/empty")}}}]}}]}""");
        await using var ingress = await StartAsync();
        using var client = new HttpClient { BaseAddress = ingress.Urls[0] };
        var answered = new SortedSet<string>(StringComparer.Ordinal);
        for (var i = 0; i < 32; i++)
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, "/cart?id=7") { Content = new StringContent("") };
            request.Headers.Host = "shop.test";
            request.Headers.Add("X-Forwarded-For", "192.0.2.66");
            using var response = await client.SendAsync(request);
            var seen = await response.Content.ReadAsStringAsync();
            answered.Add(seen.Split('\n')[0]);
            Assert.Contains("POST /cart?id=7 HTTP/1.1\n", seen, StringComparison.Ordinal);
            Assert.Contains("Host: shop.test\n", seen, StringComparison.Ordinal);
            Assert.Contains("X-Forwarded-For: 127.0.0.1\n", seen, StringComparison.Ordinal);
        }
        Assert.Equal(["127.1.0.1", "127.1.0.2"], answered);
        using var nobody = await client.GetAsync("/empty");
        Assert.Equal(HttpStatusCode.ServiceUnavailable, nobody.StatusCode);
        Assert.Contains("default/empty:80", await nobody.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("X-Real-IP"), InlineData("x_real_ip"), InlineData("Forwarded"), InlineData("X-Forwarded-Port"), InlineData("Proxy")]
    [InlineData("X_Forwarded_For"), InlineData("X-Forwarded-Prefix"), InlineData("X-Original-Forwarded-For")]
    public async Task A_caller_cannot_claim_another_address(string header)
    {
        await DeployAsync("web", 1, Listen("127.1.0.1"));
        await RouteAsync("shop", $$$"""{"rules":[{"http":{"paths":[{{{To("web", "/")}}}]}}]}""");
        await using var ingress = await StartAsync();
        using var client = new HttpClient { BaseAddress = ingress.Urls[0], DefaultRequestHeaders = { { header, "192.0.2.66" } } };

        var seen = await client.GetStringAsync("/");

        Assert.DoesNotContain("192.0.2.66", seen, StringComparison.Ordinal);
        Assert.Contains("X-Real-IP: 127.0.0.1\n", seen, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("whitelist-source-range", "10.0.0.0/8", 403)]
    [InlineData("allowlist-source-range", "10.0.0.0/8, 127.0.0.1", 200)]
    [InlineData("allowlist-source-range", "127.0.0.9/8,::1", 200)]
    [InlineData("allowlist-source-range", "::/0", 403)]
    [InlineData("allowlist-source-range", ",", 403)]
    [InlineData("denylist-source-range", "127.0.0.0/24", 403)]
    [InlineData("denylist-source-range", "192.0.2.0/24", 200)]
    [InlineData("denylist-source-range", "192.0.2.1 127.0.0.1", 503)]
    [InlineData("allowlist-source-range", "127.1", 503)]
    [InlineData("force-ssl-redirect", "true", 308)]
    [InlineData("ssl-redirect", "true", 200)] // the host has no certificate
    [InlineData("auth-type", "basic", 503)]
    [InlineData("auth-url", "auth.test", 503)]
    [InlineData("auth-tls-verify-client", "on", 503)]
    [InlineData("auth-tls-verify-client", "off", 200)]
    [InlineData("configuration-snippet", "deny all;", 503)]
    [InlineData("limit-rps", "many", 503)]
    [InlineData("enable-opentracing", "true", 200)]
    public async Task A_restriction_is_enforced_or_closes_its_paths_however_they_are_spelled(string name, string value, int status)
    {
        await DeployAsync("web", 1, Listen("127.1.0.1"));
        await RouteAsync("shop", $$$"""{"rules":[{"http":{"paths":[{{{To("web", "/")}}}]}}]}""");
        var warnings = await RestrictAsync("/admin", (name, value));
        await using var ingress = await StartAsync();

        Assert.Equal(status == 503, warnings.Contains("all requests to this Ingress are rejected", StringComparison.Ordinal));
        Assert.Equal(name == "enable-opentracing", warnings.Contains("have no effect", StringComparison.Ordinal));
        Assert.Equal(200, await StatusAsync(ingress, "/shop"));
        foreach (var path in (string[])["/admin", "//admin/x", "/%61dmin", "/admin%2Fx", "/x/../admin", "/x%2f..%2fadmin"])
            Assert.Equal((path, status), (path, await StatusAsync(ingress, path)));
    }

    [Theory]
    [InlineData("/admin(/|$)(.*)", 403), InlineData("/admins?", 403), InlineData("/(admin|root)", 403), InlineData("/root|/admin", 403)]
    [InlineData("/admin(", 503)]
    public async Task A_restricted_regular_expression_guards_all_that_it_might_match(string pattern, int status)
    {
        await DeployAsync("web", 1, Listen("127.1.0.1"));
        await RouteAsync("a-shop", $$$"""{"rules":[{"http":{"paths":[{{{To("web", "/")}}}]}}]}""");
        await RestrictAsync(pattern, ("use-regex", "true"), ("allowlist-source-range", "10.0.0.0/8"));
        await using var ingress = await StartAsync();

        Assert.Equal((status, 200), (await StatusAsync(ingress, "/Admin/x"), await StatusAsync(ingress, "/shop")));
    }

    /// <returns>The API's warnings.</returns>
    async Task<string> RestrictAsync(string path, params (string Name, string Value)[] annotations)
    {
        var written = annotations.Select(one => $"\"nginx.ingress.kubernetes.io/{one.Name}\":\"{one.Value}\"");
        using var body = new StringContent($$$"""
            {"metadata":{"name":"admin","annotations":{ {{{string.Join(',', written)}}} }},
             "spec":{"rules":[{"http":{"paths":[{{{To("web", path, "ImplementationSpecific")}}}]}}]}}
            """, Encoding.UTF8, "application/json");
        using var response = await served.Http.PostAsync("/apis/networking.k8s.io/v1/namespaces/default/ingresses", body);
        return string.Join('\n', response.EnsureSuccessStatusCode().Headers.GetValues("Warning"));
    }

    static async Task<int> StatusAsync(IngressServer ingress, string path)
    {
        using var client = new HttpClient(new SocketsHttpHandler { AllowAutoRedirect = false });
        var verbatim = new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true };
        using var response = await client.GetAsync(new Uri(ingress.Urls[0].GetLeftPart(UriPartial.Authority) + path, verbatim));
        return (int)response.StatusCode;
    }

    [Fact]
    public async Task A_host_shows_the_certificate_of_its_Secret_and_others_are_refused()
    {
        await DeployAsync("web", 1, Listen("127.1.0.1"));
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var certificate = new CertificateRequest("CN=shop.test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
        static string Base64(string pem) => Convert.ToBase64String(Encoding.ASCII.GetBytes(pem));
        await CreateAsync("/api/v1/namespaces/default/secrets", new JsonObject
        {
            ["metadata"] = new JsonObject { ["name"] = "shop" },
            ["type"] = "kubernetes.io/tls",
            ["data"] = new JsonObject
            {
                ["tls.crt"] = Base64(certificate.ExportCertificatePem()), ["tls.key"] = Base64(key.ExportPkcs8PrivateKeyPem()),
            },
        }.ToJsonString());
        await RouteAsync("shop", $$$"""
            {"tls":[{"hosts":["shop.test"],"secretName":"shop"}],"rules":[{"host":"shop.test","http":{"paths":[{{{To("web", "/")}}}]}}]}
            """);
        await using var ingress = await StartAsync(tls: true);

        Assert.Equal("CN=shop.test", await ShownAsync("shop.test"));
        await Assert.ThrowsAnyAsync<Exception>(() => ShownAsync("other.test"));

        async Task<string> ShownAsync(string host)
        {
            using var connection = new TcpClient();
            await connection.ConnectAsync(IPAddress.Loopback, ingress.Urls[0].Port);
            await using var tls = new SslStream(connection.GetStream(), false, (_, shown, _, _) => shown is not null);
            await tls.AuthenticateAsClientAsync(host);
            return tls.RemoteCertificate!.Subject;
        }
    }
}
