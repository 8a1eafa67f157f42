using Gossip.Node.Streams;

namespace Gossip.Node.Tests.Streams;

public sealed class WindowTests : IDisposable
{
    readonly InputChannel input;
    readonly OutputChannel output;
    readonly Queue<Action> onTheWay = [];
    long sent;

    public WindowTests()
    {
        input = new InputChannel(bytes => Later(() => Assert.True(output!.TryGrant(bytes))));
        output = new OutputChannel(
            data =>
            {
                sent += data.Length;
                var copy = data.ToArray();
                return Later(() => Assert.True(input.TryTake(copy)));
            },
            CancellationToken.None);
    }

    public void Dispose() => input.End();

    [Fact]
    public async Task A_reader_that_keeps_up_gets_wider_windows_up_to_the_limit()
    {
        List<long> perRoundTrip = [];
        var window = InputChannel.Window;
        for (var round = 0; round < 4; round++)
        {
            var before = sent;
            await output.WriteAsync(new byte[window]);
            perRoundTrip.Add(sent - before);
            Deliver();
            await input.ReadExactlyAsync(new byte[window]);
            Deliver();
            if (input.Widen() is not (> 0 and var added)) continue;
            Assert.True(output.TryWiden(added));
            window += added;
        }

        Assert.Equal([InputChannel.Window, 8 * InputChannel.Window, InputChannel.MaxWindow, InputChannel.MaxWindow], perRoundTrip);
        Assert.False(output.TryWiden(1));
    }

    [Fact]
    public async Task A_reader_that_lags_gets_no_wider_window()
    {
        await output.WriteAsync(new byte[InputChannel.Window]);
        Deliver();

        Assert.Equal(0, input.Widen());
        Assert.False(input.TryTake([1]));
    }

    ValueTask Later(Action arrival)
    {
        onTheWay.Enqueue(arrival);
        return default;
    }

    void Deliver()
    {
        while (onTheWay.TryDequeue(out var arrival)) arrival();
    }
}
