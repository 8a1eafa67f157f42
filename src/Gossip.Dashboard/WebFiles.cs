using System.Collections.Concurrent;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Http;

namespace Gossip.Dashboard;

/// <summary>The page, its scripts and its styles: the files of <c>Web/</c>, which are embedded in the assembly.</summary>
static class WebFiles
{
    /// <summary>By path. A build on Windows names its resources with backslashes.</summary>
    static readonly Dictionary<string, string> Resources =
        typeof(WebFiles).Assembly.GetManifestResourceNames().ToDictionary(name => name.Replace('\\', '/'), StringComparer.Ordinal);

    static readonly ConcurrentDictionary<string, string> Tags = new(StringComparer.Ordinal);

    /// <summary>False if there is no such file.</summary>
    public static async Task<bool> TrySendAsync(HttpContext context, string path)
    {
        if (!Resources.TryGetValue(path, out var resource)) return false;
        var response = context.Response;
        // The names have no version in them, so the browser must check for an upgrade.
        response.Headers.CacheControl = "private, no-cache";
        response.Headers.ETag = Tags.GetOrAdd(resource, TagOf);
        if (context.Request.Headers.IfNoneMatch == response.Headers.ETag)
        {
            response.StatusCode = StatusCodes.Status304NotModified;
            return true;
        }
        await using var file = Open(resource);
        (response.ContentType, response.ContentLength) = (TypeOf(path), file.Length);
        if (!HttpMethods.IsHead(context.Request.Method)) await file.CopyToAsync(response.Body, context.RequestAborted);
        return true;
    }

    static Stream Open(string resource) => typeof(WebFiles).Assembly.GetManifestResourceStream(resource)!;

    static string TagOf(string resource)
    {
        using var file = Open(resource);
        return $"W/\"{Convert.ToHexStringLower(SHA256.HashData(file), 0, 12)}\"";
    }

    static string TypeOf(string path) => Path.GetExtension(path) switch
    {
        ".html" => "text/html; charset=utf-8",
        ".js" or ".mjs" => "text/javascript; charset=utf-8",
        ".css" => "text/css; charset=utf-8",
        ".svg" => "image/svg+xml",
        ".woff2" => "font/woff2",
        _ => "text/plain; charset=utf-8",
    };
}
