using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.Json.Nodes;
using Gossip.Ingress;
using Gossip.Kubernetes.Tests.Api;
using Gossip.Kubernetes.Tests.Fakes;

namespace Gossip.Kubernetes.Tests.Ingresses;

/// <summary>An Ingress between raw sockets, so that tests see each byte. Text is Latin-1, with a line feed for each CRLF.</summary>
sealed class IngressRig(ServedCluster served) : IAsyncDisposable
{
    public const string Ingresses = "/apis/networking.k8s.io/v1/namespaces/default/ingresses";

    readonly List<TcpListener> pods = [];
    IngressServer? server;
    int ingresses;

    public ServedCluster Served => served;

    public static async Task<IngressRig> StartAsync(FakeCluster? cluster = null) => new(await ServedCluster.StartAsync(cluster));

    /// <returns>The API's warnings.</returns>
    public async Task<string> CreateAsync(string path, string json)
    {
        using var body = new StringContent(json, Encoding.UTF8, "application/json");
        using var response = await served.Http.PostAsync(path, body);
        Assert.True(response.IsSuccessStatusCode, await response.Content.ReadAsStringAsync());
        return response.Headers.TryGetValues("Warning", out var warnings) ? string.Join('\n', warnings) : "";
    }

    /// <summary>A Service on port 80 whose pods, at 127.1.0.1 and on, have the given port.</summary>
    public async Task DeployAsync(string name, int port, int replicas = 1)
    {
        await CreateAsync("/apis/apps/v1/namespaces/default/deployments", $$$"""
            {"metadata":{"name":"{{{name}}}"},"spec":{"replicas":{{{replicas}}},"selector":{"matchLabels":{"app":"{{{name}}}"}},
             "template":{"metadata":{"labels":{"app":"{{{name}}}"}},
              "spec":{"runtimeClassName":"process","containers":[{"name":"main","image":"i","command":["x"]}]}} } }
            """);
        await CreateAsync("/api/v1/namespaces/default/services", $$$"""
            {"metadata":{"name":"{{{name}}}"},"spec":{"selector":{"app":"{{{name}}}"},"ports":[{"port":80,"targetPort":{{{port}}} }]}}
            """);
    }

    /// <summary>Pods that respond with their names and the request's head, unless the test responds itself.</summary>
    public Task ServeAsync(string name, Func<string, Stream, Task>? respond = null, int replicas = 1) => ListenAsync(
        name, replicas, async (pod, stream) =>
        {
            var head = await ReadAsync(stream);
            await (respond?.Invoke(head, stream) ?? RespondAsync(stream, "200 OK", body: $"{pod}\n{head}"));
        });

    /// <summary>The pod, counted from 1, refuses connections from now on. It stays ready.</summary>
    public void Close(int pod) => pods[pod - 1].Dispose();

    public Task ServeRawAsync(string name, Func<Stream, Task> serve) => ListenAsync(name, 1, (_, stream) => serve(stream));

    async Task ListenAsync(string name, int replicas, Func<string, Stream, Task> serve)
    {
        TestSystem.RequireLinux(TestSystem.LoopbackRange);
        var port = 0;
        for (var i = 1; i <= replicas; i++)
        {
            var (listener, pod) = (new TcpListener(IPAddress.Parse($"127.1.0.{i}"), port), $"{name}-{i}");
            listener.Start();
            pods.Add(listener);
            port = ((IPEndPoint)listener.LocalEndpoint).Port;
            _ = AcceptAsync(listener, stream => serve(pod, stream));
        }
        await DeployAsync(name, port, replicas);
    }

    /// <param name="annotations">Each as <c>name=value</c>.</param>
    /// <returns>The API's warnings.</returns>
    public Task<string> RouteAsync(string path, string service, params string[] annotations)
    {
        var written = new JsonObject(annotations.Select(one => one.Split('=', 2)).Select(pair => KeyValuePair.Create(
            pair[0].Contains('/') ? pair[0] : $"nginx.ingress.kubernetes.io/{pair[0]}", (JsonNode?)pair[1])));
        return CreateAsync(Ingresses, $$$"""
            {"metadata":{"name":"route-{{{++ingresses}}}","annotations":{{{written.ToJsonString()}}} },
             "spec":{"rules":[{"host":"shop.test","http":{"paths":[{"path":"{{{path}}}","pathType":"ImplementationSpecific",
              "backend":{"service":{"name":"{{{service}}}","port":{"number":80} } }}]}}]}}
            """);
    }

    /// <summary>The first call starts the Ingress, with the cluster as it is then.</summary>
    public async Task<IReadOnlyList<Uri>> UrlsAsync()
    {
        var any = new IPEndPoint(IPAddress.Loopback, 0);
        server ??= await IngressServer.StartAsync(any, any, async (version, cancel) =>
        {
            if (version != 0) await Task.Delay(Timeout.Infinite, cancel);
            return served.Cluster.View();
        });
        return server.Urls;
    }

    public async Task<NetworkStream> OpenAsync(string head)
    {
        var socket = new Socket(SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, (await UrlsAsync())[0].Port);
        var stream = new NetworkStream(socket, ownsSocket: true);
        await WriteAsync(stream, head);
        return stream;
    }

    /// <returns>The whole response.</returns>
    public async Task<string> SendAsync(string target, string headers = "", string method = "GET", string host = "shop.test")
    {
        await using var stream = await OpenAsync($"{method} {target} HTTP/1.1\nHost: {host}\nConnection: close\n{headers}\n");
        using var reader = new StreamReader(stream, Encoding.Latin1);
        return (await reader.ReadToEndAsync()).Replace("\r\n", "\n", StringComparison.Ordinal);
    }

    public async Task<string> StatusAsync(string target, string headers = "") => (await SendAsync(target, headers))[9..12];

    public static async Task RespondAsync(Stream stream, string status, string headers = "", string body = "")
    {
        await WriteAsync(stream, $"HTTP/1.1 {status}\nConnection: close\n{headers}Content-Length: {body.Length}\n\n");
        await stream.WriteAsync(Encoding.Latin1.GetBytes(body));
    }

    public static Task WriteAsync(Stream stream, string text) =>
        stream.WriteAsync(Encoding.Latin1.GetBytes(text.Replace("\n", "\r\n", StringComparison.Ordinal))).AsTask();

    /// <summary>Reads up to and with the given end.</summary>
    public static async Task<string> ReadAsync(Stream stream, string end = "\n\n")
    {
        var (text, one) = (new StringBuilder(), new byte[1]);
        while (!(text.Length >= end.Length && text.ToString(text.Length - end.Length, end.Length) == end)
            && await stream.ReadAsync(one) > 0)
            if (one[0] != '\r') text.Append((char)one[0]);
        return text.ToString();
    }

    static async Task AcceptAsync(TcpListener listener, Func<Stream, Task> serve)
    {
        while (true)
        {
            var caller = await listener.AcceptTcpClientAsync();
            _ = Task.Run(async () =>
            {
                using (caller) await serve(caller.GetStream());
            });
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (server is not null) await server.DisposeAsync();
        foreach (var pod in pods) pod.Dispose();
        await served.DisposeAsync();
    }
}
