using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Kubernetes.Api.Http;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.Extensions.Primitives;

namespace Gossip.Dashboard;

/// <summary>
/// What a browser talks to. It serves the page, and passes the page's requests under <c>api/</c> on to a node. Of the node's API, only
/// the dashboard's paths can be reached this way.
/// </summary>
abstract class Gateway
{
    const string Api = "api/", NodePrefix = "/gossip/v1/dashboard/";
    const int MaxLoginBytes = 1024;

    /// <summary>Inline styles are for the terminal. Without inline scripts, markup that slipped through still could not run.</summary>
    const string ContentPolicy = "default-src 'none'; script-src 'self'; style-src 'self' 'unsafe-inline'; img-src 'self' data:; "
        + "font-src 'self'; connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

    /// <summary>Cookies, credentials and <c>Impersonate-</c> headers of the browser never reach the node.</summary>
    static readonly string[] PassedHeaders = ["Accept-Encoding", "Sec-WebSocket-Key", "Sec-WebSocket-Version"];

    /// <param name="path">Below the dashboard's own, without a leading slash.</param>
    public async Task HandleAsync(HttpContext context, string path)
    {
        Protect(context.Response.Headers);
        try
        {
            var isCall = path.StartsWith(Api, StringComparison.Ordinal);
            var answer = RefuseVisitor(context) ?? await (isCall ? CallAsync(context, path[Api.Length..]) : FileAsync(context, path));
            if (answer is not null && !context.Response.HasStarted) await AnswerWriter.WriteAsync(context, answer);
        }
        catch (OperationCanceledException) when (context.RequestAborted.IsCancellationRequested)
        {
            // The visitor has left.
        }
    }

    /// <summary>Null if the visitor may load the page.</summary>
    protected virtual ApiAnswer? RefuseVisitor(HttpContext context) => null;

    /// <summary>Handles a request of the dashboard's own script. Null if the response was written.</summary>
    /// <param name="path">Below <c>api/</c>.</param>
    protected abstract Task<ApiAnswer?> AnswerAsync(HttpContext context, string path, string sessionToken);

    /// <param name="home">The page that opens first, unless that is the map.</param>
    protected static ApiAnswer Session(bool isDemo, string? home = null)
    {
        var session = new JsonObject { ["demo"] = isDemo };
        if (home is not null) session["home"] = home;
        return new ApiAnswer(200, session);
    }

    /// <param name="redeem">Trades a link's code for a token; null if the code is not valid.</param>
    /// <param name="rejection">The message for such a code.</param>
    protected static async Task<ApiAnswer> LogInAsync(HttpRequest request, Func<string, string?> redeem, string rejection)
    {
        var bytes = new byte[MaxLoginBytes + 1];
        var length = await request.Body.ReadAtLeastAsync(
            bytes, bytes.Length, throwOnEndOfStream: false, request.HttpContext.RequestAborted);
        if (length > MaxLoginBytes) return Statuses.BadRequest($"The body may have {MaxLoginBytes} bytes.");
        try
        {
            using var body = JsonDocument.Parse(bytes.AsMemory(0, length));
            return redeem(body.RootElement.GetProperty("code").GetString() ?? "") is { } token
                ? new ApiAnswer(200, new JsonObject { ["token"] = token })
                : Statuses.Unauthorized(rejection);
        }
        catch (Exception malformed) when (malformed is JsonException or KeyNotFoundException or InvalidOperationException)
        {
            return Statuses.BadRequest("The body must be a JSON object with the text field 'code'.");
        }
    }

    protected static PathString NodePathOf(string path) => new(NodePrefix + path);

    protected static IEnumerable<KeyValuePair<string, StringValues>> NodeHeadersOf(HttpRequest request)
    {
        foreach (var name in PassedHeaders)
            if (request.Headers.TryGetValue(name, out var values)) yield return new(name, values);
        string[] protocols = [.. BrowserGuard.ProtocolsOf(request).Where(protocol => !BrowserGuard.IsSessionProtocol(protocol))];
        if (protocols.Length > 0) yield return new("Sec-WebSocket-Protocol", string.Join(", ", protocols));
    }

    async Task<ApiAnswer?> CallAsync(HttpContext context, string path)
    {
        if (!BrowserGuard.IsSameOrigin(context.Request))
            return Statuses.Forbidden(
                "Requests from other web pages are not allowed. A proxy in front of the dashboard must keep the Host header.");
        if (BrowserGuard.SessionOf(context.Request) is not { } token)
            return Statuses.Forbidden("Only the dashboard's own page may send this request.");
        // The node decodes and normalizes the path once more, so these could lead out of the dashboard's paths.
        if (path.AsSpan().ContainsAny('%', '\\') || path.Split('/').Any(segment => segment is "" or "." or ".."))
            return Statuses.NotFoundPath(context.Request.Path);
        context.Features.Get<IHttpResponseBodyFeature>()?.DisableBuffering();
        context.Response.Headers["X-Accel-Buffering"] = "no"; // nginx would hold the stream and the logs back
        return await AnswerAsync(context, path, token);
    }

    static async Task<ApiAnswer?> FileAsync(HttpContext context, string path) =>
        context.Request.Method is not ("GET" or "HEAD") ? Statuses.NotAllowed($"{context.Request.Method} is not allowed here")
        : await WebFiles.TrySendAsync(context, path.Length == 0 ? "index.html" : path) ? null
        : Statuses.NotFoundPath(context.Request.Path);

    static void Protect(IHeaderDictionary headers)
    {
        headers.ContentSecurityPolicy = ContentPolicy;
        headers.XContentTypeOptions = "nosniff";
        headers.CacheControl = "no-store";
        headers["Cross-Origin-Opener-Policy"] = "same-origin";
        headers["Cross-Origin-Resource-Policy"] = "same-origin";
        headers["Referrer-Policy"] = "same-origin"; // With no-referrer, browsers send "Origin: null".
    }
}
