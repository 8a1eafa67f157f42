namespace Gossip.Node.Cluster;

/// <summary>
/// Follows redirects at the place where .NET's handler would, for a client whose credentials must not apply to other servers.
/// Unlike that handler, it drops the Host header that <see cref="DiscoveryHandler"/> has set for the replica.
/// </summary>
/// <param name="anonymous">For other servers than the first.</param>
sealed class RedirectFollower(HttpMessageHandler inner, HttpMessageHandler anonymous, int max) : DelegatingHandler(inner)
{
    /// <summary>On a request whose Host header is not the app's own.</summary>
    public static readonly HttpRequestOptionsKey<bool> HasReplicaHost = new("Gossip.HasReplicaHost");

    readonly HttpMessageInvoker elsewhere = new(anonymous);

    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken) =>
        SendAsync(request, cancellationToken).GetAwaiter().GetResult();

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var first = request.RequestUri;
        var hasLeft = false;
        for (var redirects = 0; ; redirects++)
        {
            var response = hasLeft
                ? await elsewhere.SendAsync(request, cancellationToken).ConfigureAwait(false)
                : await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
            if (redirects == max || !Redirects.TryFollow(request, response)) return response;
            response.Dispose();
            hasLeft |= request.RequestUri!.GetLeftPart(UriPartial.Authority) != first!.GetLeftPart(UriPartial.Authority);
            if (hasLeft && request.Options.TryGetValue(HasReplicaHost, out _)) request.Headers.Host = null;
        }
    }

    protected override void Dispose(bool disposing)
    {
        if (disposing) elsewhere.Dispose();
        base.Dispose(disposing);
    }
}
