using System.Collections.Concurrent;
using System.Diagnostics;
using System.Net.Sockets;
using System.Text;

namespace Gossip.EndToEnd.Machines;

/// <summary>People on one machine who call a page over and over, each time by a new connection. What failed is kept.</summary>
sealed class Callers : IAsyncDisposable
{
    const int Burst = 8; // a server of busybox lets 9 connections wait
    static readonly byte[] Question = "GET / HTTP/1.0\r\n\r\n"u8.ToArray();

    readonly ConcurrentQueue<(long Began, string Problem)> failures = [];
    readonly CancellationTokenSource stop = new();
    readonly Task calling;
    int answered;

    /// <param name="rate">Calls a second. None waits for the one before it.</param>
    public Callers(NetworkNamespace machine, string host, int port, int rate = 50) => calling = Task.Run(async () =>
    {
        List<Task> calls = [];
        for (var clock = Stopwatch.StartNew(); !stop.IsCancellationRequested; await Task.Delay(Math.Max(1, 1000 / rate)))
            for (var burst = 0; burst < Burst && calls.Count < clock.Elapsed.TotalSeconds * rate; burst++)
                calls.Add(CallAsync(machine, host, port));
        await Task.WhenAll(calls);
    });

    /// <summary>Calls that went well so far.</summary>
    public int Answered => Volatile.Read(ref answered);

    /// <summary>What went wrong with calls that began after that moment (<see cref="Stopwatch.GetTimestamp"/>).</summary>
    public string[] FailedSince(long moment) =>
        [.. failures.Where(one => one.Began > moment).Select(one => $"{Stopwatch.GetElapsedTime(moment, one.Began)}: {one.Problem}")];

    /// <summary>Goes on until so many more calls went well.</summary>
    public Task MoreAsync(int calls)
    {
        var before = Answered;
        return LocalCluster.UntilAsync($"{calls} more calls go well", () => Task.FromResult(Answered - before >= calls));
    }

    /// <summary>How long after that moment the last call began that failed.</summary>
    public TimeSpan LastFailureAfter(long moment) =>
        Stopwatch.GetElapsedTime(moment, failures.Select(one => one.Began).Append(moment).Max());

    /// <summary>Asks for the page on a connection that is open.</summary>
    /// <exception cref="IOException">The answer is no page.</exception>
    public static async Task AskAsync(Socket socket, CancellationToken cancel)
    {
        await socket.SendAsync(Question, cancel);
        using var reader = new StreamReader(new NetworkStream(socket));
        var answer = await reader.ReadToEndAsync(cancel);
        if (answer.Split(' ') is not [_, "200", ..]) throw new IOException($"{answer.Length} bytes of answer");
    }

    async Task CallAsync(NetworkNamespace machine, string host, int port)
    {
        var began = Stopwatch.GetTimestamp();
        try
        {
            using var patience = new CancellationTokenSource(TimeSpan.FromSeconds(5));
            using var socket = await machine.ConnectAsync(host, port, cancel: patience.Token);
            await AskAsync(socket, patience.Token);
            Interlocked.Increment(ref answered);
        }
        catch (Exception failed) when (failed is IOException or SocketException or OperationCanceledException)
        {
            failures.Enqueue((began, failed.Message));
        }
    }

    public async ValueTask DisposeAsync()
    {
        await stop.CancelAsync();
        await calling;
        stop.Dispose();
    }
}
