using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Node.Streams;

namespace Gossip.Node.Tests.Streams;

/// <summary>A node of 0.4.0 does not confirm a relayed connection. Nor does any node confirm a command, which stands in for one.</summary>
public sealed class OlderRelayTests : SessionFixture
{
    readonly TaskCompletionSource<int> connected = new(TaskCreationOptions.RunContinuationsAsynchronously);

    [Fact]
    public async Task Silence_counts_as_a_connection()
    {
        Stub.Exec = (_, _, _) => connected.Task;
        Assert.Equal(0, await RelayAsync(Calls, TimeSpan.FromMilliseconds(1)));
    }

    [Fact]
    public async Task After_a_refusal_the_caller_can_try_again()
    {
        await Assert.ThrowsAsync<PodAccessException>(() => RelayAsync(Calls, Patience));
        Assert.False(connected.Task.IsCompleted);
    }

    [Fact]
    public async Task The_time_to_reach_the_node_is_no_silence()
    {
        var handshake = new TaskCompletionSource<SealedConnection>();
        var relay = RelayAsync(new PodCalls((_, _) => handshake.Task), TimeSpan.Zero);

        handshake.SetException(new ConnectionLost("it does not respond"));

        await Assert.ThrowsAsync<PodAccessException>(() => relay);
        Assert.False(connected.Task.IsCompleted);
    }

    Task<int> RelayAsync(PodCalls calls, TimeSpan refusalTime)
    {
        var request = new ExecQuestion(Place, "main", ["it"], false, false);
        var console = Quiet() with { OnConnected = OnConnected };
        return calls.AskAsync("b", B.Address, request, console, refusalTime, default).WaitAsync(Patience);
    }

    ValueTask OnConnected()
    {
        connected.SetResult(0);
        return default;
    }
}
