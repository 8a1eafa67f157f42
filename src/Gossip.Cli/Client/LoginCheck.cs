using System.Net;
using System.Net.Http.Headers;
using System.Security.Authentication;

namespace Gossip.Cli.Client;

enum LoginState : byte
{
    Works,

    /// <summary>The login's CA does not vouch for the server, or the server does not accept the credentials.</summary>
    Rejected,

    Unreachable,
}

/// <summary>Tries a login. Credentials are sent only after the handshake, and so only to a server that its CA vouches for.</summary>
static class LoginCheck
{
    /// <summary>Tests lengthen it for slow machines.</summary>
    public static TimeSpan Timeout { get; set; } = TimeSpan.FromSeconds(5);

    public static LoginState Of(Uri server, SocketsHttpHandler handler, AuthenticationHeaderValue? header)
    {
        using var http = new HttpClient(handler) { Timeout = Timeout };
        // Every user may read /api. Anyone may read /version.
        var isAnonymous = header is null && handler.SslOptions.ClientCertificateContext is null;
        using var request = new HttpRequestMessage(
            HttpMethod.Get, $"{server.AbsoluteUri.TrimEnd('/')}/{(isAnonymous ? "version" : "api")}");
        request.Headers.Authorization = header;
        try
        {
            using var response = http.Send(request, HttpCompletionOption.ResponseHeadersRead);
            return response.StatusCode == HttpStatusCode.Unauthorized ? LoginState.Rejected : LoginState.Works;
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException)
        {
            return error.InnerException is AuthenticationException ? LoginState.Rejected : LoginState.Unreachable;
        }
    }
}
