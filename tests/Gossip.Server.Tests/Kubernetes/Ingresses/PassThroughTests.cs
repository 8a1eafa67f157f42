using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Server.Kestrel.Core;
using static Gossip.Kubernetes.Tests.Ingresses.IngressRig;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>The Ingress passes requests and responses on unchanged.</summary>
public sealed class PassThroughTests : IAsyncLifetime
{
    IngressRig rig = null!;

    public async ValueTask InitializeAsync() => rig = await IngressRig.StartAsync();

    public ValueTask DisposeAsync() => rig.DisposeAsync();

    [Fact]
    public async Task Paths_queries_and_headers_arrive_byte_for_byte()
    {
        await rig.ServeAsync("web");
        await rig.RouteAsync("/", "web");
        string[] targets =
        [
            "/a%2Fb", "/a%2fb%252F", "//a///b", "/a/./b/../c", "/%7Euser/%c3%bc", "/%ff", "/a;b=c,d", "/a|b[c]{d}^\"", "/a\\b", "/100%",
            "/?", "/?a=%2B+&b=%zz&&c=[1]|{2}", $"/?long={new string('x', 20_000)}",
        ];
        foreach (var target in targets)
            Assert.Contains($"\nGET {target} HTTP/1.1\n", await rig.SendAsync(target), StringComparison.Ordinal);
        Assert.Contains("\nGET /a%2Fb?c HTTP/1.1\n", await rig.SendAsync("http://shop.test/a%2Fb?c"), StringComparison.Ordinal);
        Assert.DoesNotContain("h2c", await rig.SendAsync("/", "Connection: Upgrade\nUpgrade: h2c\n"), StringComparison.Ordinal);
        string[] headers =
        [
            "Cookie: name=gr\u00c3\u00bcn", "X-Latin: \u00fc", "Upgrade-Insecure-Requests: 1", "traceparent: mine", "X_Under: score",
            $"Authorization: Negotiate {new string('k', 40_000)}", "Accept: a/b;q=0.50,c/d",
        ];
        var seen = await rig.SendAsync("/", string.Concat(headers.Select(header => $"{header}\n")));
        Assert.All(headers, header => Assert.Contains($"\n{header}\n", seen, StringComparison.Ordinal));
    }

    [Fact]
    public async Task Response_headers_arrive_byte_for_byte()
    {
        string[] headers =
        [
            "Content-Disposition: attachment; filename=\"gr\u00c3\u00bcn.pdf\"", "Location: /gr\u00c3\u00bcn?a=%2F", "Set-Cookie: a=1",
            "Set-Cookie: b=2", "Strict-Transport-Security: max-age=1", "Alt-Svc: clear", $"X-Large: {new string('x', 100_000)}",
        ];
        await rig.ServeAsync("web", (_, stream) => RespondAsync(stream, "302 Elsewhere", string.Concat(headers.Select(one => $"{one}\n"))));
        await rig.RouteAsync("/", "web");

        var response = await rig.SendAsync("/");

        Assert.StartsWith("HTTP/1.1 302 Elsewhere\n", response, StringComparison.Ordinal);
        Assert.All(headers, header => Assert.Contains($"\n{header}\n", response, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("Connection: Upgrade\nUpgrade: websocket\n", "101 Switching Protocols\nConnection: Upgrade\nUpgrade: websocket")]
    [InlineData("Connection: Upgrade\nUpgrade: own-protocol\n", "101 Switching Protocols\nConnection: Upgrade\nUpgrade: own-protocol")]
    [InlineData("", "200 OK\nContent-Type: text/event-stream\nConnection: close")]
    public async Task A_stream_is_not_buffered(string asked, string granted)
    {
        var heard = new TaskCompletionSource();
        await rig.ServeAsync("web", async (head, stream) =>
        {
            Assert.All(asked.Split('\n'), header => Assert.Contains(header, head, StringComparison.OrdinalIgnoreCase));
            await WriteAsync(stream, $"HTTP/1.1 {granted}\n\nfirst");
            await heard.Task;
            await WriteAsync(stream, asked.Length > 0 ? await ReadAsync(stream, "second") : "second");
        });
        await rig.RouteAsync("/", "web");
        await using var client = await rig.OpenAsync($"GET / HTTP/1.1\nHost: shop.test\n{asked}\n");

        Assert.StartsWith($"HTTP/1.1 {granted[..3]}", await ReadAsync(client, "first"), StringComparison.Ordinal);
        heard.SetResult();
        if (asked.Length > 0) await WriteAsync(client, "second");
        Assert.EndsWith("second", await ReadAsync(client, "second"), StringComparison.Ordinal);
    }

    [Theory, InlineData("GRPC"), InlineData("GRPCS")]
    public async Task A_pod_that_speaks_HTTP_2_gets_a_large_body_and_its_trailers_arrive(string protocol)
    {
        TestSystem.RequireLinux(TestSystem.LoopbackRange);
        using var certificate = CreateCertificate();
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Parse("127.1.0.1"), 0, listen =>
        {
            listen.Protocols = HttpProtocols.Http2;
            if (protocol == "GRPCS") listen.UseHttps(certificate);
        }));
        await using var pod = builder.Build();
        pod.Run(async context =>
        {
            await context.Request.Body.CopyToAsync(context.Response.Body);
            context.Response.AppendTrailer("grpc-status", "0");
        });
        await pod.StartAsync();
        await rig.DeployAsync("web", new Uri(pod.Urls.Single()).Port);
        using var client = await RouteHttp2Async(certificate, protocol);
        using var body =
            new ByteArrayContent(RandomNumberGenerator.GetBytes(40_000)) { Headers = { ContentType = new("application/grpc") } };

        using var response = await client.PostAsync((await rig.UrlsAsync())[1], body);

        Assert.Equal(await body.ReadAsByteArrayAsync(), await response.Content.ReadAsByteArrayAsync());
        Assert.Equal(["0"], response.TrailingHeaders.GetValues("grpc-status"));
    }

