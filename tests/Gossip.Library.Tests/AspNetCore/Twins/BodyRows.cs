using System.Buffers;
using System.Net;
using System.Security.Cryptography;
using System.Text;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Mvc;
using Microsoft.AspNetCore.Routing;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>What the server itself does with the bodies of requests and responses.</summary>
static class BodyRows
{
    public const int MaxBodySize = 200_000;

    const string Chunked = "Transfer-Encoding: chunked", Expect = "Expect: 100-continue";

    /// <summary>Above the 30 KB that ASP.NET buffers in memory.</summary>
    public static readonly byte[] Small = Letters(100_000);

    static readonly byte[] AboveLimit = Letters(MaxBodySize + 1);

    /// <summary>More than the socket buffers hold, so an echo stalls unless both directions flow at once.</summary>
    static readonly byte[] Large = Letters(16_000_000);

    public static TwinRow[] All => [.. Uploads, .. Limits, .. Downloads];

    static TwinRow[] Uploads =>
    [
        new("upload", "POST digest", Small, Transcript.Digest(Small), "length=100000 body=True"),
        new("upload of unknown length", client => client.SendAsync("POST digest", Streamed(Small)), Transcript.Digest(Small), "length= "),
        new("GET with a body", "GET digest", Small, Transcript.Digest(Small)),
        new("GET without a body", "GET digest", "[0 bytes", "body=False"),
        new("request trailers",
            client => client.PostRawAsync("request-trailers", $"{Chunked}\r\nTrailer: Sum", "1\r\na\r\n0\r\nSum: 42\r\n\r\n"),
            "[42]") { Versions = [1] },
        new("invalid chunk", client => client.PostRawAsync("digest", Chunked, "1\r\na\r\nxyz\r\n"), "400 Bad Request") { Versions = [1] },
        new("100-continue", $"POST digest\n{Expect}", Small, Transcript.Digest(Small)),
        new("no 100-continue for an unread body", client => client.PostRawAsync("reject", $"{Expect}\r\nContent-Length: 9", ""),
            "400 Bad Request", "[no space]") { Versions = [1] },
        new("early response on HTTP 1.1", client => client.PostRawAsync("reject", "Content-Length: 100000", "the start"),
            "400 Bad Request", "[no space]") { Versions = [1] },
        new("early response on HTTP 2", client => client.SendAsync("POST reject", Unfinished()), "400", "[no space]") { Versions = [2] },
        new("echo on HTTP 1.1", client => client.PostRawAsync("echo", $"Content-Length: {Large.Length}", Encoding.ASCII.GetString(Large)),
            Transcript.Digest(Large)) { Versions = [1] },
        new("echo on HTTP 2", client => client.SendAsync("POST echo", Streamed(Large)), Transcript.Digest(Large)) { Versions = [2] },
        new("client aborts its upload", AbortUploadAsync, "reading read-failed"),
        new("synchronous IO", "POST sync?allow=false", [1], "[InvalidOperationException InvalidOperationException]"),
        new("synchronous IO allowed", "POST sync?allow=true", [1], "[!allowed allowed]"),
    ];

    // A client that waits for 100-continue is not still sending when the server closes the connection.
    static TwinRow[] Limits =>
    [
        new("server's body limit", $"POST digest\n{Expect}", AboveLimit, " 413 "),
        new("body limit raised by metadata", "POST raised", AboveLimit, Transcript.Digest(AboveLimit)),
        new("body limit lowered by metadata", $"POST lowered\n{Expect}", Small, " 413 "),
        new("body limit raised by the handler", "POST limit/300000", AboveLimit, Transcript.Digest(AboveLimit)),
        new("body limit lowered by the handler", $"POST limit/10\n{Expect}", Small, " 413 "),
        new("body limit for a small body", client => client.PostRawAsync("lowered", "Content-Length: 11", "0123456789a"), " 413 ")
        {
            Versions = [1],
        },
        new("body limit for a small body that is late", client => client.PostRawAsync("lowered", "Content-Length: 11", "0"), " 413 ")
        {
            Versions = [1],
        },
        new("body limit for chunks", client => client.PostRawAsync("lowered", Chunked, "10\r\n0123456789abcdef\r\n0\r\n\r\n"), " 413 ")
        {
            Versions = [1],
        },
    ];

    static TwinRow[] Downloads =>
    [
        new("file", "GET file", "Content-Length: 10", "[0123456789]"),
        new("HEAD of a file", "HEAD file", "Content-Length: 10", "body []"),
        new("range", "GET file\nRange: bytes=2-4", "206 Partial Content", "Content-Range: bytes 2-4/10", "[234]"),
        new("range beyond the end", "GET file\nRange: bytes=20-", " 416 "),
        new("unchanged file", "GET file\nIf-None-Match: \"1\"", "304 Not Modified"),
        new("SendFile", "GET send-file", "[345]"),
        new("unflushed BodyWriter", "GET unflushed", "[unflushed]"),
        new("body in a 204", "GET no-content", "204 No Content", "InvalidOperationException"),
        new("more than Content-Length", "GET length/2", "500 Internal Server Error"),
        new("less than Content-Length", "GET length/9", "Content-Length: 9", "failed"),
        new("Content-Length without a body", "GET only-length", "500 Internal Server Error"),
    ];

