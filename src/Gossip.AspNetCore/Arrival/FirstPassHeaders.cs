using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Gossip.AspNetCore;

/// <summary>What becomes of the response headers that the receiving host's middleware has set. The instance's host wins.</summary>
static class FirstPassHeaders
{
    static readonly string[] CacheHeaders = [HeaderNames.CacheControl, HeaderNames.Pragma, HeaderNames.Expires];

    /// <param name="keepsCookies">The second pass has got them with its request, so it does not set them again.</param>
    public static void Replace(HttpContext http, ResponseHead head, bool keepsCookies = false)
    {
        var response = http.Features.GetRequiredFeature<IHttpResponseFeature>();
        response.StatusCode = head.Status;
        response.ReasonPhrase = head.ReasonPhrase;
        var headers = response.Headers;
        var ownCookies = head.KeepsFirstPass ? headers.SetCookie : keepsCookies ? FirstPassCookies.Lasting(http) : default;
        var noStore = ownCookies.Count > 0 ? NoStoreHeaders(headers) : [];
        if (!head.KeepsFirstPass) headers.Clear();
        else
        {
            // These would describe a body that was dropped.
            headers.ContentLength = null;
            headers.ContentType = default;
            headers.ContentEncoding = default;
            headers.SetCookie = default;
        }

        foreach (var (name, values) in head.Headers) headers[name] = values;
        if (ownCookies.Count == 0) return;
        var kept = FirstPassCookies.NotReplaced(ownCookies, headers.SetCookie);
        if (kept.Count == 0) return;
        headers.SetCookie = StringValues.Concat(kept, headers.SetCookie);
        foreach (var (name, values) in noStore) headers[name] = values;
    }

    /// <summary>Authentication and sessions set these with their cookie, so that no cache gives it to another client.</summary>
    static Header[] NoStoreHeaders(IHeaderDictionary headers) =>
        HeaderUtilities.ContainsCacheDirective(headers.CacheControl, CacheControlHeaderValue.NoStoreString)
            ? [.. CacheHeaders.Select(name => new Header(name, headers[name]))]
            : [];
}
