using System.Net;

namespace Gossip.Node.Cluster;

/// <summary>Follows redirects by the rules of <see cref="HttpClient"/>, whose handler would send a replica's Host header along.</summary>
static class Redirects
{
    /// <summary>Marks a handler that no longer follows them. An app may use the same one again.</summary>
    const string LimitProperty = "Gossip.MaxRedirects";

    /// <summary>Stops a primary handler from following redirects, and returns how many it would have followed.</summary>
    public static int TakeOver(HttpMessageHandler primary)
    {
        try
        {
            // Only the handler itself can withhold credentials that are not bound to a host.
            if (primary is SocketsHttpHandler { AllowAutoRedirect: true, Credentials: null or CredentialCache } sockets)
            {
                sockets.AllowAutoRedirect = false;
                sockets.Properties[LimitProperty] = sockets.MaxAutomaticRedirections;
            }
            if (primary is HttpClientHandler { AllowAutoRedirect: true, Credentials: null or CredentialCache } client)
            {
                client.AllowAutoRedirect = false;
                client.Properties[LimitProperty] = client.MaxAutomaticRedirections;
            }
        }
        catch (InvalidOperationException)
        {
            // It has sent requests already, and goes on as it is.
        }
        var properties = (primary as SocketsHttpHandler)?.Properties ?? (primary as HttpClientHandler)?.Properties;
        return properties is not null && properties.TryGetValue(LimitProperty, out var limit) ? (int)limit! : 0;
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
}
