using System.Diagnostics;
using System.Globalization;
using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Ingress;
using Gossip.Networking.Proxies;

namespace Gossip.Bench.Network;

/// <summary>The ingress beside nginx and Caddy, the proxy of nodes without root beside haproxy; all before one page of two bytes.</summary>
static class ProxiesPart
{
    const int Page = 8001, Nginx = 8002, Haproxy = 8003, Caddy = 8005;

    public static async Task RunAsync()
    {
        var folder = Directory.CreateTempSubdirectory("gossip-bench-");
        var (nginx, haproxy) = (Path.Combine(folder.FullName, "nginx.conf"), Path.Combine(folder.FullName, "haproxy.cfg"));
        var caddy = Path.Combine(folder.FullName, "Caddyfile");
        await File.WriteAllTextAsync(nginx, $$"""
            daemon off; worker_processes 1; pid {{folder}}/pid; error_log /dev/null;
            events { worker_connections 1024; }
            http {
              access_log off; keepalive_requests 1000000;
              client_body_temp_path {{folder}}/a; proxy_temp_path {{folder}}/b; fastcgi_temp_path {{folder}}/c;
              uwsgi_temp_path {{folder}}/d; scgi_temp_path {{folder}}/e;
              upstream page { server 127.0.0.1:{{Page}}; keepalive 64; keepalive_requests 1000000; }
              server { listen {{Page}}; location / { return 200 ok; } }
              server {
                listen 127.0.0.1:{{Nginx}};
                location / { proxy_pass http://page; proxy_http_version 1.1; proxy_set_header Connection ""; proxy_set_header Host $host; }
              }
            }
            """);
        await File.WriteAllTextAsync(haproxy, $"""
            defaults
              mode tcp
              timeout connect 3s
              timeout client 60s
              timeout server 60s
            listen page
              bind 127.0.0.1:{Haproxy}
              server page 127.0.0.1:{Page}

            """);
        await File.WriteAllTextAsync(caddy, $$"""
            {
              admin off
              auto_https off
              log {
                output discard
              }
            }
            http://127.0.0.1:{{Caddy}} {
              reverse_proxy 127.0.0.1:{{Page}}
            }

            """);
        using var first = NetworkBench.Start("nginx", "-c", nginx, "-p", folder.FullName);
        using var second = NetworkBench.Start("haproxy", "-q", "-f", haproxy);
        using var third = NetworkBench.Start(
            "sh", "-c", $"HOME={folder} exec caddy run --config {caddy} --adapter caddyfile 2>/dev/null");
        try
        {
            await CompareAsync();
        }
        finally
        {
            await NetworkBench.RunAsync("kill", first.Id.ToString(CultureInfo.InvariantCulture)); // its workers end with it
            second.Kill();
            third.Kill();
            await Task.WhenAll(first.WaitForExitAsync(), second.WaitForExitAsync(), third.WaitForExitAsync());
            folder.Delete(recursive: true);
        }
    }

    static async Task CompareAsync()
    {
        var page = new Ipv4(0xC000_0201); // of this machine; a service may not lead to loopback
        await NetworkBench.RunAsync("ip", "address", "replace", $"{page}/32", "dev", "lo");
        var view = new PretendView().Services(1, Page, _ => [page]).Put("Ingress", "page", ("spec.defaultBackend", """
            {"service":{"name":"s0","port":{"number":80}}}
            """)).View;
        await using var ingress = await IngressServer.StartAsync(new IPEndPoint(IPAddress.Loopback, 0), null, async (version, cancel) =>
        {
            if (version == view.Version) await Task.Delay(Timeout.Infinite, cancel);
            return view;
        });
        using var forwarder = new ConnectionForwarder();
        using var proxy = new ConnectionProxy(new IPEndPoint(IPAddress.Loopback, 8004), forwarder);
        proxy.Use(new Balancer("page", PortProtocol.Tcp, [], [new Backend(page, Page)], KeepsClients: false, ShowsCaller: true));
        foreach (var port in (int[])[Page, Nginx, Haproxy, Caddy, ingress.Urls[0].Port, 8004]) await UntilItAnswersAsync(port);
        await NetworkBench.CompareAsync(
            "ingress", "requests/s", ("ours", () => RateAsync(ingress.Urls[0].Port)), ("nginx", () => RateAsync(Nginx)));
        await NetworkBench.CompareAsync(
            "ingress", "requests/s", ("ours", () => RateAsync(ingress.Urls[0].Port)), ("Caddy", () => RateAsync(Caddy)));
        await NetworkBench.CompareAsync(
            "proxy without root", "requests/s", ("ours", () => RateAsync(8004)), ("haproxy", () => RateAsync(Haproxy)));
        await NetworkBench.CompareAsync(
            "  a connection for each", "requests/s", ("ours", () => RateAsync(8004, "-H", "Connection: close")),
            ("haproxy", () => RateAsync(Haproxy, "-H", "Connection: close")));
    }

    /// <summary>None of them says when it is ready.</summary>
    static async Task UntilItAnswersAsync(int port)
    {
        using var client = new HttpClient(new SocketsHttpHandler { UseProxy = false });
        var clock = Stopwatch.StartNew();
        while (true)
            try
            {
                using var answer = await client.GetAsync($"http://127.0.0.1:{port}/");
                if (answer.IsSuccessStatusCode) return;
                if (clock.Elapsed.TotalSeconds > 10)
                    throw new InvalidOperationException($"port {port}: {answer.StatusCode}: {await answer.Content.ReadAsStringAsync()}");
            }
            catch (HttpRequestException) when (clock.Elapsed.TotalSeconds <= 10)
            {
                await Task.Delay(50);
            }
    }

    static async Task<double> RateAsync(int port, params string[] more)
    {
        var said = await NetworkBench.RunAsync("wrk", ["-t", "1", "-c", "16", "-d", "1s", .. more, $"http://127.0.0.1:{port}/"]);
        if (said.Contains("Non-2xx", StringComparison.Ordinal)) throw new InvalidOperationException($"port {port}: {said}");
        return double.Parse(said.Split("Requests/sec:")[1].Split('\n')[0], CultureInfo.InvariantCulture);
    }
}
