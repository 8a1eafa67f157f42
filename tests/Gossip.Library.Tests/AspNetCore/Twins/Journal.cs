using System.Collections.Concurrent;
using Gossip.Node;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip.AspNetCore.Tests.Twins;

/// <summary>What the hosts did for the requests of one client. A header of each request names the journal.</summary>
sealed class Journal : IDisposable
{
    public sealed record Entry(string Request, string Host, string Text);

    public const string IdHeader = "Journal", RequestHeader = "Request-Number";

    static readonly ConcurrentDictionary<string, Journal> ById = [];
    readonly ConcurrentQueue<Entry> entries = [];
    int openRequests;

    public Journal() => ById[Id] = this;

    public string Id { get; } = Guid.NewGuid().ToString("N");
    public IEnumerable<Entry> Entries => entries.ToArray().OrderBy(entry => entry.Request, StringComparer.Ordinal);
    public bool IsLocked { get; set; }
    public bool HasOpenRequests => Volatile.Read(ref openRequests) > 0;

    /// <summary>Set when the client has the response's headers. A reset that came sooner could discard them.</summary>
    public TaskCompletionSource HeadersReceived { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

    public static Journal? Of(HttpContext http) => ById.GetValueOrDefault(http.Request.Headers[IdHeader].ToString());

    public static Task AddAsync(HttpContext http, string text)
    {
        var host = http.RequestServices.GetRequiredService<IGossip>().Name;
        Of(http)?.entries.Enqueue(new Entry(http.Request.Headers[RequestHeader].ToString(), host, text));
        return Task.CompletedTask;
    }

    /// <summary>The first middleware. Its callback is the last of the app's to run.</summary>
    public static Task TrackAsync(HttpContext http, RequestDelegate next)
    {
        if (Of(http) is { } journal)
        {
            Interlocked.Increment(ref journal.openRequests);
            http.Response.OnCompleted(() => Task.FromResult(Interlocked.Decrement(ref journal.openRequests)));
        }
        return next(http);
    }

    public Task UntilAsync(string text) => WebCluster.UntilAsync($"'{text}'", () => entries.Any(entry => entry.Text == text));

    public void Dispose() => ById.TryRemove(Id, out _);
}
