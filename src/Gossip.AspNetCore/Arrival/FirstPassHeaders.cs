using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Gossip.AspNetCore;

/// <summary>What becomes of the response headers that the receiving host's middleware has set. The instance's host always wins.</summary>
static class FirstPassHeaders
{
    public static void Replace(HttpContext http, ResponseHead head)
    {
        var response = http.Features.GetRequiredFeature<IHttpResponseFeature>();
        response.StatusCode = head.Status;
        response.ReasonPhrase = head.ReasonPhrase;
        var headers = response.Headers;
        if (!head.KeepsFirstPass) headers.Clear();
        else
        {
            // These would describe a body that was dropped.
            headers.ContentLength = null;
            headers.ContentType = default;
            headers.ContentEncoding = default;
        }

        var ownCookies = headers.SetCookie;
        foreach (var (name, values) in head.Headers) headers[name] = values;
        if (ownCookies.Count > 0) headers.SetCookie = MergeCookies(ownCookies, headers.SetCookie);
    }

    static StringValues MergeCookies(StringValues first, StringValues second) =>
        first.Where(cookie => !second.Select(NameOf).Contains(NameOf(cookie))).Concat(second).ToArray();

    static string? NameOf(string? cookie) => cookie?.Split('=', 2)[0];
}
