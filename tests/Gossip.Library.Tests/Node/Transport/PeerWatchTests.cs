using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Node.Sealing;
using Gossip.Node.Transport;

namespace Gossip.Node.Tests.Transport;

/// <summary>Which ends of a watch prove that the peer's process has ended.</summary>
public sealed class PeerWatchTests : IDisposable
{
    readonly Keyring keyring = Keyring.Generate();
    readonly SealContext context = SealContext.ForDatagrams("home");
    readonly Arrivals atWatcher = new(), atPeer = new();
    readonly CancellationTokenSource stopWatcher = new(), stopPeer = new();
    readonly Socket listener = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
    readonly PeerWatch watch;

    public PeerWatchTests()
    {
        listener.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        listener.Listen();
        var address = ((IPEndPoint)listener.LocalEndPoint!).ToNodeAddress();
        watch = new PeerWatch(address, () => address, context, () => keyring, atWatcher);
    }

    public void Dispose()
    {
        stopWatcher.Cancel();
        stopPeer.Cancel();
        listener.Dispose();
        stopWatcher.Dispose();
        stopPeer.Dispose();
    }

    [Fact]
    public async Task An_orderly_close_and_a_refusal_are_reported()
    {
        TestSystem.RequireLinux("Windows does not refuse connections in time");
        _ = watch.RunAsync(stopWatcher.Token);
        var peer = await AcceptAsync();

        listener.Dispose();
        peer.Socket.Shutdown(SocketShutdown.Send);

        Assert.Equal(StreamFailure.ClosedAndRefused, (await atWatcher.FailureAsync()).Why);
    }

    [Theory]
    [InlineData("closes", true)]
    [InlineData("closes behind a proxy", false)]
    [InlineData("is reset", false)]
    [InlineData("stops its transport", false)]
    public async Task Only_the_orderly_close_of_a_direct_connection_counts(string end, bool counts)
    {
        if (end == "is reset") TestSystem.RequireUnix("fast failover, which a reset must not trigger");
        var outcome = watch.WatchOnceAsync(stopWatcher.Token);
        var peer = await AcceptAsync(isProxied: end == "closes behind a proxy");

        if (end == "is reset") peer.Socket.Close(timeout: 0);
        else if (end == "stops its transport") await stopPeer.CancelAsync();
        else peer.Socket.Shutdown(SocketShutdown.Send);

        Assert.Equal(counts ? PeerWatch.Outcome.Closed : PeerWatch.Outcome.Unproven, await outcome.WaitAsync(TestTimeout.Hang));
    }

    [Theory]
    [InlineData(0)]
    [InlineData(SealContext.ChallengeLength)]
    [InlineData(200)]
    public async Task A_close_without_the_sealed_confirmation_does_not_count(int bytesSent)
    {
        var outcome = watch.WatchOnceAsync(stopWatcher.Token);
        using var peer = await listener.AcceptAsync();

        await peer.SendAsync(new byte[bytesSent]);
        peer.Shutdown(SocketShutdown.Send);

        Assert.Equal(bytesSent == 0 ? PeerWatch.Outcome.Dropped : PeerWatch.Outcome.Unproven, await outcome.WaitAsync(TestTimeout.Hang));
    }

    [Fact]
    public async Task A_watcher_ends_with_a_reset()
    {
        _ = watch.WatchOnceAsync(stopWatcher.Token);
        var peer = await AcceptAsync();

        await stopWatcher.CancelAsync();

        await Assert.ThrowsAsync<SocketException>(() => peer.Received.Task.Unwrap().WaitAsync(TestTimeout.Hang));
    }

    [Fact]
    public async Task The_peer_reports_an_orderly_close_of_its_end()
    {
        TestSystem.RequireLinux("it ends a pending receive when the socket is shut down");
        _ = watch.WatchOnceAsync(stopWatcher.Token);
        var peer = await AcceptAsync();

        peer.Socket.Shutdown(SocketShutdown.Receive);

        Assert.Equal(StreamFailure.WatcherClosed, (await atPeer.FailureAsync()).Why);
    }

    /// <summary>Serves one connection, and returns when it has responded to the hello.</summary>
    async Task<PeerEnd> AcceptAsync(bool isProxied = false)
    {
        var end = new PeerEnd(await listener.AcceptAsync(), isProxied);
        var accepted = 0;
        _ = new StreamListener(
            _ => accepted++ == 0 ? ValueTask.FromResult<IConnection>(end) : throw new OperationCanceledException(),
            context, () => keyring, atPeer, null).AcceptAsync(stopPeer.Token);
        await end.Received.Task.WaitAsync(TestTimeout.Hang);
        return end;
    }

    sealed class PeerEnd(Socket socket, bool isProxied) : IConnection
    {
        readonly TcpConnection inner = new(socket);
        int sends;

        public Socket Socket => socket;

        /// <summary>The receive that follows the challenge and the response.</summary>
        public TaskCompletionSource<Task<int>> Received { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public IPEndPoint Remote => isProxied ? new IPEndPoint(inner.Remote.Address, inner.Remote.Port ^ 1) : inner.Remote;
        public bool IsReadable => inner.IsReadable;

        public ValueTask<int> ReceiveAsync(Memory<byte> buffer, CancellationToken cancel)
        {
            var received = inner.ReceiveAsync(buffer, cancel).AsTask();
            if (sends == 2) Received.TrySetResult(received);
            return new ValueTask<int>(received);
        }

        public ValueTask SendAsync(ReadOnlyMemory<byte> bytes, CancellationToken cancel)
        {
            sends++;
            return inner.SendAsync(bytes, cancel);
        }

        public void Dispose() => inner.Dispose();
    }
}
