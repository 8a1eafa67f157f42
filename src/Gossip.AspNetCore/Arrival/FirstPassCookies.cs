using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Mvc;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;
using Microsoft.Extensions.Primitives;
using Microsoft.Net.Http.Headers;

namespace Gossip.AspNetCore;

/// <summary>
/// Treats the cookies of a first pass as a browser treats those of a redirect. So the second pass finds the session that the first has
/// created, and the login that it has renewed.
/// </summary>
static class FirstPassCookies
{
    /// <summary>The request as the second pass is to see it.</summary>
    public static OriginalRequest Apply(ArrivedRequest request, TimeProvider time)
    {
        var original = request.Original;
        if (request.Http.Response.Headers.SetCookie.Count == 0) return original;
        var changes = Parse(Lasting(request.Http)).Where(cookie => IsInScope(cookie, request)).ToList();
        if (changes.Count == 0) return original;

        var now = time.GetUtcNow();
        var added = changes.GroupBy(cookie => cookie.Id).Select(versions => versions.Last()).Where(cookie => !cookie.IsExpired(now))
            .OrderByDescending(cookie => cookie.Path?.Length).Select(cookie => $"{cookie.Name}={cookie.Value}");
        var unchanged = ValuesOf(original, HeaderNames.Cookie)
            .SelectMany(line => line.Split(';', StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries))
            .Where(pair => !changes.Exists(cookie => cookie.Name == SetCookie.Split(pair).Name));
        var cookies = string.Join("; ", unchanged.Concat(added));
        var headers = original.Headers.Where(header => !IsNamed(header, HeaderNames.Cookie)).ToList();
        if (cookies.Length > 0) headers.Add(new(HeaderNames.Cookie, cookies));
        return original with { Headers = [.. headers] };
    }

    /// <summary>All but TempData's. Reading that deletes its cookie, and the second pass must read it again.</summary>
    public static StringValues Lasting(HttpContext http)
    {
        var lines = http.Response.Headers.SetCookie;
        if (lines.Count == 0) return lines;
        var tempData = http.RequestServices.GetService<IOptions<CookieTempDataProviderOptions>>()?.Value.Cookie.Name;
        if (tempData is null) return lines;
        return Parse(lines).Where(cookie => cookie.Name != tempData && !cookie.IsChunkOf(tempData)).Select(cookie => cookie.Line).ToArray();
    }

    public static StringValues SetBy(ResponseHead response) =>
        Array.Find(response.Headers, header => IsNamed(header, HeaderNames.SetCookie)).Value;

    /// <summary>Those of the first pass that the second has not set too.</summary>
    public static StringValues NotReplaced(StringValues first, StringValues second)
    {
        var earlier = Parse(first);
        var later = Parse(second);
        var replaced = earlier.FindAll(cookie => later.Exists(other => other.Id == cookie.Id));
        var stale = earlier.Where(cookie => cookie.Value.Length > 0 && replaced.Exists(head => head.HasChunk(cookie)));
        return earlier.Except(replaced).Except(stale).Select(cookie => cookie.Line).ToArray();
    }

    static List<SetCookie> Parse(StringValues lines) => [.. lines.OfType<string>().Select(line => new SetCookie(line))];

    /// <summary>Behind a proxy, only middleware knows the client's URL. After a rewrite, only the original request does.</summary>
    static bool IsInScope(SetCookie cookie, ArrivedRequest request)
    {
        var original = request.Original;
        var current = request.Http.Request;
        var originalHost = new HostString(ValuesOf(original, HeaderNames.Host).FirstOrDefault());
        var isForHost = cookie.IsFor(originalHost) || cookie.IsFor(current.Host);
        var isForPath = cookie.IsFor(new PathString(original.PathBase + original.Path)) || cookie.IsFor(current.PathBase + current.Path);
        return isForHost && isForPath;
    }

    static IEnumerable<string> ValuesOf(OriginalRequest request, string name) =>
        request.Headers.Where(header => IsNamed(header, name)).SelectMany(header => header.Value.OfType<string>());

    static bool IsNamed(Header header, string name) => header.Key.Equals(name, StringComparison.OrdinalIgnoreCase);
}
