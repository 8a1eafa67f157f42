using System.Diagnostics;
using System.Text.Json.Nodes;
using System.Threading.Channels;
using Gossip.Volumes.Peers;

namespace Gossip.Volumes.Moving;

/// <summary>The frames that tell how far a move is. A slow reader misses some, and never holds the move up.</summary>
sealed class MoveProgress
{
    public const string Copying = "copying", Waiting = "waiting", Stopping = "stopping", Syncing = "syncing", Committing = "committing",
        Cleaning = "cleaning";

    /// <summary>The state is repeated, so that a client can tell a long step from a lost node.</summary>
    static readonly TimeSpan MinGap = TimeSpan.FromMilliseconds(200), MaxGap = TimeSpan.FromSeconds(2);

    readonly Channel<State> states =
        Channel.CreateBounded<State>(new BoundedChannelOptions(32) { FullMode = BoundedChannelFullMode.DropOldest });
    State state = new(Copying, "", 0, 0);
    long reportedAt;

    /// <param name="detail">For people.</param>
    public void Begin(string phase, string detail, long total = 0)
    {
        if ((phase, detail) != (state.Phase, state.Detail)) states.Writer.TryWrite(state = new State(phase, detail, 0, total));
    }

    public void Add(long bytes) => Set(state.Copied + bytes, state.Total);

    public void Set(long copied, long total)
    {
        state = state with { Copied = copied, Total = total == 0 ? 0 : Math.Max(copied, total) };
        if (Stopwatch.GetElapsedTime(reportedAt) < MinGap) return;
        reportedAt = Stopwatch.GetTimestamp();
        states.Writer.TryWrite(state);
    }

    public void End() => states.Writer.TryComplete();

    /// <summary>Until <see cref="End"/>.</summary>
    public async Task SendAsync(VolumeChannel channel, CancellationToken cancel)
    {
        State? last = null;
        while (!states.Reader.Completion.IsCompleted)
        {
            using var gap = CancellationTokenSource.CreateLinkedTokenSource(cancel);
            gap.CancelAfter(MaxGap);
            await ((Task)states.Reader.WaitToReadAsync(gap.Token).AsTask()).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancel.ThrowIfCancellationRequested();
            if (states.Reader.TryRead(out var next)) last = next;
            else if (last is null || !gap.IsCancellationRequested) continue;
            var (phase, detail, copied, total) = last;
            var frame = new JsonObject { ["phase"] = phase, ["detail"] = detail, ["copied"] = copied, ["total"] = total };
            await channel.WriteAsync(frame, cancel);
        }
    }

    /// <param name="Total">0 if it is not known.</param>
    sealed record State(string Phase, string Detail, long Copied, long Total);
}