    /// <summary>Envoy keeps the client's key when it turns an upgrade into HTTP/2.</summary>
    [Fact]
    public async Task A_WebSocket_over_HTTP_2_reaches_the_pod_with_one_key()
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        TestSystem.RequireLinux(TestSystem.LoopbackRange);
        builder.WebHost.UseKestrel(kestrel => kestrel.Listen(IPAddress.Parse("127.1.0.1"), 0));
        await using var pod = builder.Build();
        pod.UseWebSockets().Run(async context => await context.WebSockets.AcceptWebSocketAsync());
        await pod.StartAsync();
        await rig.DeployAsync("web", new Uri(pod.Urls.Single()).Port);
        using var certificate = CreateCertificate();
        using var client = await RouteHttp2Async(certificate, "HTTP");
        using var request = new HttpRequestMessage(HttpMethod.Connect, (await rig.UrlsAsync())[1]) { Version = HttpVersion.Version20 };
        request.Headers.Protocol = "websocket";
        request.Headers.Add("Sec-WebSocket-Version", "13");
        request.Headers.Add("Sec-WebSocket-Key", Convert.ToBase64String(new byte[16]));

        using var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead);

        Assert.Equal(HttpStatusCode.OK, response.StatusCode);
    }

    static X509Certificate2 CreateCertificate()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        return new CertificateRequest("CN=shop.test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddHours(-1), DateTimeOffset.UtcNow.AddHours(1));
    }

    async Task<HttpClient> RouteHttp2Async(X509Certificate2 certificate, string protocol)
    {
        using var key = certificate.GetECDsaPrivateKey()!;
        await rig.CreateAsync("/api/v1/namespaces/default/secrets", $$$"""
            {"metadata":{"name":"tls"},"data":{"tls.crt":"{{{Base64(certificate.ExportCertificatePem())}}}",
             "tls.key":"{{{Base64(key.ExportPkcs8PrivateKeyPem())}}}"}}
            """);
        await rig.CreateAsync(IngressRig.Ingresses, $$$"""
            {"metadata":{"name":"grpc","annotations":{"nginx.ingress.kubernetes.io/backend-protocol":"{{{protocol}}}"}},
             "spec":{"tls":[{"secretName":"tls"}],"defaultBackend":{"service":{"name":"web","port":{"number":80} } } } }
            """);
        return new HttpClient(new SocketsHttpHandler
        {
            SslOptions = { RemoteCertificateValidationCallback = (_, shown, _, _) => shown?.Subject == "CN=shop.test" },
        })
        { DefaultRequestVersion = HttpVersion.Version20, DefaultVersionPolicy = HttpVersionPolicy.RequestVersionExact };

        static string Base64(string pem) => Convert.ToBase64String(Encoding.ASCII.GetBytes(pem));
    }

    [Fact]
    public async Task An_ExternalName_is_followed_inside_the_cluster_and_never_to_the_nodes_own_ports()
    {
        await rig.ServeAsync("web");
        foreach (var (name, target) in
            new[] { ("alias", "web.default.svc.cluster.local."), ("local", "127.0.0.1"), ("loop", "loop.default.svc") })
        {
            await rig.CreateAsync("/api/v1/namespaces/default/services", $$$"""
                {"metadata":{"name":"{{{name}}}"},"spec":{"type":"ExternalName","externalName":"{{{target}}}"}}
                """);
            await rig.RouteAsync($"/{name}", name);
        }
        Assert.Contains("\nweb-1\n", await rig.SendAsync("/alias"), StringComparison.Ordinal);
        Assert.Contains("has only loopback or link-local addresses", await rig.SendAsync("/local"), StringComparison.Ordinal);
        Assert.Contains("loop of ExternalNames", await rig.SendAsync("/loop"), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_host_has_the_default_backend_of_its_own_Ingress_and_a_resource_backend_is_an_error()
    {
        await rig.ServeAsync("own");
        await rig.ServeAsync("other");
        var warnings = await rig.CreateAsync(IngressRig.Ingresses, """
            {"metadata":{"name":"a"},"spec":{"defaultBackend":{"service":{"name":"own","port":{"number":80}}},
             "rules":[{"host":"shop.test","http":{"paths":[
              {"path":"/icons","pathType":"Prefix","backend":{"resource":{"kind":"Bucket","name":"icons"}}},
              {"path":"/typo","pathType":"Prefix","backend":{"service":{"name":"own","port":{"name":"htp"}}}}]}}]}}
            """);
        await rig.CreateAsync(IngressRig.Ingresses, """
            {"metadata":{"name":"b"},"spec":{"defaultBackend":{"service":{"name":"other","port":{"number":80}}}}}
            """);

        Assert.Contains("backend.resource", warnings, StringComparison.Ordinal);
        Assert.Contains("the service own has no TCP port htp", warnings, StringComparison.Ordinal);
        Assert.Contains("\nown-1\n", await rig.SendAsync("/", host: "SHOP.test.:80"), StringComparison.Ordinal);
        Assert.Contains("\nother-1\n", await rig.SendAsync("/", host: "else.test"), StringComparison.Ordinal);
        Assert.Equal(("503", "503"), (await rig.StatusAsync("/icons/a"), await rig.StatusAsync("/typo")));
    }

    [Fact]
    public async Task A_new_Ingress_gets_the_default_class_and_is_left_to_its_controller()
    {
        await rig.ServeAsync("web");
        Assert.Contains("there is no IngressClass nginx", await rig.RouteAsync("/a", "web", "kubernetes.io/ingress.class=nginx"));
        await rig.CreateAsync("/apis/networking.k8s.io/v1/ingressclasses", """
            {"metadata":{"name":"theirs","annotations":{"ingressclass.kubernetes.io/is-default-class":"true"}},
             "spec":{"controller":"example.test/theirs"}}
            """);

        Assert.Equal("", await rig.RouteAsync("/b", "web", "server-snippet=deny all;"));

        var (_, shown) = await rig.Served.GetAsync($"{IngressRig.Ingresses}/route-2");
        Assert.Equal(("theirs", """{"loadBalancer":{}}"""), ((string)shown["spec"]!["ingressClassName"]!, shown["status"]!.ToJsonString()));
        Assert.Equal(("404", "404"), (await rig.StatusAsync("/a"), await rig.StatusAsync("/b")));
    }
}
