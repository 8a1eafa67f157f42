using System.Net;

namespace Gossip.Node.Cluster;

/// <summary>Copies the settings of .NET's two HTTP handlers. A copy shares the original's cookies, but not its connections.</summary>
static class HandlerCopies
{
    public static SocketsHttpHandler WithoutRedirects(SocketsHttpHandler original, ICredentials? credentials) => new()
    {
        AllowAutoRedirect = false,
        ActivityHeadersPropagator = original.ActivityHeadersPropagator,
        AutomaticDecompression = original.AutomaticDecompression,
        ConnectCallback = original.ConnectCallback,
        ConnectTimeout = original.ConnectTimeout,
        CookieContainer = original.CookieContainer,
        Credentials = credentials,
        DefaultProxyCredentials = original.DefaultProxyCredentials,
        EnableMultipleHttp2Connections = original.EnableMultipleHttp2Connections,
        EnableMultipleHttp3Connections = original.EnableMultipleHttp3Connections,
        Expect100ContinueTimeout = original.Expect100ContinueTimeout,
        InitialHttp2MaxConcurrentStreams = original.InitialHttp2MaxConcurrentStreams,
        InitialHttp2StreamWindowSize = original.InitialHttp2StreamWindowSize,
        KeepAlivePingDelay = original.KeepAlivePingDelay,
        KeepAlivePingPolicy = original.KeepAlivePingPolicy,
        KeepAlivePingTimeout = original.KeepAlivePingTimeout,
        MaxConnectionsPerServer = original.MaxConnectionsPerServer,
        MaxResponseDrainSize = original.MaxResponseDrainSize,
        MaxResponseHeadersLength = original.MaxResponseHeadersLength,
        MeterFactory = original.MeterFactory,
        PlaintextStreamFilter = original.PlaintextStreamFilter,
        PooledConnectionIdleTimeout = original.PooledConnectionIdleTimeout,
        PooledConnectionLifetime = original.PooledConnectionLifetime,
        PreAuthenticate = original.PreAuthenticate,
        Proxy = original.Proxy,
        RequestHeaderEncodingSelector = original.RequestHeaderEncodingSelector,
        ResponseDrainTimeout = original.ResponseDrainTimeout,
        ResponseHeaderEncodingSelector = original.ResponseHeaderEncodingSelector,
        SslOptions = original.SslOptions,
        UseCookies = original.UseCookies,
        UseProxy = original.UseProxy,
    };

    public static HttpClientHandler WithoutRedirects(HttpClientHandler original, ICredentials? credentials)
    {
        var copy = new HttpClientHandler
        {
            AllowAutoRedirect = false,
            AutomaticDecompression = original.AutomaticDecompression,
            CheckCertificateRevocationList = original.CheckCertificateRevocationList,
            ClientCertificateOptions = original.ClientCertificateOptions,
            CookieContainer = original.CookieContainer,
            Credentials = credentials,
            DefaultProxyCredentials = original.DefaultProxyCredentials,
            MaxConnectionsPerServer = original.MaxConnectionsPerServer,
            MaxResponseHeadersLength = original.MaxResponseHeadersLength,
            MeterFactory = original.MeterFactory,
            PreAuthenticate = original.PreAuthenticate,
            Proxy = original.Proxy,
            ServerCertificateCustomValidationCallback = original.ServerCertificateCustomValidationCallback,
            SslProtocols = original.SslProtocols,
            UseCookies = original.UseCookies,
            UseProxy = original.UseProxy,
        };
        if (original.ClientCertificateOptions == ClientCertificateOption.Manual)
            copy.ClientCertificates.AddRange(original.ClientCertificates);
        return copy;
    }
}
