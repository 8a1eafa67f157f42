using Gossip.Simulation.Registers;

namespace Gossip.Simulation.Tests.Registers;

/// <summary>The checker itself: histories of which people can say whether one order explains them.</summary>
public class HistoryTests
{
    static Call Made(CallKind kind, int begin, int end, CallEnd outcome, string? @if = null, string? put = null, string? found = null)
    {
        var call = new Call(kind, @if, put, TimeSpan.FromSeconds(begin));
        if (outcome != CallEnd.Unknown) call.Answer(outcome, TimeSpan.FromSeconds(end), found);
        return call;
    }

    static Call Create(int begin, int end, string put, CallEnd outcome = CallEnd.Done) =>
        Made(CallKind.Create, begin, end, outcome, put: put);

    static Call Read(int begin, int end, string? found) => Made(CallKind.Read, begin, end, CallEnd.Done, found: found);

    [Fact]
    public void Calls_that_overlap_may_have_any_order() =>
        Assert.Null(History.Check([Create(0, 10, "a"), Read(1, 2, null), Read(3, 4, "a"), Create(1, 9, "b", CallEnd.Exists)]));

    [Fact]
    public void What_was_seen_is_not_gone_again() =>
        Assert.NotNull(History.Check([Create(0, 10, "a"), Read(1, 2, "a"), Read(3, 4, null)]));

    [Fact]
    public void What_was_written_is_read_afterwards() => Assert.NotNull(History.Check([Create(0, 1, "a"), Read(2, 3, null)]));

    [Fact]
    public void Of_two_who_replace_the_same_one_wins()
    {
        Call Replace(string put, CallEnd outcome) => Made(CallKind.Replace, 2, 9, outcome, "a", put);
        Assert.Null(History.Check([Create(0, 1, "a"), Replace("b", CallEnd.Done), Replace("c", CallEnd.Conflict)]));
        Assert.NotNull(History.Check([Create(0, 1, "a"), Replace("b", CallEnd.Done), Replace("c", CallEnd.Done)]));
    }

    [Fact]
    public void A_call_without_an_answer_was_done_at_any_time_or_never()
    {
        var lost = Create(0, 0, "a", CallEnd.Unknown);
        Assert.Null(History.Check([lost, Read(5, 6, null)]));
        Assert.Null(History.Check([lost, Read(5, 6, null), Read(7, 8, "a")]));
        Assert.NotNull(History.Check([lost, Read(5, 6, "a"), Read(7, 8, null)]));
    }
}
