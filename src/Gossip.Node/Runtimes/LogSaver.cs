using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Streams;

namespace Gossip.Node.Runtimes;

/// <summary>Copies an ended pod's logs to the node's <see cref="LastLogs"/> and to a peer's. A failure never prevents a stop.</summary>
sealed class LogSaver(LastLogs store, PodCalls calls, TimeProvider time, Action<NodeNote> note)
{
    /// <summary>The pod's replacement may be waiting.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(5);

    static readonly TimeSpan SweepInterval = TimeSpan.FromHours(1);

    /// <summary>With long lines, a log is in memory up to its runtime's limit before it is trimmed.</summary>
    readonly SemaphoreSlim readers = new(4);

    public LastLogs Store => store;

    public async Task SaveAsync(IPodRuntime runtime, PodPlace pod, LogsToSave logs, CancellationToken cancel)
    {
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        timeout.CancelAfter(Timeout);
        await Task.WhenAll(logs.Containers.Select(SaveOneAsync)).ConfigureAwait(false);

        async Task SaveOneAsync(string container)
        {
            try
            {
                if (await ReadAsync(runtime, pod.Pod, container, timeout.Token).ConfigureAwait(false) is not { } lines) return;
                var now = new WallTime(time.GetUtcNow().ToUnixTimeMilliseconds());
                var log = new LastLog(logs.WasLost ? StampedLog.TimeOfLastLine(lines) ?? default : now, lines);
                store.Save(logs.Replica, container, log);
                if (logs.CopyTo is not { } peer) return;
                var replica = pod with { Pod = pod.Pod with { Pod = logs.Replica } };
                await CopyAsync(new SaveLogQuestion(replica, container), log, peer, timeout.Token).ConfigureAwait(false);
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException or PodAccessException
                or OperationCanceledException)
            {
                cancel.ThrowIfCancellationRequested();
                note(new NodeNote(NoteLevel.Information, "LastLogNotSaved", $"{pod.Pod}/{container}", error.Message));
            }
        }
    }

    public async Task SweepAsync(CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            try
            {
                store.Sweep();
            }
            catch (Exception error) when (error is IOException or UnauthorizedAccessException)
            {
                note(new NodeNote(NoteLevel.Warning, "LastLogsNotRemoved", "", error.Message));
            }
            await Task.Delay(SweepInterval, time, stop).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <returns>Null if the container has never started.</returns>
    async Task<byte[]?> ReadAsync(IPodRuntime runtime, PodRun pod, string container, CancellationToken cancel)
    {
        await readers.WaitAsync(cancel).ConfigureAwait(false);
        try
        {
            var last = await TryReadAsync(StampedLog.Query).ConfigureAwait(false);

            // One that crashes may have been restarted a moment ago, and not have written anything yet.
            return last is [] ? await TryReadAsync(StampedLog.Query with { Previous = true }).ConfigureAwait(false) ?? last : last;
        }
        finally
        {
            readers.Release();
        }

        async Task<byte[]?> TryReadAsync(LogQuery query)
        {
            using var output = new MemoryStream();
            try
            {
                await runtime.ReadLogsAsync(pod, container, query, output, cancel).ConfigureAwait(false);
            }
            catch (PodAccessException)
            {
                return null;
            }
            return StampedLog.Trim(output.GetBuffer().AsSpan(0, (int)output.Length)).ToArray();
        }
    }

    async Task CopyAsync(SaveLogQuestion request, LastLog log, (string Name, NodeAddress Address) peer, CancellationToken cancel)
    {
        var console = new PodConsole(new MemoryStream(log.ToBytes()), Stream.Null, Stream.Null, null);
        await calls.AskAsync(peer.Name, peer.Address, request, console, cancel).ConfigureAwait(false);
    }
}
