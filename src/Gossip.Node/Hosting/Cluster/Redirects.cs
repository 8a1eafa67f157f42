using System.Net;

namespace Gossip.Node.Cluster;

/// <summary>Follows redirects by the rules of <see cref="HttpClient"/>, whose handler would send a replica's Host header along.</summary>
static class Redirects
{
    /// <summary>The handler to use instead, and how many redirects its caller must follow for it.</summary>
    /// <remarks>It works with copies, because the app may share its own handler with clients that have no discovery.</remarks>
    public static (HttpMessageHandler Primary, int Max) TakeOver(HttpMessageHandler primary)
    {
        if (Copy(primary) is not { } copy) return (primary, 0);
        return copy.Anonymous is null ? (copy.Handler, copy.Max) : (new RedirectFollower(copy.Handler, copy.Anonymous, copy.Max), 0);
    }

    /// <summary>Changes the request into the next one, if the response is a redirect to follow.</summary>
    public static bool TryFollow(HttpRequestMessage request, HttpResponseMessage response)
    {
        var status = (int)response.StatusCode;
        if (status is not (>= 300 and <= 303 or 307 or 308) || response.Headers.Location is not { } location) return false;
        var from = request.RequestUri!;
        if (!Uri.TryCreate(from, location, out var to)) return false;
        var isAllowed = to.Scheme is "https" or "wss" || to.Scheme is "http" or "ws" && from.Scheme is "http" or "ws";
        if (!isAllowed) return false;

        request.RequestUri = to.Fragment.Length == 0 && from.Fragment.Length > 0 ? new Uri(to, from.Fragment) : to;
        request.Headers.Authorization = null;
        var becomesGet = status == 303 ? request.Method.Method is not ("GET" or "HEAD") : status < 303 && request.Method == HttpMethod.Post;
        if (!becomesGet) return true;
        request.Method = HttpMethod.Get;
        request.Content = null;
        request.Headers.TransferEncodingChunked = null;
        return true;
    }

    /// <summary>Null if it follows no redirects, or has the app's own code. There are two if its credentials are for any host.</summary>
    static (HttpMessageHandler Handler, HttpMessageHandler? Anonymous, int Max)? Copy(HttpMessageHandler handler) => handler switch
    {
        SocketsHttpHandler { AllowAutoRedirect: true } sockets => (
            HandlerCopies.WithoutRedirects(sockets, sockets.Credentials),
            sockets.Credentials is null or CredentialCache ? null : HandlerCopies.WithoutRedirects(sockets, credentials: null),
            sockets.MaxAutomaticRedirections),
        HttpClientHandler { AllowAutoRedirect: true } client when client.GetType() == typeof(HttpClientHandler) => (
            HandlerCopies.WithoutRedirects(client, client.Credentials),
            client.Credentials is null or CredentialCache ? null : HandlerCopies.WithoutRedirects(client, credentials: null),
            client.MaxAutomaticRedirections),
        _ => null,
    };
}
