using System.Globalization;
using System.IO.Compression;
using System.Threading.RateLimiting;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Diagnostics;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.HttpLogging;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>Middleware that limits, caches, changes or logs requests and responses.</summary>
static class MiddlewareRows
{
    public static TwinRow[] All => [.. Limits, .. Requests, .. Responses];

    static TwinRow[] Limits =>
    [
        new("rate limiter", Twice("GET once"), "200 OK", "429 Too Many Requests"),
        new("rate limiter without permits", "GET never", "429 Too Many Requests") { StartsNothing = true },
        // The first request wakes the instance, which the timeout could otherwise prevent.
        new("request timeout", client => client.SendEachAsync("GET text", "GET slow"), "504 Gateway Timeout"),
        new("output cache", Twice("GET output-cache/{unique}"), "[request 1]", "Age: ", "[request 1]"),
        new("response caching", Twice("GET public/{unique}?response-caching"), "[request 1]", "Age: ", "[request 1]"),
    ];

    static TwinRow[] Requests =>
    [
        new("decompression", "POST digest\nContent-Encoding: gzip", Zip(BodyRows.Small), Transcript.Digest(BodyRows.Small)),
        new("buffered decompression", "POST digest?peek\nContent-Encoding: gzip", Zip(BodyRows.Small), Transcript.Digest(BodyRows.Small)),
        new("request buffering", "POST digest?peek", BodyRows.Small, Transcript.Digest(BodyRows.Small)),
        new("localization", "GET culture?localization\nAccept-Language: fr", "Content-Language: fr", "[fr]"),
        new("method override", "POST text\nX-HTTP-Method-Override: PUT", "[PUT on owner]"),
        new("method override selects the endpoint", "POST item\nX-HTTP-Method-Override: DELETE", "[DELETE on owner]")
        {
            NeedsExplicitRouting = true,
        },
        new("method override by form field", $"POST field?method-field\n{SecurityRows.FormType}", "_method=PUT&a=1"u8.ToArray(), "[PUT 1]"),
        new("path base", "GET /base/rooms/{key}/target", "base=/base path=/rooms/<key>/target"),
        new("rewrite", "GET /old/{key}/target?a=1", "path=/rooms/<key>/target query=?a=1 raw=/old/<key>/target?a=1"),
        new("rewriter's redirect", "GET /moved/{key}/text", "302 Found", "/rooms/<key>/text") { StartsNothing = true },
        new("HTTP logging", "POST digest?http-logging", BodyRows.Small, Transcript.Digest(BodyRows.Small), "logged-POST", "logged-200"),
        new("W3C logging", "GET text?w3c-logging", "[GET on owner]", "w3c-logging"),
        new("appended headers", "GET headers?stamp", "stamp: before\nstamp: starting", "Stamp=request;"),
    ];

    static TwinRow[] Responses =>
    [
        new("compression", "GET text\nAccept-Encoding: gzip", "Content-Encoding: gzip", "[GET on owner]"),
        new("rewritten response", "GET text?wrap", "wrapped: yes", "[<b>GET on owner</b>]"),
        new("rewritten and compressed response", "GET text?wrap\nAccept-Encoding: gzip", "gzip", "[<b>GET on owner</b>]"),
        new("static file", "GET static/file.txt", "ETag: ", "[0123456789]"),
        new("endpoint with the path of a static file", "GET /file.txt?id={key}", "[0123456789]")
        {
            NeedsExplicitRouting = true,
            StartsNothing = true,
        },
        new("welcome page", "GET text?welcome-page", "200 OK", "text/html") { StartsNothing = true },
        new("health check", "GET health", "[Healthy]"),
        new("short circuit", "GET short", "[GET on owner]"),
        new("exception handler", "GET throw?exception-handler", "500 Internal Server Error", "[handled broken]"),
        new("developer exception page", "GET throw?developer-page", "500 Internal Server Error", "InvalidOperationException: broken"),
        new("status code page", "GET status/404?status-pages", "404 Not Found", "Status Code: 404"),
        new("status code page by re-execution", "GET status/404?status-re-execution", "404 Not Found", "[page 404 for /rooms/<key>/"),
        new("status code page turned off", "GET no-page?status-re-execution", "404 Not Found", "body []"),
    ];

