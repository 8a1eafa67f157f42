namespace Gossip.Node.Calls;

/// <summary>
/// Stops .NET from resending a request that is unsafe to repeat. If an HTTP/1 server closes the connection without responding,
/// <see cref="SocketsHttpHandler"/> resends any request that has no content or expects 100 Continue, although it may have been handled.
/// </summary>
static class SendOnce
{
    /// <summary>Not PUT or DELETE: a paused replica could still apply its copy after later requests.</summary>
    public static bool IsSafeMethod(ReadOnlySpan<char> method) => method is "GET" or "HEAD" or "OPTIONS" or "TRACE" or "QUERY";

    /// <summary>CONNECT only opens a tunnel.</summary>
    public static bool AppliesTo(ReadOnlySpan<char> method) => !IsSafeMethod(method) && method is not "CONNECT";

    /// <summary>The <see cref="SocketsHttpHandler.PlaintextStreamFilter"/> of a handler that we configure. It changes no request.</summary>
    public static ValueTask<Stream> FilterAsync(SocketsHttpPlaintextStreamFilterContext context, CancellationToken cancel) =>
        new(context.NegotiatedHttpVersion.Major == 1 ? new SendOnceStream(context.PlaintextStream) : context.PlaintextStream);

    /// <summary>For the app's own handler: until the result is disposed, the request has content and expects no 100 Continue.</summary>
    public static Changes Prepare(HttpRequestMessage request)
    {
        var mayUseHttp1 = request.Version.Major == 1 || request.VersionPolicy == HttpVersionPolicy.RequestVersionOrLower;
        if (!mayUseHttp1 || !AppliesTo(request.Method.Method)) return default;
        var added = request.Content is null ? new ByteArrayContent([]) : null;
        request.Content ??= added;
        var expectedContinue = request.Headers.ExpectContinue == true;
        if (expectedContinue) request.Headers.ExpectContinue = null;
        return new Changes(request, added, expectedContinue);
    }

    public readonly struct Changes(HttpRequestMessage request, HttpContent? added, bool expectedContinue) : IDisposable
    {
        public void Dispose()
        {
            if (added is not null) request.Content = null;
            if (expectedContinue) request.Headers.ExpectContinue = true;
        }
    }
}
