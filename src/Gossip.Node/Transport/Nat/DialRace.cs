using System.Net.Sockets;

namespace Gossip.Node.Transport.Nat;

enum DialKind
{
    /// <summary>To the peer's address, as on a network without NAT.</summary>
    Plain,

    /// <summary>To an address that may or may not lead to the peer.</summary>
    Checked,
    Call,
    Relayed,
}

/// <summary>One way to get a connection to a peer.</summary>
/// <param name="Via">The address to dial, or the relay's.</param>
/// <param name="HeadStartMs">How long the next way waits for this one.</param>
sealed record DialWay(DialKind Kind, Core.Primitives.NodeAddress Via, int HeadStartMs)
{
    public bool IsSameAs(DialWay other) => Kind == other.Kind && Via == other.Via;
}

/// <summary>Starts one way after another, and takes the first that connects, as Happy Eyeballs does (RFC 8305).</summary>
static class DialRace
{
    /// <param name="headStartMs">How long the next way waits for this one, unless all that have started fail sooner.</param>
    /// <param name="isFinal">Whether this failure of this way ends the race.</param>
    /// <exception cref="SocketException">Every way has failed.</exception>
    public static async Task<(TWay Way, TConnection Connection)> RunAsync<TWay, TConnection>(
        List<TWay> ways, Func<TWay, int> headStartMs, Func<TWay, CancellationToken, Task<TConnection>> dial,
        Func<TWay, Exception, bool> isFinal, CancellationToken cancel)
        where TConnection : IDisposable
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var running = new List<Task<TConnection>>();
        var started = new List<Task<TConnection>>(); // in the order of the ways
        try
        {
            while (true)
            {
                cancel.ThrowIfCancellationRequested();
                if (started.Count < ways.Count)
                {
                    started.Add(dial(ways[started.Count], ended.Token));
                    running.Add(started[^1]);
                }
                if (running.Count == 0) throw Bridge.Unreachable();
                var headStart = Task.Delay(
                    started.Count < ways.Count ? headStartMs(ways[started.Count - 1]) : Timeout.Infinite, ended.Token);
                while (running.Count > 0 && !headStart.IsCompleted)
                {
                    await Task.WhenAny([headStart, .. running]).ConfigureAwait(false);
                    if (running.Find(attempt => attempt.IsCompleted) is not { } done) continue;
                    running.Remove(done);
                    var way = ways[started.IndexOf(done)];
                    var endsRace = done.Exception is { } error && isFinal(way, error.InnerException!);
                    if (done.IsCompletedSuccessfully || endsRace) return (way, await done.ConfigureAwait(false));
                }
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            foreach (var loser in running) _ = DiscardAsync(loser);
        }
    }

    static async Task DiscardAsync<TConnection>(Task<TConnection> connecting) where TConnection : IDisposable
    {
        await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (connecting.IsCompletedSuccessfully) (await connecting.ConfigureAwait(false)).Dispose();
    }
}
