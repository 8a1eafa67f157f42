using System.Net;
using Microsoft.AspNetCore.Http;

namespace Gossip.Dashboard;

/// <summary>Tells the dashboard's own requests from those that another web page can make the visitor's browser send.</summary>
static class BrowserGuard
{
    const string SessionHeader = "Gossip-Session", SessionProtocol = "gossip.session.";

    /// <summary>Null if the request is not from the dashboard's script. A form, a link or an image can set no header.</summary>
    public static string? SessionOf(HttpRequest request) =>
        request.Headers[SessionHeader] is [{ } token] ? token
        : ProtocolsOf(request).FirstOrDefault(IsSessionProtocol)?[SessionProtocol.Length..];

    /// <summary>A WebSocket cannot have headers of the script's choice, so the token is offered as a subprotocol.</summary>
    public static bool IsSessionProtocol(string protocol) => protocol.StartsWith(SessionProtocol, StringComparison.Ordinal);

    public static string[] ProtocolsOf(HttpRequest request) => request.Headers.GetCommaSeparatedValues("Sec-WebSocket-Protocol");

    /// <summary>
    /// This holds even in an app that allows every origin by CORS. Sec-Fetch-Site comes first because it survives a proxy that changes
    /// Host, but browsers omit it on WebSockets and over plain HTTP.
    /// </summary>
    public static bool IsSameOrigin(HttpRequest request) =>
        request.Headers["Sec-Fetch-Site"] is { Count: > 0 } site ? site == "same-origin"
        : request.Headers.Origin is not { Count: > 0 } origin
            || origin.ToString().Split("://") is ["http" or "https", var host] && new HostString(host) == request.Host;

    /// <summary>Anyone can point a DNS name of their own at 127.0.0.1, and their page would then count as the same origin.</summary>
    public static bool HasLoopbackHost(HttpRequest request) => request.Host.Host is var host
        && (host.Equals("localhost", StringComparison.OrdinalIgnoreCase) || host.EndsWith(".localhost", StringComparison.OrdinalIgnoreCase)
            || IPAddress.TryParse(host, out var address) && IPAddress.IsLoopback(address));
}
