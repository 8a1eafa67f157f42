using System.Diagnostics;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Connections.Features;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>What the server itself does with connections, headers and failures.</summary>
static class ServerRows
{
    const string TraceId = "0123456789abcdef0123456789abcdef";

    static readonly string LargeValue = new('x', 10_000);

    public static TwinRow[] All => [.. Requests, .. Responses, .. Failures];

    static TwinRow[] Requests =>
    [
        new("GET", "GET text", "200 OK", "[GET on owner]", "owner ran", "authorization", "endpoint"),
        new("POST without a body", "POST text", "[POST on owner]"),
        new("custom method", "PURGE text", "[PURGE on owner]"),
        new("connection", "GET connection", "http://app.test/rooms/<key>/connection from <client> to <server>"),
        new("TLS connection", "GET https://app.test/rooms/{key}/connection", "https://", "from <client> to <server>", "CN=client"),
        new("TLS handshake", "GET https://app.test/rooms/{key}/tls", "[Tls1", "app.test CN=client]"),
        new("escaped target", "GET target/a%2Fb%252F%20門//c?x=%26+&x", "path=/rooms/<key>/target/a%2Fb%2F 門//c query=?x=%26+&x"),
        new("request headers", "GET headers\nEmpty: \nName: 門\nCookie: a=1; b=2\nTE: trailers", "Cookie=a=1; b=2;", "Empty=;", "Name=門;"),
        new("repeated and hop-by-hop headers",
            client => client.PostRawAsync("headers", "A: 1\r\nA: 2\r\nConnection: close\r\nKeep-Alive: 5\r\nContent-Length: 0", ""),
            "A=1|2;", "Keep-Alive=5;") { Versions = [1] },
        new("HTTP 1.0", client => client.PostRawAsync("connection", "Content-Length: 0", "", "1.0"), "[HTTP/1.0 ") { Versions = [1] },
        new("large headers", "GET large" + string.Concat(Enumerable.Range(1, 8).Select(i => $"\nlarge-{i}: {LargeValue}")),
            "200 OK", "large-8: 10000 bytes"),
        new("headers that change while their keys are enumerated", "GET copy-headers\nOld-A: 1\nOld-B: 2", "[1 2]"),
        new("IHttpContextAccessor", "GET accessor", "[True on owner]"),
        new("trace context", $"GET trace\ntraceparent: 00-{TraceId}-0123456789abcdef-01\ntracestate: a=b\nbaggage: user=ann",
            $"[{TraceId} a=b ann]"),
    ];

    static TwinRow[] Responses =>
    [
        new("HEAD", "HEAD text", "200 OK", "body []"),
        new("204", "GET status/204", "204 No Content"),
        new("304", "GET status/304", "304 Not Modified"),
        new("the endpoint's own 421", "GET status/421", "421 Misdirected Request"),
        new("the endpoint's own 421 for an upload", "POST status/421", "body"u8.ToArray(), "421 Misdirected Request"),
        new("the endpoint's own 503", "GET status/503", "503 Service Unavailable"),
        new("reason phrase", "GET custom", "299 Fine") { Versions = [1] },
        new("response headers", "GET custom", " 299 ", "Server: custom", "twice: 1\ntwice: 2"),
        new("response trailers", "GET trailers", "[True]", "trailer sum: 42") { Versions = [2] },
        new("no response trailers", "GET trailers", "[False]") { Versions = [1] },
        new("OnStarting and OnCompleted", "GET callbacks", "202 Accepted", "starting-2 starting-1 completed-2 completed-1"),
        new("CompleteAsync", "GET complete", "200 OK", "after-the-response"),
    ];

