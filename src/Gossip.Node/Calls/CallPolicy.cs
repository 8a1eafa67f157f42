using System.Collections.Immutable;
using System.Net;

namespace Gossip.Node.Calls;

/// <summary>How long a call waits for its target. The default value never waits.</summary>
/// <param name="WhileRefused">For a target that has had destinations since the call began, of which none accepts it.</param>
readonly record struct WaitLimits(TimeSpan Total, TimeSpan WhileRefused);

/// <summary>Try one of the candidates, or else fail, or else wait for a change for at most so long.</summary>
readonly record struct CallStep(ImmutableArray<Destination> Candidates, string? Failure = null, TimeSpan Wait = default);

/// <summary>Decides whether one call tries, waits or fails. It reads no clock and does no I/O.</summary>
sealed class CallPolicy
{
    /// <summary>A request may be what crashes its servers, so it reaches at most three. A single server gets it twice.</summary>
    const int MinSends = 2, MaxSends = 3;

    /// <summary>Nothing signals that a server has begun to listen.</summary>
    static readonly TimeSpan MinRetryDelay = TimeSpan.FromMilliseconds(25), MaxRetryDelay = TimeSpan.FromMilliseconds(250);

    /// <summary>A server that has broken a connection may be stopping, so its last chance waits for a successor.</summary>
    static readonly TimeSpan ResendDelay = TimeSpan.FromSeconds(1);

    /// <summary>A timer ends a shorter wait at once, so the call would spin until a test cluster's clock moved, which is never.</summary>
    static readonly TimeSpan MinWait = TimeSpan.FromMilliseconds(1);

    HashSet<EndPoint>? tried;
    TimeSpan? waitingSince, refusedSince;
    int sends;
    bool hasSeenStart;

    public CallStep Next(ImmutableArray<Destination> destinations, WaitLimits limits, TimeSpan now)
    {
        if (sends >= Math.Clamp(destinations.Length, MinSends, MaxSends)) return new([], $"the connection broke {sends} times");
        var untried = tried is null ? destinations : destinations.RemoveAll(one => tried.Contains(one.At));
        if (!untried.IsEmpty) return new(untried);

        tried = null;
        waitingSince ??= now;
        var left = waitingSince.Value + limits.Total - now;
        if (destinations.IsEmpty)
        {
            hasSeenStart = true;
            refusedSince = null;
            return left >= MinWait ? new([], Wait: left) : new([], $"it was not ready within {limits.Total.TotalSeconds} s");
        }

        // A server that has only just started may be slow to open the called port.
        refusedSince ??= now;
        var refusedFor = now - refusedSince.Value;
        if (left <= TimeSpan.Zero || !hasSeenStart && refusedFor >= limits.WhileRefused) return new([], "it accepts no connection");
        if (sends > 0) return new([], Wait: ResendDelay);
        return new([], Wait: TimeSpan.FromTicks(Math.Clamp(refusedFor.Ticks / 16, MinRetryDelay.Ticks, MaxRetryDelay.Ticks)));
    }

    /// <param name="wasSent">The server may have begun to handle the request.</param>
    public void OnFailed(Destination destination, bool wasSent)
    {
        tried ??= [];
        tried.Add(destination.At);
        if (wasSent) sends++;
    }
}
