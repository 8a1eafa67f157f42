using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Cli.Demo;
using Gossip.Ingress.Acme;
using Gossip.Kubernetes.Tests.Api;

namespace Gossip.EndToEnd;

/// <summary>Certificates from Pebble, the authority that Let's Encrypt makes for tests. It refuses some good nonces on purpose.</summary>
[SystemTest]
public sealed class AcmeTests : IDisposable
{
    readonly TemporaryFolder folder = new();
    readonly List<Process> started = [];
    readonly ConcurrentQueue<string> said = new();

    [Fact]
    public async Task Two_nodes_order_one_certificate_and_both_show_it_and_no_other_namespace_gets_one_for_a_host()
    {
        Assert.SkipUnless(Kubectl.IsThere && Kubectl.Has("pebble"), "needs kubectl and pebble");
        var ports = FreePorts.Take(7).Select(port => $"127.0.0.1:{port}").ToArray();
        var trusted = await StartAuthorityAsync(ports[4], ports[5], ports[6], asks: ports[1]);
        await using var cluster = await LocalCluster.StartAsync(
            2, i => ["--ingress", ports[i], "--ingress-tls", ports[2 + i], "--acme", $"https://{ports[4]}/dir"], trusted);
        using var kubectl = new Kubectl(cluster[0].Api.BaseAddress!);
        const string Asks = "--annotation=kubernetes.io/tls-acme=true";
        await kubectl.OkAsync("create ingress bank --rule=bank.example/*=web:80");
        await kubectl.OkAsync("create namespace thief");
        await kubectl.OkAsync($"create ingress bank -n thief --rule=bank.example/a=web:80,tls=stolen {Asks}");
        await kubectl.OkAsync($"create ingress shop --rule=shop.example/*=web:80,tls=shop {Asks}");

        foreach (var secured in ports[2..4])
            await LocalCluster.UntilAsync($"{secured} shows a certificate of the authority", async () =>
            {
                using var handler = new HttpClientHandler();
                handler.ServerCertificateCustomValidationCallback = (_, shown, _, _) =>
                    shown!.Issuer.Contains("Pebble", StringComparison.Ordinal)
                    && !CertificateOrders.IsDue(shown, "shop.example", DateTime.Now)
                    && CertificateOrders.IsDue(shown, "shop.example", shown.NotAfter.AddDays(-1));
                using var browser = new HttpClient(handler) { DefaultRequestHeaders = { Host = "shop.example" } };
                return (await browser.GetAsync($"https://{secured}/")).StatusCode == HttpStatusCode.ServiceUnavailable; // it has no pod
            });
        Assert.Single(said, line => line.Contains("Added order", StringComparison.Ordinal));

        var compose = Path.Combine(folder.Path, "compose.yaml");
        await File.WriteAllTextAsync(compose, "{name: blog, services: {web: {image: gossip.internal/web, x-ports: [blog.example:8000]}}}");
        var apply = await GossipProgram.RunAsync(GossipProgram.With("apply", "-f", compose, "--server", $"{cluster[1].Api.BaseAddress}"));
        Assert.True(apply.ExitCode == 0, apply.Error);
        await LocalCluster.UntilAsync("one apply has given the Compose site its certificate", async () =>
        {
            using var handler = new HttpClientHandler();
            handler.ServerCertificateCustomValidationCallback = (_, shown, _, _) => shown!.MatchesHostname("blog.example");
            using var browser = new HttpClient(handler) { DefaultRequestHeaders = { Host = "blog.example" } };
            using var response = await browser.GetAsync($"https://{ports[2]}/");
            return (await response.Content.ReadAsStringAsync()).Contains("blog/web:8000", StringComparison.Ordinal);
        });
    }

    /// <param name="asks">Where it finds every host.</param>
    /// <returns>The file of the certificate that its own API has.</returns>
    async Task<string> StartAuthorityAsync(string at, string dns, string management, string asks)
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        var names = new SubjectAlternativeNameBuilder();
        names.AddIpAddress(IPAddress.Loopback);
        using var own = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256) { CertificateExtensions = { names.Build() } }
            .CreateSelfSigned(DateTimeOffset.UtcNow.AddDays(-1), DateTimeOffset.UtcNow.AddDays(1));
        File.WriteAllText(Path.Combine(folder.Path, "crt"), own.ExportCertificatePem());
        File.WriteAllText(Path.Combine(folder.Path, "key"), key.ExportPkcs8PrivateKeyPem());
        File.WriteAllText(Path.Combine(folder.Path, "config"), $$$"""
            {"pebble": {"listenAddress": "{{{at}}}", "certificate": "crt", "privateKey": "key", "httpPort": {{{asks.Split(':')[1]}}} }}
            """);
        Start("pebble-challtestsrv", $"-dns01={dns} -management={management} -http01= -https01= -tlsalpn01= -defaultIPv6=");
        Start("pebble", $"-config=config -strict -dnsserver={dns}");
        await LocalCluster.UntilAsync("it listens", () => Task.FromResult(said.Any(line => line.Contains($"{at}/dir"))));
        return Path.Combine(folder.Path, "crt");
    }

    void Start(string program, string arguments)
    {
        started.Add(TestProcess.Start(new ProcessStartInfo(program, arguments)
        {
            WorkingDirectory = folder.Path, RedirectStandardOutput = true, Environment = { ["PEBBLE_VA_NOSLEEP"] = "1" },
        })!);
        started[^1].OutputDataReceived += (_, line) => said.Enqueue(line.Data ?? "");
        started[^1].BeginOutputReadLine();
    }

    public void Dispose()
    {
        foreach (var process in started)
            using (process) process.Kill();
        TestContext.Current.TestOutputHelper?.WriteLine(string.Join('\n', said));
        folder.Dispose();
    }
}
