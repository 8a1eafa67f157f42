using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Node.Loop;

namespace Gossip.Node.Tests.Loop;

public sealed class WatchersTests
{
    readonly Watchers watchers = new();
    ulong version;
    Watcher? waiting;

    [Fact]
    public void A_change_is_shown_at_once_however_many_turns_changed_nothing()
    {
        Assert.True(Turn(0, changes: true));
        for (var at = 1; at < 20; at++) Assert.False(Turn(at, changes: false));
        Assert.True(Turn(20, changes: true));
    }

    [Fact]
    public void Steady_changes_are_shown_once_a_pause_after_a_burst()
    {
        var shown = Enumerable.Range(0, 1000).Count(at => Turn(at, changes: true));

        Assert.Equal(Watchers.Burst + 1000 / Watchers.Pause.Milliseconds, shown);
        Assert.Equal(At(1000), watchers.Due); // the last change is not forgotten
    }

    /// <returns>Whether the watcher got a view.</returns>
    bool Turn(int millisecond, bool changes)
    {
        if (waiting is null or { Seen.Task.IsCompleted: true }) watchers.Add(waiting = new Watcher(version, CancellationToken.None));
        if (changes) version++;
        watchers.Touch();
        watchers.Show(now => new ClusterView(version, now.Wall, default, [], [], [], [], []), new Now(At(millisecond), default));
        return waiting.Seen.Task.IsCompleted;
    }

    static Instant At(int millisecond) => default(Instant) + TimeSpan.FromMilliseconds(millisecond);
}