    public static void AddServices(IServiceCollection services, string logDirectory)
    {
        services.AddRequestTimeouts().AddOutputCache().AddResponseCaching().AddResponseCompression().AddRequestDecompression();
        services.AddDirectoryBrowser().AddHealthChecks();
        services.AddHttpLogging(logging => logging.LoggingFields = HttpLoggingFields.All).AddHttpLoggingInterceptor<LogInterceptor>();
        services.AddW3CLogging(logging => logging.LogDirectory = logDirectory);
        services.AddRateLimiter(limits =>
        {
            limits.RejectionStatusCode = StatusCodes.Status429TooManyRequests;
            limits.AddPolicy("once", http => RateLimitPartition.Get(Journal.Of(http)!.Id, _ => OnePermit(used: 0)));
            limits.AddPolicy("never", _ => RateLimitPartition.Get("all", _ => OnePermit(used: 1)));
        });
    }

    public static void Map(WebApplication app, RouteGroupBuilder room)
    {
        room.MapGet("/once", TwinHost.Text).RequireRateLimiting("once");
        room.MapGet("/never", TwinHost.Text).RequireRateLimiting("never");
        room.MapGet("/slow", http => Task.Delay(Timeout.Infinite, http.RequestAborted)).WithRequestTimeout(TimeSpan.FromMilliseconds(200));
        room.MapGet("/output-cache/{unique}", Cacheable).CacheOutput();
        room.MapGet("/public/{unique}", Cacheable);
        room.MapGet("/culture", () => CultureInfo.CurrentUICulture.Name);
        room.MapDelete("/item", TwinHost.Text);
        room.Map("/field", async (HttpRequest request) => $"{request.Method} {(await request.ReadFormAsync())["a"]}");
        room.MapHealthChecks("/health");
        room.MapGet("/short", TwinHost.Text).ShortCircuit();
        room.MapGet("/no-page", (HttpContext http) =>
        {
            http.Features.GetRequiredFeature<IStatusCodePagesFeature>().Enabled = false;
            return Results.NotFound();
        });

        var options = new StaticFileOptions { FileProvider = app.Environment.ContentRootFileProvider };
        var serveFile = new ApplicationBuilder(app.Services).UseStaticFiles(options).Build();
        room.MapGet("/static/{name}", (string name, HttpContext http) =>
        {
            // As in MapFallbackToFile: the middleware skips a request that has an endpoint.
            http.SetEndpoint(null);
            http.Request.Path = $"/{name}";
            return serveFile(http);
        });
    }

    static Func<TwinClient, Task> Twice(string request) => client => client.SendEachAsync(request, request);

    static string Cacheable(HttpContext http)
    {
        http.Response.Headers.CacheControl = "public, max-age=600";
        return $"request {http.Request.Headers[Journal.RequestHeader]}";
    }

    static FixedWindowRateLimiter OnePermit(int used)
    {
        var limiter = new FixedWindowRateLimiter(new() { PermitLimit = 1, Window = TimeSpan.FromDays(1) });
        limiter.AttemptAcquire(used).Dispose();
        return limiter;
    }

    static byte[] Zip(byte[] bytes)
    {
        using var zipped = new MemoryStream();
        using (var zip = new GZipStream(zipped, CompressionLevel.Fastest)) zip.Write(bytes);
        return zipped.ToArray();
    }

    sealed class LogInterceptor : IHttpLoggingInterceptor
    {
        public ValueTask OnRequestAsync(HttpLoggingInterceptorContext log) => AddAsync(log.HttpContext, log.HttpContext.Request.Method);

        public ValueTask OnResponseAsync(HttpLoggingInterceptorContext log) =>
            AddAsync(log.HttpContext, $"{log.HttpContext.Response.StatusCode}");

        /// <summary>Logging before routing runs on both hosts.</summary>
        static ValueTask AddAsync(HttpContext http, string text) =>
            http.Request.Query.ContainsKey("early-logging") ? default : new(Journal.AddAsync(http, $"logged-{text}"));
    }
}