    public static void Map(RouteGroupBuilder room, string file)
    {
        MapUploads(room);
        room.Map("/file", () => Results.File(file, "text/plain", entityTag: new("\"1\""), enableRangeProcessing: true));
        room.MapGet("/send-file", http => http.Response.SendFileAsync(file, 3, 3));
        room.MapGet("/unflushed", (HttpResponse response) => response.BodyWriter.Write("unflushed"u8));
        room.MapGet("/no-content", async http =>
        {
            http.Response.StatusCode = StatusCodes.Status204NoContent;
            var error = await Record.ExceptionAsync(() => http.Response.WriteAsync("body"));
            await Journal.AddAsync(http, error?.GetType().Name ?? "written");
        });
        room.MapGet("/length/{length}", async (int length, HttpContext http) =>
        {
            http.Response.ContentLength = length;
            await http.Response.Body.WriteAsync("four"u8.ToArray());
            await ServerRows.StartResponseAsync(http);
        });
        room.MapGet("/only-length", (HttpContext http) =>
        {
            ServerRows.ReportStatus(http);
            http.Response.ContentLength = 9;
        });
    }

    static void MapUploads(RouteGroupBuilder room)
    {
        room.Map("/digest", DigestAsync);
        room.MapPost("/raised", DigestAsync).WithMetadata(new RequestSizeLimitAttribute(2 * MaxBodySize));
        room.MapPost("/lowered", DigestAsync).WithMetadata(new RequestSizeLimitAttribute(10));
        room.MapPost("/limit/{size}", (int size, HttpContext http) =>
        {
            http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = size;
            return DigestAsync(http.Request);
        });
        room.MapPost("/request-trailers", async (HttpRequest request) =>
        {
            await request.Body.CopyToAsync(Stream.Null);
            return Results.Text(request.GetTrailer("Sum").ToString());
        });
        room.MapPost("/reject", () => Results.Text("no space", statusCode: 400));
        room.MapPost("/echo", http =>
        {
            http.Response.ContentLength = http.Request.ContentLength;
            return http.Request.Body.CopyToAsync(http.Response.Body);
        }).WithMetadata(new DisableRequestSizeLimitAttribute());
        room.MapPost("/read", async http =>
        {
            await http.Request.Body.ReadExactlyAsync(new byte[1]);
            await Journal.AddAsync(http, "reading");
            var error = await Record.ExceptionAsync(() => http.Request.Body.CopyToAsync(Stream.Null));
            await Journal.AddAsync(http, error is IOException or OperationCanceledException ? "read-failed" : $"read-ended {error}");
        });
        room.MapPost("/sync", (bool allow, HttpContext http) =>
        {
            if (allow) http.Features.GetRequiredFeature<IHttpBodyControlFeature>().AllowSynchronousIO = true;
            var read = ServerRows.ErrorOf(() => http.Request.Body.ReadByte());
            var write = ServerRows.ErrorOf(() => http.Response.Body.Write("!"u8));
            return http.Response.WriteAsync($"{read} {write}");
        });
    }

    static async Task<IResult> DigestAsync(HttpRequest request)
    {
        var canHaveBody = request.HttpContext.Features.Get<IHttpRequestBodyDetectionFeature>()?.CanHaveBody;
        using var body = new MemoryStream();
        try
        {
            await request.Body.CopyToAsync(body);
        }
        catch (BadHttpRequestException error)
        {
            return Results.Text(error.Message, statusCode: error.StatusCode);
        }
        return Results.Text($"{Transcript.Digest(body.ToArray())} length={request.ContentLength} body={canHaveBody}");
    }

    static async Task AbortUploadAsync(TwinClient client)
    {
        using var abort = CancellationTokenSource.CreateLinkedTokenSource(client.Cancel);
        var response = client.OpenAsync("POST read", Unfinished(), abort.Token);
        await client.Journal.UntilAsync("reading");
        await abort.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => response);
    }

    static byte[] Letters(int count) => RandomNumberGenerator.GetItems("abcdefghijklmnop"u8, count);

    static DuplexContent Streamed(byte[] bytes) => new(bytes, ends: true);

    static DuplexContent Unfinished() => new([1, 2, 3], ends: false);

    /// <summary>With its own types of content, HttpClient returns no response before it has sent the body.</summary>
    sealed class DuplexContent(byte[] bytes, bool ends) : HttpContent
    {
        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => throw new NotSupportedException();

        protected override async Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancel)
        {
            await stream.WriteAsync(bytes, cancel);
            await stream.FlushAsync(cancel);
            if (!ends) await Task.Delay(Timeout.Infinite, cancel);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }
    }
}
