using Gossip.Core.Ports;
using Gossip.Node;

namespace Gossip.EntityFrameworkCore;

/// <summary>Why this host cannot move the jobs of one outbox to their queues. Thread-safe.</summary>
sealed class OutboxHealth(string context) : IHealthSource
{
    /// <summary>For the relay's start, and for a query. An execution strategy may retry for minutes before it reports an error.</summary>
    static readonly TimeSpan Grace = TimeSpan.FromSeconds(10);

    readonly Lock gate = new();
    readonly SortedDictionary<string, string> errorsByQueue = new(StringComparer.Ordinal);
    string? readError;
    bool isRelaying;
    long? absentSince;
    long? queryStarted;

    public bool HasErrors
    {
        get
        {
            lock (gate) return readError is not null || errorsByQueue.Count > 0;
        }
    }

    public HealthProblem? Check(TimeProvider time)
    {
        lock (gate) return Cause(time) is { } cause ? new HealthProblem("OutboxStuck", $"the outbox of {context} {cause}") : null;
    }

    public void SetRelaying(bool value)
    {
        lock (gate)
        {
            isRelaying = value;
            absentSince = null;
        }
    }

    /// <param name="timestamp">Null when the query has ended.</param>
    public void SetQueryStart(long? timestamp)
    {
        lock (gate) queryStarted = timestamp;
    }

    public void OnReadFailed(string error)
    {
        lock (gate) readError = error;
    }

    /// <param name="queues">Those with rows. The rows of the others were deleted, or moved by another host.</param>
    public void OnRead(List<string> queues)
    {
        lock (gate)
        {
            readError = null;
            foreach (var emptied in errorsByQueue.Keys.Except(queues).ToList()) errorsByQueue.Remove(emptied);
        }
    }

    /// <param name="error">Null if all of the queue's rows were moved.</param>
    public void OnMoved(string queue, string? error)
    {
        lock (gate)
        {
            if (error is null) errorsByQueue.Remove(queue);
            else errorsByQueue[queue] = error;
        }
    }

    string? Cause(TimeProvider time)
    {
        if (!isRelaying)
        {
            absentSince ??= time.GetTimestamp();
            return time.GetElapsedTime(absentSince.Value) < Grace ? null
                : "has no relay on this host. The relay is a hosted service, and starts once the host has joined its cluster";
        }
        if (readError is not null) return $"cannot be read ({readError}). Check that the database is up and migrated";
        if (queryStarted is { } started && time.GetElapsedTime(started) >= Grace)
            return $"has not responded for {Grace.TotalSeconds} s. Check that the database is up, and that no transaction locks the table";
        return errorsByQueue.Select(stuck => $"has jobs for {stuck.Key} that cannot be moved ({stuck.Value}). They are retried")
            .FirstOrDefault();
    }
}
