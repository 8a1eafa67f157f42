using System.Text.Json.Nodes;
using Docker.DotNet;
using Docker.DotNet.Handler.Abstractions;
using Docker.DotNet.LegacyHttp;
using Docker.DotNet.Unix;
using Microsoft.Extensions.Logging.Abstractions;

namespace Gossip.Runtimes.Docker;

/// <summary>The way to an engine's socket, for the client library and for plain requests.</summary>
sealed class EngineTransport : IDisposable
{
    // The library's handler would apply HTTP_PROXY to loopback, and even to a Unix socket.
    static readonly UnixSocketTransportOptions OverSocket = new() { ConfigureHandler = handler => handler.UseProxy = false };
    static readonly LegacyHttpTransportOptions OverTcp = new() { ConfigureHandler = handler => handler.Proxy = EnvironmentProxy.Read() };

    readonly HttpClient http;

    public EngineTransport(Uri endpoint)
    {
        var options = new ResolvedClientOptions { Endpoint = endpoint };
        var (handler, address) = endpoint.Scheme switch
        {
            "unix" => global::Docker.DotNet.Unix.DockerHandlerFactory.Instance.CreateHandler(OverSocket, options, NullLogger.Instance),
            "npipe" => global::Docker.DotNet.NPipe.DockerHandlerFactory.Instance.CreateHandler(options, NullLogger.Instance),
            _ => global::Docker.DotNet.LegacyHttp.DockerHandlerFactory.Instance.CreateHandler(OverTcp, options, NullLogger.Instance),
        };
        http = new(handler) { BaseAddress = address, Timeout = Timeout.InfiniteTimeSpan };
    }

    public static DockerClientBuilder Builder(Uri endpoint)
    {
        var builder = new DockerClientBuilder().WithEndpoint(endpoint).WithTimeout(Timeout.InfiniteTimeSpan);
        return endpoint.Scheme switch
        {
            "unix" => builder.WithTransportOptions(OverSocket),
            "tcp" or "http" or "https" => builder.WithTransportOptions(OverTcp),
            _ => builder,
        };
    }

    /// <summary>For a response of which little is needed. The library's many models for it would take memory in every node.</summary>
    /// <exception cref="DockerApiException"/>
    public async Task<EngineJson> ReadAsync(string path, CancellationToken cancel)
    {
        using var response = await http.GetAsync(new Uri(path, UriKind.Relative), cancel).ConfigureAwait(false);
        var body = await response.Content.ReadAsStringAsync(cancel).ConfigureAwait(false);
        if (!response.IsSuccessStatusCode) throw new DockerApiException(response.StatusCode, body);
        // An engine may send nothing for a container that has just ended.
        return new(string.IsNullOrWhiteSpace(body) ? null : JsonNode.Parse(body));
    }

    public void Dispose() => http.Dispose();
}
