using System.IO.Pipelines;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Http.Features;
using Microsoft.AspNetCore.WebUtilities;

namespace Gossip.AspNetCore;

/// <summary>
/// Passes the app's response callbacks to the server, and remembers them so that a first pass can run them early. They also dispose the
/// request's services, which may hold a lock that the second pass needs.
/// </summary>
sealed class ResponseCallbacks(IHttpResponseFeature server, ArrivedRequest request) : IHttpResponseFeature
{
    Callback? lastOnStarting, lastOnCompleted;

    public bool IsEmpty => lastOnStarting is null && lastOnCompleted is null;
    public bool HasStarted => server.HasStarted;
    public int StatusCode { get => server.StatusCode; set => server.StatusCode = value; }
    public string? ReasonPhrase { get => server.ReasonPhrase; set => server.ReasonPhrase = value; }
    public IHeaderDictionary Headers { get => server.Headers; set => server.Headers = value; }

    [Obsolete("Use IHttpResponseBodyFeature.Stream.")]
    public Stream Body { get => server.Body; set => server.Body = value; }

    public void OnStarting(Func<object, Task> callback, object state)
    {
        lastOnStarting = new Callback(callback, state, lastOnStarting);
        server.OnStarting(Callback.RunOnceAsync, lastOnStarting);
    }

    public void OnCompleted(Func<object, Task> callback, object state)
    {
        if (state is FileBufferingReadStream buffer) request.Body?.OnBuffering(buffer);
        // The body is still to be forwarded, and completing a reader disposes its stream.
        if (state is FileBufferingReadStream or PipeReader)
        {
            server.OnCompleted(callback, state);
            return;
        }
        lastOnCompleted = new Callback(callback, state, lastOnCompleted);
        server.OnCompleted(Callback.RunOnceAsync, lastOnCompleted);
    }

    /// <summary>Runs them in the server's order, so each still has its services.</summary>
    public async Task RunNowAsync(RoutingErrors errors)
    {
        while ((Pop(ref lastOnStarting) ?? Pop(ref lastOnCompleted)) is { } callback)
            try
            {
                await Callback.RunOnceAsync(callback);
            }
            catch (Exception error)
            {
                errors.LogFirstPassFailed(error);
            }

        // Whatever needs services from now on gets a new scope.
        request.Http.Features.Set<IServiceProvidersFeature>(null);
    }

    static Callback? Pop(ref Callback? last)
    {
        var popped = last;
        last = last?.Previous;
        return popped;
    }

    sealed class Callback(Func<object, Task> run, object state, Callback? previous)
    {
        bool hasRun;

        public Callback? Previous => previous;

        public static Task RunOnceAsync(object callback) => ((Callback)callback).RunAsync();

        Task RunAsync()
        {
            if (hasRun) return Task.CompletedTask;
            hasRun = true;
            return run(state);
        }
    }
}
