using System.Net;

namespace Gossip.Node.Cluster;

/// <summary>Follows redirects by the rules of <see cref="HttpClient"/>, whose handler would send a replica's Host header along.</summary>
static class Redirects
{
    /// <summary>A handler that follows no redirects, and how many this one would have followed.</summary>
    /// <remarks>It is a copy, because the app may share its own with clients that have no discovery.</remarks>
    public static (HttpMessageHandler Primary, int Max) TakeOver(HttpMessageHandler primary) => primary switch
    {
        // Only the handler itself can withhold credentials that are not bound to a host.
        SocketsHttpHandler { AllowAutoRedirect: true, Credentials: null or CredentialCache } sockets =>
            (HandlerCopies.WithoutRedirects(sockets), sockets.MaxAutomaticRedirections),
        HttpClientHandler { AllowAutoRedirect: true, Credentials: null or CredentialCache } client
            when client.GetType() == typeof(HttpClientHandler) => (HandlerCopies.WithoutRedirects(client), client.MaxAutomaticRedirections),
        _ => (primary, 0),
    };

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
}
