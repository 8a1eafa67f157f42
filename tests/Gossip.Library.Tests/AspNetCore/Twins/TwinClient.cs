using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>A client with its own connections and cookies, for one host and key. It calls every host <c>app.test</c>.</summary>
sealed class TwinClient : DelegatingHandler
{
    // After one timeout the run has failed anyway, so further rows that hang get less time.
    static volatile bool hasAnyTimedOut;

    readonly CancellationTokenSource timeout = new(hasAnyTimedOut ? TimeSpan.FromSeconds(5) : WebCluster.Timeout);
    readonly TwinHost host;
    readonly string key;
    int requests;

    public TwinClient(TwinHost host, int version, string key)
    {
        this.host = host;
        this.key = key;
        Version = version == 1 ? HttpVersion.Version11 : HttpVersion.Version20;
        Transcript.Mask(key, "<key>");
        Transcript.Mask(Journal.Id, "<journal>");
        InnerHandler = new SocketsHttpHandler
        {
            UseProxy = false,
            AllowAutoRedirect = false,
            ActivityHeadersPropagator = null,
            Expect100ContinueTimeout = Timeout.InfiniteTimeSpan,
            MaxResponseDrainSize = 0,
            MaxResponseHeadersLength = 256,
            RequestHeaderEncodingSelector = (_, _) => Encoding.UTF8,
            SslOptions = TestCertificates.ClientOptions(),
            ConnectCallback = (context, _) => ConnectAsync(isSecure: context.DnsEndPoint.Port == 443),
        };
    }

    public Version Version { get; }
    public Journal Journal { get; } = new();
    public Transcript Transcript { get; } = new();
    public CancellationToken Cancel => timeout.Token;

    /// <summary>A relative target is in the room's route group.</summary>
    public Uri UriOf(string target) =>
        new(new Uri($"http://app.test/rooms/{key}/"), target.Replace("{key}", key).Replace("{unique}", Journal.Id));

    /// <summary>Sends a request, such as <c>GET text</c> with a header on each further line, and records the result.</summary>
    /// <returns>The response's body.</returns>
    public async Task<string> SendAsync(string request, HttpContent? content = null)
    {
        try
        {
            using var response = await OpenAsync(request, content, Cancel);
            return await Transcript.AddBodyAsync(response, Cancel);
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            Transcript.Add($"failed {(error.GetBaseException() as HttpProtocolException)?.ErrorCode}");
            return "";
        }
    }

    public async Task SendEachAsync(params string[] sequence)
    {
        foreach (var request in sequence)
        {
            await SendAsync(request);
            // Caches and sessions are stored after the response has been sent.
            await UntilIdleAsync();
        }
    }

    /// <summary>Leaves the response's body to the caller.</summary>
    public async Task<HttpResponseMessage> OpenAsync(string request, HttpContent? content, CancellationToken cancel)
    {
        var lines = request.Split('\n');
        var words = lines[0].Split(' ');
        var message = new HttpRequestMessage(HttpMethod.Parse(words[0]), UriOf(words[1])) { Content = content };
        foreach (var header in lines.Skip(1).Select(line => line.Split(": ", 2)))
            if (!message.Headers.TryAddWithoutValidation(header[0], header[1])) content!.Headers.Add(header[0], header[1]);
        var response = await SendAsync(message, cancel);
        Transcript.AddHead(response);
        Journal.HeadersReceived.TrySetResult();
        return response;
    }

    public Task UntilIdleAsync() => WebCluster.UntilAsync("the hosts to complete the requests", () => !Journal.HasOpenRequests);

    public async ValueTask<Stream> ConnectAsync(bool isSecure)
    {
        var plainPort = Version.Major == 1 ? host.Http1Port : host.Http2Port;
        var socket = new Socket(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        await socket.ConnectAsync(IPAddress.Loopback, isSecure ? host.HttpsPort : plainPort, Cancel);
        // Only this connection's own addresses are masked, so those of a hop would show.
        Transcript.Mask($"{socket.LocalEndPoint}", "<client>");
        Transcript.Mask($"{socket.RemoteEndPoint}", "<server>");
        return new NetworkStream(socket, ownsSocket: true);
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        request.Version = Version;
        request.VersionPolicy = HttpVersionPolicy.RequestVersionExact;
        if (!request.RequestUri!.AbsolutePath.StartsWith("/unrouted/", StringComparison.Ordinal))
        {
            request.Headers.Add(Journal.IdHeader, Journal.Id);
            request.Headers.Add(Journal.RequestHeader, $"{Interlocked.Increment(ref requests)}");
        }
        return base.SendAsync(request, cancellationToken);
    }

    protected override void Dispose(bool disposing)
    {
        if (timeout.IsCancellationRequested) hasAnyTimedOut = true;
        timeout.Cancel();
        Journal.Dispose();
        base.Dispose(disposing);
    }
}
