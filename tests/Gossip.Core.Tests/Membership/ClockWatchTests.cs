using Gossip.Core.Membership;
using Gossip.Core.Primitives;

namespace Gossip.Core.Tests.Membership;

public sealed class ClockWatchTests
{
    static readonly Now Now = new(default, new WallTime(1_790_000_000_000));

    readonly MemberTable table = new();

    /// <summary>So many others answer in turn, each with its own error; how far the node thinks that it is ahead then.</summary>
    TimeSpan After(ClockWatch watch, params TimeSpan[] others)
    {
        for (var i = 0; i < others.Length; i++)
            table.Set(new Member(
                SwimNet.Card($"other-{i}", SwimNet.AddressOf(i)), new Incarnation(1, 0), MemberState.Alive, default, Capacity.Unknown));
        for (var round = 0; round < 5; round++)
            for (var i = 0; i < others.Length; i++)
                watch.Take(NodeId.Of($"other-{i}"), new WallTime(Now.Wall.UnixMilliseconds + (long)others[i].TotalMilliseconds), Now);
        return watch.Ahead;
    }

    [Fact]
    public void The_one_that_is_off_finds_it_and_the_others_do_not()
    {
        var month = TimeSpan.FromDays(30);
        Assert.Equal(month, After(new ClockWatch(table), -month, -month, -month));
        Assert.Equal(TimeSpan.Zero, After(new ClockWatch(table), month, TimeSpan.Zero, TimeSpan.Zero));
        Assert.Equal(-month, After(new ClockWatch(table), month));
    }

    [Fact]
    public void A_clock_that_was_set_right_is_right()
    {
        var watch = new ClockWatch(table);
        var hour = TimeSpan.FromHours(1);
        Assert.Equal(-hour, After(watch, hour, hour));
        Assert.Equal(TimeSpan.Zero, After(watch, TimeSpan.Zero, TimeSpan.Zero));
    }

    [Fact]
    public void Late_answers_and_small_errors_say_nothing() =>
        Assert.Equal(TimeSpan.Zero, After(
            new ClockWatch(table), TimeSpan.FromMilliseconds(400), TimeSpan.FromMilliseconds(-300), TimeSpan.FromSeconds(-4)));

    [Theory]
    [InlineData(30 * 86400.0, "30 days ahead of")]
    [InlineData(-1.5, "1.5 s behind")]
    public void It_is_told_in_words(double seconds, string words) =>
        Assert.Equal(words, Capacity.Tell(TimeSpan.FromSeconds(seconds)));

    [Theory]
    [InlineData(new[] { 100, 100 }, 1, 101)]
    [InlineData(new[] { 100, 100 }, 60, 160)]
    [InlineData(new[] { -100, -100 }, 1, -99)]
    [InlineData(new[] { -100, -100 }, 60, 60)]
    [InlineData(new[] { -100 }, 1, 1)]
    [InlineData(new[] { 100 }, 1, 101)]
    [InlineData(new int[0], 1, 1)]
    public void The_agreed_time_is_that_of_most_and_in_doubt_the_later(int[] othersAhead, int silentFor, int seconds)
    {
        var watch = new ClockWatch(table);
        After(watch, [.. othersAhead.Select(ahead => TimeSpan.FromSeconds(ahead))]);
        Assert.Equal(At(seconds), watch.Agreed(new Now(Now.Monotonic + TimeSpan.FromSeconds(silentFor), At(silentFor))));

        static WallTime At(int second) => new(Now.Wall.UnixMilliseconds + 1000 * second);
    }
}
