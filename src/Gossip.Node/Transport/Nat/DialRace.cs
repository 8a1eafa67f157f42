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
    sealed record Attempt(DialWay Way, Task<TcpConnection> Connecting);

    /// <param name="isFinal">Whether this failure of this way ends the race.</param>
    /// <exception cref="SocketException">Every way has failed.</exception>
    public static async Task<(DialWay Way, TcpConnection Connection)> RunAsync(
        List<DialWay> ways, Func<DialWay, CancellationToken, Task<TcpConnection>> dial, Func<DialWay, Exception, bool> isFinal,
        CancellationToken cancel)
    {
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var running = new List<Attempt>();
        try
        {
            for (var next = 0; ;)
            {
                cancel.ThrowIfCancellationRequested();
                if (next < ways.Count) running.Add(new Attempt(ways[next], dial(ways[next++], ended.Token)));
                if (running.Count == 0) throw Bridge.Unreachable();
                var headStart = Task.Delay(next < ways.Count ? ways[next - 1].HeadStartMs : Timeout.Infinite, ended.Token);
                while (running.Count > 0 && !headStart.IsCompleted)
                {
                    await Task.WhenAny([headStart, .. running.Select(attempt => attempt.Connecting)]).ConfigureAwait(false);
                    if (running.Find(attempt => attempt.Connecting.IsCompleted) is not { } done) continue;
                    running.Remove(done);
                    var endsRace = done.Connecting.Exception is { } error && isFinal(done.Way, error.InnerException!);
                    if (done.Connecting.IsCompletedSuccessfully || endsRace) return (done.Way, await done.Connecting.ConfigureAwait(false));
                }
            }
        }
        finally
        {
            await ended.CancelAsync().ConfigureAwait(false);
            foreach (var loser in running) _ = DiscardAsync(loser.Connecting);
        }
    }

    static async Task DiscardAsync(Task<TcpConnection> connecting)
    {
        await ((Task)connecting).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (connecting.IsCompletedSuccessfully) (await connecting.ConfigureAwait(false)).Dispose();
    }
}
