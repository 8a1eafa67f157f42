using System.Net;
using System.Text;
using Gossip.Kubernetes.Ingresses;
using Gossip.Node.Calls;

namespace Gossip.Ingress.Proxying;

/// <summary>The HTTP client for pods and authentication services. It changes nothing in what it carries.</summary>
static class BackendClient
{
    /// <summary>Keeps a path and query byte for byte.</summary>
    public static readonly UriCreationOptions Verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    public static readonly TimeSpan DefaultConnectTimeout = TimeSpan.FromSeconds(2);

    /// <summary>On a request to a server that has a <see cref="Destination.Relay"/>.</summary>
    public static readonly HttpRequestOptionsKey<Destination> Relayed = new("Gossip.Relayed");

    /// <summary>Latin-1 maps each byte to one character and back, whatever encoding a header really has.</summary>
    public static HttpMessageInvoker Create() => new(new SocketsHttpHandler
    {
        UseProxy = false,
        AllowAutoRedirect = false,
        UseCookies = false,
        AutomaticDecompression = DecompressionMethods.None,
        ActivityHeadersPropagator = null,
        EnableMultipleHttp2Connections = true,
        RequestHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        ResponseHeaderEncodingSelector = (_, _) => Encoding.Latin1,
        MaxResponseHeadersLength = ProxyRules.MaxHeaderBytes >> 10,
        ConnectCallback = ConnectAsync,
        PlaintextStreamFilter = SendOnce.FilterAsync,
        // As in ingress-nginx: a pod's certificate is self-signed, or for another name than its address.
        SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null },
    });

    /// <summary>Whether nothing of the request has left this machine, so that another server can get it whole.</summary>
    public static bool IsUnsent(Exception? failure) =>
        failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };

    /// <summary>Connections are pooled by it, and pods behind different NATs may have one address.</summary>
    public static string AuthorityOf(Destination server) =>
        server.Relay is null ? $"{server.At}" : $"pod-{server.Key:x}.invalid:{PortOf(server)}";

    static int PortOf(Destination server) => ((IPEndPoint)server.At).Port;

    static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel)
    {
        var options = context.InitialRequestMessage.Options;
        var timeout = options.TryGetValue(Dialer.ConnectTimeout, out var own) ? own : DefaultConnectTimeout;
        if (options.TryGetValue(Relayed, out var server)) return await server.OpenAsync(timeout, cancel);
        return await Dialer.OpenAsync(new IPEndPoint(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port), timeout, cancel);
    }
}