    static TwinRow[] Failures =>
    [
        new("exception before the response", "GET throw", "500 Internal Server Error", "body []"),
        new("exception in the response", "GET throw?started", "200 OK", "failed"),
        new("exception in OnStarting", "GET throw-on-starting", "500 Internal Server Error"),
        // With a body, so that HttpClient does not send it again.
        new("abort before the response", "POST abort", "body"u8.ToArray(), "failed"),
        new("abort in the response", "GET abort?started", "200 OK", "failed"),
        new("HTTP/2 reset", "GET reset?started", "200 OK", "failed 11") { Versions = [2] },
        new("client aborts before the response", client => AbortWaitingAsync(client, "GET wait"), "waiting aborted"),
        new("client aborts in the response", AbortEventsAsync, "text/event-stream", "data: first", "waiting aborted"),
        new("header value with a line break", "GET set-header?value=a%0D%0Ab", "[InvalidOperationException]"),
        new("header value that is not ASCII", "GET set-header?value=門", "[InvalidOperationException]"),
        new("invalid Content-Length", "GET set-length", "200 OK", "[InvalidOperationException]"),
        new("OnCompleted after an exception", "GET throw?report", " 500 ", "completed-500-True"),
        new("OnCompleted after a missing body", "GET only-length?report", " 500 ", "completed-500-True"),
        new("OnCompleted after a bad request", "GET bad?report", " 422 ", "completed-422"),
        new("OnCompleted after the client has left", client => AbortWaitingAsync(client, "GET wait?report"), "completed-499-False"),
        new("OnCompleted after a cancellation", client => AbortWaitingAsync(client, "GET wait?report&throw"), "completed-499-False"),
        new("header after the start", "GET set-header?value=a&started", "[InvalidOperationException]"),
        new("status after the start", "GET set-status?started", "200 OK", "[InvalidOperationException]"),
    ];

    public static void Map(RouteGroupBuilder room)
    {
        MapRequests(room);
        MapResponses(room);
        MapFailures(room);
    }

    public static async Task StartResponseAsync(HttpContext http)
    {
        await http.Response.Body.FlushAsync();
        await Journal.Of(http)!.HeadersReceived.Task.WaitAsync(WebCluster.Timeout);
    }

    public static string ErrorOf(Action action) => Record.Exception(action)?.GetType().Name ?? "allowed";

    static void MapRequests(RouteGroupBuilder room)
    {
        room.Map("/connection", async (HttpRequest request) =>
        {
            var connection = request.HttpContext.Connection;
            var certificate = await connection.GetClientCertificateAsync();
            return Results.Text($"{request.Protocol} {request.GetDisplayUrl()} from {connection.RemoteIpAddress}:{connection.RemotePort} "
                + $"to {connection.LocalIpAddress}:{connection.LocalPort} {certificate?.Subject} "
                + $"tls={request.HttpContext.Features.Get<ITlsHandshakeFeature>() is not null}");
        });
        room.MapGet("/tls", (HttpContext http) =>
        {
            var tls = http.Features.Get<ITlsHandshakeFeature>();
            var certificate = http.Features.Get<ITlsConnectionFeature>()?.ClientCertificate;
            return $"{tls?.Protocol} {tls?.NegotiatedCipherSuite} {tls?.HostName} {certificate?.Subject}";
        });
        room.MapGet("/target/{**rest}", (HttpRequest request) => $"base={request.PathBase} path={request.Path.Value} "
            + $"query={request.QueryString} raw={request.HttpContext.Features.GetRequiredFeature<IHttpRequestFeature>().RawTarget}");
        room.Map("/headers", (HttpRequest request) =>
        {
            var headers = request.Headers.Select(header => $"{Capitalized(header.Key)}={string.Join('|', header.Value.ToArray())};");
            return Results.Text(string.Join(' ', headers.Order(StringComparer.Ordinal)));
        });
        room.MapGet("/large", (HttpContext http) =>
        {
            foreach (var header in http.Request.Headers.Where(header => header.Value == LargeValue)) http.Response.Headers.Add(header);
        });
        room.MapGet("/copy-headers", (HttpRequest request) =>
        {
            foreach (var name in request.Headers.Keys) request.Headers[$"Copy-{name}"] = request.Headers[name];
            return $"{request.Headers["Copy-Old-A"]} {request.Headers["Copy-Old-B"]}";
        });
        room.MapGet("/accessor", (HttpContext http, IHttpContextAccessor accessor) =>
            $"{accessor.HttpContext == http} on {accessor.HttpContext?.GetInstance().Node}");
        room.MapGet("/trace", () =>
            Activity.Current is { } span ? $"{span.TraceId} {span.TraceStateString} {span.GetBaggageItem("user")}" : "");

        // HTTP/2 sends names in lower case.
        static string Capitalized(string name) => char.ToUpperInvariant(name[0]) + name[1..];
    }

