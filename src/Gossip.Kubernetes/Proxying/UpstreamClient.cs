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
using Gossip.Node.Calls;
using Gossip.Node.Streams;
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

    static readonly HttpRequestOptionsKey<Upstream> UpstreamOption = new(nameof(Upstream));

    readonly ClusterAccess node;
    readonly DestinationPickers pickers = new();

    public UpstreamClient(ClusterAccess node) => (this.node, Invoker) = (node, new HttpMessageInvoker(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        UseCookies = false,
        ActivityHeadersPropagator = null,
        ConnectCallback = ConnectAsync,
        PlaintextStreamFilter = SendOnce.FilterAsync,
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
        request.Options.Set(UpstreamOption, upstream);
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
            await response.Content.LoadIntoBufferAsync(MaxResponseBytes, limit.Token);
            var json = await response.Content.ReadAsByteArrayAsync(limit.Token);
            if (!response.IsSuccessStatusCode)
                throw new UpstreamFailure($"{upstream.Authority} responded with {(int)response.StatusCode}{ExplanationIn(json)}");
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

    /// <summary>Only a Status is quoted. Whoever chooses a webhook's URL must not get to read other servers' pages.</summary>
    static string ExplanationIn(byte[] body)
    {
        const int MaxLength = 500;
        try
        {
            var status = JsonNode.Parse(body, documentOptions: new() { AllowDuplicateProperties = false });
            return status.Below("kind").AsText() == "Status" && status.Below("message").AsText() is [_, ..] message
                ? $": {Core.Wire.Codec.Cut(message, MaxLength)}"
                : "";
        }
        catch (JsonException)
        {
            return "";
        }
    }

    async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken ct)
    {
        context.InitialRequestMessage.Options.TryGetValue(UpstreamOption, out var upstream);
        var sleeper = upstream!.Backends[0].Wakes;
        var traffic = sleeper is null ? null : node.Pods.Traffic;
        var target = sleeper?.Begin(traffic!, ServiceLoad.OneConnection)
            ?? new CallTarget([.. upstream.Backends.Select(backend => backend.ToDestination())]);
        var affinity = upstream.PrefersFirst && sleeper is null ? new Affinity(Choose: backends => backends[0]) : default;
        var call = new ServiceCall(target, pickers.Of(upstream.Authority), traffic, affinity);
        var stream = await call.ConnectAsync(backend => Dialer.WithinAsync(
            call.HasAlternative ? NextBackendAfter : ConnectTimeout, limit => OpenAsync(backend, upstream, limit), ct), ct);
        return new CallStream(stream, call, owner: stream);
    }

    async Task<Stream> OpenAsync(Destination backend, Upstream upstream, CancellationToken ct)
    {
        var stream = backend is { Pod: { } pod, At: IPEndPoint at }
            ? await PodPortStream.OpenAsync(node.Pods, pod, at.Port, isCounted: upstream.Backends[0].Wakes is not null, ct)
            : await Dialer.OpenAsync(backend.At, Timeout.InfiniteTimeSpan, ct);
        if (upstream.Tls is not { } tls) return stream;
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
