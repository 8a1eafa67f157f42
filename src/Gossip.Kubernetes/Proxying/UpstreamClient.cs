using System.Net;
using System.Net.Http.Headers;
using System.Net.Security;
using System.Security.Cryptography;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Manifests;
using Gossip.Node.Cluster;
using Gossip.Node.Traffic;

namespace Gossip.Kubernetes.Proxying;

/// <summary>HTTP to an <see cref="Upstream"/>, with pooled connections. Thread-safe.</summary>
sealed class UpstreamClient
{
    /// <summary>Room for a batch of conversions.</summary>
    const int MaxResponseBytes = 32 << 20;

    /// <summary>A backend on a dead node is listed until the failure is detected. It must not use up the whole request's timeout.</summary>
    static readonly TimeSpan NextBackendAfter = TimeSpan.FromSeconds(3);

    static readonly TimeSpan ConnectTimeout = TimeSpan.FromSeconds(30);

    static readonly HttpRequestOptionsKey<Upstream> Destination = new(nameof(Upstream));

    readonly ClusterAccess node;

    public UpstreamClient(ClusterAccess node) => (this.node, Invoker) = (node, new HttpMessageInvoker(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        UseCookies = false,
        ActivityHeadersPropagator = null,
        ConnectCallback = ConnectAsync,
        PooledConnectionIdleTimeout = TimeSpan.FromSeconds(10),
        RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
    }));

    /// <summary>Sends what <see cref="Address"/> has prepared.</summary>
    public HttpMessageInvoker Invoker { get; }

    /// <summary>
    /// The handler pools connections by the URL's host. So that is a hash of everything that two requests must agree on to share one.
    /// </summary>
    public static void Address(HttpRequestMessage request, Upstream upstream, string pathAndQuery)
    {
        var key = SHA256.HashData(Encoding.UTF8.GetBytes($"{string.Join(' ', upstream.Backends)}\n{upstream.Tls?.Key}"));
        request.RequestUri = new Uri(
            $"http://u{Convert.ToHexStringLower(key, 0, 16)}{pathAndQuery}",
            new UriCreationOptions { DangerousDisablePathAndQueryCanonicalization = true });
        request.Headers.Host = upstream.Authority;
        request.Options.Set(Destination, upstream);
    }

    /// <summary>Posts a JSON object, or gets one if there is no body.</summary>
    /// <exception cref="UpstreamFailure">No JSON object came back in time.</exception>
    public async Task<JsonObject> CallAsync(
        Upstream upstream, string path, JsonObject? body, TimeSpan timeout, CancellationToken ct, Action<HttpRequestHeaders>? sign = null)
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(timeout);
        using var request = new HttpRequestMessage { Headers = { Accept = { new(MediaTypes.Json) } } };
        if (body is not null)
            (request.Method, request.Content) =
                (HttpMethod.Post, new ByteArrayContent(JsonBytes.Plain(body)) { Headers = { ContentType = new(MediaTypes.Json) } });
        Address(request, upstream, path);
        sign?.Invoke(request.Headers);
        try
        {
            using var response = await Invoker.SendAsync(request, limit.Token);
            if (!response.IsSuccessStatusCode) throw new UpstreamFailure($"{upstream.Authority} responded with {(int)response.StatusCode}");
            await response.Content.LoadIntoBufferAsync(MaxResponseBytes, limit.Token);
            var json = await response.Content.ReadAsByteArrayAsync(limit.Token);
            return JsonNode.Parse(json, documentOptions: new() { AllowDuplicateProperties = false, MaxDepth = 256 }) as JsonObject
                ?? throw new UpstreamFailure($"the response of {upstream.Authority} is not a JSON object");
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new UpstreamFailure(
                $"{upstream.Authority}{path}: context deadline exceeded: no response in {timeout.TotalSeconds:0} s");
        }
        catch (Exception error) when (error is HttpRequestException or IOException or JsonException)
        {
            throw new UpstreamFailure($"{upstream.Authority}: {error.GetBaseException().Message}");
        }
    }

    async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        context.InitialRequestMessage.Options.TryGetValue(Destination, out var upstream);
        var timeout = upstream!.Backends[0].Wakes is null ? ConnectTimeout : ServiceCall.HoldTimeout + ConnectTimeout;
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
        limit.CancelAfter(timeout);
        try
        {
            return await OpenAnyAsync(upstream, limit.Token);
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            throw new IOException($"no connection within {timeout.TotalSeconds:0} s");
        }
    }

    async Task<Stream> OpenAnyAsync(Upstream upstream, CancellationToken ct)
    {
        var backends = upstream.Backends.ToArray();
        Random.Shared.Shuffle(backends);
        foreach (var backend in backends[1..])
        {
            using var limit = CancellationTokenSource.CreateLinkedTokenSource(ct);
            limit.CancelAfter(NextBackendAfter);
            try
            {
                return await OpenAsync(backend, upstream.Tls, limit.Token);
            }
            catch (Exception error) when (error is not OutOfMemoryException && !ct.IsCancellationRequested)
            {
                // The last backend's error is the one that is reported.
            }
        }
        return await OpenAsync(backends[0], upstream.Tls, ct);
    }

    async Task<Stream> OpenAsync(Backend backend, UpstreamTls? tls, CancellationToken ct)
    {
        var stream = backend.Wakes is { } sleeper ? await PodPortStream.WakeAsync(node.Pods, sleeper, ct)
            : backend.Pod is { } pod ? new PodPortStream(node.Pods, pod, backend.Port)
            : await ClusterDialer.OpenAsync(new DnsEndPoint(backend.Host, backend.Port), Timeout.InfiniteTimeSpan, ct);
        if (tls is null) return stream;
        var secured = new SslStream(stream);
        try
        {
            await tls.HandshakeAsync(secured, ct);
            return secured;
        }
        catch
        {
            await secured.DisposeAsync();
            throw;
        }
    }
}

/// <summary>A server that the API called could not be reached, or its response is not valid.</summary>
sealed class UpstreamFailure(string message) : Exception(message);