    static void MapResponses(RouteGroupBuilder room)
    {
        room.Map("/status/{code}", (int code) => Results.StatusCode(code));
        room.MapGet("/custom", (HttpContext http) =>
        {
            http.Response.StatusCode = 299;
            http.Features.GetRequiredFeature<IHttpResponseFeature>().ReasonPhrase = "Fine";
            http.Response.Headers.Server = "custom";
            http.Response.Headers.AltSvc = "clear";
            http.Response.Headers["empty"] = "";
            http.Response.Headers["twice"] = new(["1", "2"]);
        });
        room.MapGet("/trailers", async http =>
        {
            await http.Response.WriteAsync($"{http.Response.SupportsTrailers()}");
            if (http.Response.SupportsTrailers()) http.Response.AppendTrailer("sum", "42");
        });
        room.MapGet("/callbacks", (HttpContext http) =>
        {
            http.Response.OnStarting(() => Results.Accepted().ExecuteAsync(http));
            foreach (var number in Enumerable.Range(1, 2))
            {
                http.Response.OnStarting(() => Journal.AddAsync(http, $"starting-{number}"));
                http.Response.OnCompleted(() => Journal.AddAsync(http, $"completed-{number}"));
            }
        });
        room.MapGet("/complete", async http =>
        {
            await http.Response.CompleteAsync();
            await Journal.Of(http)!.HeadersReceived.Task.WaitAsync(WebCluster.Timeout);
            await Journal.AddAsync(http, "after-the-response");
        });
    }

    static void MapFailures(RouteGroupBuilder room)
    {
        var failing = room.MapGroup("").AddEndpointFilter(async (call, next) =>
        {
            ReportStatus(call.HttpContext);
            if (call.HttpContext.Request.Query.ContainsKey("started")) await StartResponseAsync(call.HttpContext);
            return await next(call);
        });
        failing.MapGet("/throw", _ => throw new InvalidOperationException("broken"));
        failing.MapGet("/throw-on-starting", (HttpResponse response) => response.OnStarting(() => throw new InvalidOperationException()));
        failing.MapGet("/bad", _ => throw new BadHttpRequestException("bad", StatusCodes.Status422UnprocessableEntity));
        failing.MapGet("/set-length", (HttpResponse response) =>
            response.WriteAsync(ErrorOf(() => response.Headers["Content-Length"] = "x")));
        failing.Map("/abort", (HttpContext http) => http.Abort());
        failing.MapGet("/reset", (HttpContext http) => http.Features.GetRequiredFeature<IHttpResetFeature>().Reset(11));
        failing.MapGet("/set-header", (string value, HttpResponse response) =>
            response.WriteAsync(ErrorOf(() => response.Headers["value"] = value)));
        failing.MapGet("/set-status", (HttpResponse response) => response.WriteAsync(ErrorOf(() => response.StatusCode = 400)));
        room.MapGet("/wait", WaitForAbortAsync);
        room.MapGet("/events", async http =>
        {
            http.Response.ContentType = "text/event-stream";
            await http.Response.WriteAsync("data: first\n\n");
            await WaitForAbortAsync(http);
        });
    }

    public static void ReportStatus(HttpContext http)
    {
        if (!http.Request.Query.ContainsKey("report")) return;
        http.Response.OnCompleted(() => Journal.AddAsync(http, $"completed-{http.Response.StatusCode}-{http.Response.HasStarted}"));
    }

    static async Task WaitForAbortAsync(HttpContext http)
    {
        ReportStatus(http);
        await Journal.AddAsync(http, "waiting");
        await Task.Delay(Timeout.Infinite, http.RequestAborted).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        await Journal.AddAsync(http, "aborted");
        if (http.Request.Query.ContainsKey("throw")) http.RequestAborted.ThrowIfCancellationRequested();
    }

    static async Task AbortWaitingAsync(TwinClient client, string request)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(client.Cancel);
        var response = client.OpenAsync(request, null, abort.Token);
        await client.Journal.UntilAsync("waiting");
        await abort.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => response);
    }

    static async Task AbortEventsAsync(TwinClient client)
    {
        using var response = await client.OpenAsync("GET events", null, client.Cancel);
        using var reader = new StreamReader(await response.Content.ReadAsStreamAsync(client.Cancel));
        client.Transcript.Add(await reader.ReadLineAsync(client.Cancel) ?? "closed");
    }
}
