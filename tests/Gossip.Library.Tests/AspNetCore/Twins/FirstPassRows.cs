using System.IO.Compression;
using System.Security.Cryptography;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.Routing;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>What middleware before routing leaves behind on the receiving host.</summary>
static class FirstPassRows
{
    /// <summary>Above what is kept without the app's buffering, also when it is compressed.</summary>
    static readonly byte[] Large = RandomNumberGenerator.GetBytes(2 << 20);

    public static TwinRow[] All =>
    [
        new("lock of a scoped service", "GET text?lock=scoped", "[GET on owner]"),
        new("lock that is registered for disposal", "GET text?lock=registered", "[GET on owner]"),
        new("lock that OnCompleted releases", "GET text?lock=callback", "[GET on owner]"),
        new("changed trace identifier", "GET prefixes?prefix", "[1]"),
        new("large buffered body that is logged", "POST digest?unlimited&buffer&early-logging\nContent-Type: text/plain", Large,
            Transcript.Digest(Large)),
        new("large buffered body that is decompressed", "POST digest?unlimited&buffer\nContent-Encoding: gzip", Zip(Large),
            Transcript.Digest(Large)) { NeedsExplicitRouting = true },
    ];

    public static void AddServices(IServiceCollection services) => services.AddScoped<Lease>();

    public static void Map(RouteGroupBuilder room) => room.MapGet("/prefixes", (HttpContext http) => http.TraceIdentifier.Count('/'));

    public static Task RaiseLimitAsync(HttpContext http, RequestDelegate next)
    {
        http.Features.GetRequiredFeature<IHttpMaxRequestBodySizeFeature>().MaxRequestBodySize = 2 * Large.Length;
        return next(http);
    }

    public static async Task BufferAsync(HttpContext http, RequestDelegate next)
    {
        http.Request.EnableBuffering();
        await http.Request.Body.CopyToAsync(Stream.Null);
        http.Request.Body.Position = 0;
        await next(http);
    }

    public static Task PrefixAsync(HttpContext http, RequestDelegate next)
    {
        http.TraceIdentifier = $"shop/{http.TraceIdentifier}";
        return next(http);
    }

    public static Task LockAsync(HttpContext http, RequestDelegate next)
    {
        var how = http.Request.Query["lock"];
        var lease = how == "scoped" ? http.RequestServices.GetRequiredService<Lease>() : new Lease();
        lease.Take(Journal.Of(http)!);
        if (how == "registered") http.Response.RegisterForDispose(lease);
        if (how == "callback") http.Response.OnCompleted(() => lease.DisposeAsync().AsTask());
        http.Response.OnStarting(() =>
        {
            http.Response.Headers["held"] = $"{lease.IsHeld}";
            return Task.CompletedTask;
        });
        return next(http);
    }

    static byte[] Zip(byte[] bytes)
    {
        using var zipped = new MemoryStream();
        using (var zip = new GZipStream(zipped, CompressionLevel.NoCompression)) zip.Write(bytes);
        return zipped.ToArray();
    }

    /// <summary>A lock that all hosts share. It throws where a real one would deadlock.</summary>
    sealed class Lease : IDisposable, IAsyncDisposable
    {
        Journal? journal;

        public bool IsHeld => journal is not null;

        public void Take(Journal shared)
        {
            Assert.False(shared.IsLocked);
            shared.IsLocked = true;
            journal = shared;
        }

        public void Dispose()
        {
            journal?.IsLocked = false;
            journal = null;
        }

        public ValueTask DisposeAsync()
        {
            Dispose();
            return default;
        }
    }
}
