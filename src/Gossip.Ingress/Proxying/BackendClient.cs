using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Kubernetes.Ingresses;

namespace Gossip.Ingress.Proxying;

/// <summary>The HTTP client for pods and authentication services. It changes nothing in what it carries.</summary>
static class BackendClient
{
    public static readonly HttpRequestOptionsKey<TimeSpan> ConnectTimeout = new(nameof(ConnectTimeout));

    /// <summary>Keeps a path and query byte for byte.</summary>
    public static readonly UriCreationOptions Verbatim = new() { DangerousDisablePathAndQueryCanonicalization = true };

    static readonly TimeSpan DefaultConnectTimeout = TimeSpan.FromSeconds(2);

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
        // As in ingress-nginx: a pod's certificate is self-signed, or for another name than its address.
        SslOptions = { RemoteCertificateValidationCallback = (_, certificate, _, _) => certificate is not null },
    });

    /// <summary>No timeout ends an idle request, so the kernel must notice a peer that is gone: it does within 90 s.</summary>
    public static Socket WithKeepAlive(Socket socket)
    {
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, true);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, 60);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, 10);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, 3);
        return socket;
    }

    /// <summary>Whether nothing of the request has left this machine, so that another server can get it whole.</summary>
    public static bool IsUnsent(Exception? failure) =>
        failure is HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError };

    static async ValueTask<Stream> ConnectAsync(SocketsHttpConnectionContext context, CancellationToken cancel) => await ConnectAsync(
        new IPEndPoint(IPAddress.Parse(context.DnsEndPoint.Host), context.DnsEndPoint.Port),
        context.InitialRequestMessage.Options.TryGetValue(ConnectTimeout, out var own) ? own : null, cancel);

    /// <exception cref="SocketException">It was refused, or timed out.</exception>
    public static async Task<NetworkStream> ConnectAsync(IPEndPoint at, TimeSpan? within, CancellationToken cancel)
    {
        var socket = new Socket(at.AddressFamily, SocketType.Stream, ProtocolType.Tcp) { NoDelay = true };
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(within ?? DefaultConnectTimeout);
        try
        {
            await WithKeepAlive(socket).ConnectAsync(at, timeout.Token);
            return new NetworkStream(socket, ownsSocket: true);
        }
        catch (Exception failed)
        {
            socket.Dispose();
            if (failed is OperationCanceledException && !cancel.IsCancellationRequested)
                throw new SocketException((int)SocketError.TimedOut);
            throw;
        }
    }
}
