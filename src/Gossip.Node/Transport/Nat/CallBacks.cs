using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Node.Transport.Routing;

namespace Gossip.Node.Transport.Nat;

/// <summary>
/// Gets a connection to a peer that cannot be dialled, by asking it in a datagram to dial back. If both are behind NAT, they also dial
/// each other from ports that they have named. Each one's SYN opens its own NAT for the other's, provided that the NATs keep port
/// numbers (TCP simultaneous open: RFC 5382, section 4.2). Thread-safe.
/// </summary>
sealed class CallBacks(SocketTransport transport, OpenConnections open)
{
    /// <summary>Calls that this node responds to at once. Each holds up to two sockets for <see cref="FrameWire.Connect"/>.</summary>
    const int MaxAnswered = 512;

    static readonly TimeSpan Resend = TimeSpan.FromMilliseconds(300);

    sealed class Pending
    {
        public TaskCompletionSource<TcpConnection> Connected { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
        public TaskCompletionSource<int> PeerPort { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    readonly Dictionary<ulong, Pending> pending = [];
    readonly Dictionary<ulong, byte[]?> answered = []; // with the response, to repeat it if the call is repeated

    public async Task<TcpConnection> CallAsync(PeerPath peer, CancellationToken cancel)
    {
        var ticket = Bridge.NewTicket();
        var call = new Pending();
        var bound = peer.IsBehindNat ? BindFor(peer.Path.Endpoint) : null;
        using var ended = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        lock (pending) pending.Add(ticket, call);
        var request = new CallRequest(ticket, peer.Node!.Value, PortOf(bound)).ToBytes();
        if (bound is not null) _ = OpenSimultaneouslyAsync(call, bound, peer.Path.Endpoint, ended.Token);
        try
        {
            while (!call.Connected.Task.IsCompleted)
            {
                if (cancel.IsCancellationRequested && call.Connected.TrySetCanceled(cancel)) break;
                transport.Routing.SendRouted(peer.Address, PacketKind.Call, request);
                await ((Task)call.Connected.Task).WaitAsync(Resend, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            }
            return await call.Connected.Task.ConfigureAwait(false);
        }
        finally
        {
            lock (pending) pending.Remove(ticket);
            await ended.CancelAsync().ConfigureAwait(false);
        }
    }

    /// <returns>False if nobody waits for this connection any more.</returns>
    public bool OnCalledBack(ulong ticket, TcpConnection connection) => Find(ticket)?.Connected.TrySetResult(connection) == true;

    public void OnCalling(CallRequest response) => Find(response.Ticket)?.PeerPort.TrySetResult(response.Port);

    /// <param name="endpoint">Where the call came from.</param>
    public async Task AnswerAsync(NodeAddress caller, NodeAddress endpoint, CallRequest call, CancellationToken stop)
    {
        bool isNew;
        byte[]? response;
        lock (answered) isNew = !answered.TryGetValue(call.Ticket, out response) && answered.Count < MaxAnswered
            && answered.TryAdd(call.Ticket, null);
        if (response is not null) transport.Routing.SendRouted(caller, PacketKind.Calling, response);
        if (!isNew) return;
        using var deadline = CancellationTokenSource.CreateLinkedTokenSource(stop);
        deadline.CancelAfter(FrameWire.Connect);
        // A caller behind NAT may still be reachable at its endpoint, as a cloud server with a mapped address is.
        var bridge = new Bridge(BridgeKind.CallBack, call.Ticket, caller);
        _ = ServeAsync(caller, () => transport.OpenBridgeAsync(call.Port == 0 ? caller : endpoint, bridge, deadline.Token));
        if (call.Port != 0) _ = ServeAsync(caller, () => DialCallerAsync(caller, endpoint, call, deadline.Token));
        await Task.Delay(Timeout.Infinite, deadline.Token).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        lock (answered) answered.Remove(call.Ticket);
    }

    async Task<TcpConnection> DialCallerAsync(NodeAddress caller, NodeAddress endpoint, CallRequest call, CancellationToken cancel)
    {
        var bound = BindFor(endpoint);
        var response = (call with { Port = PortOf(bound) }).ToBytes();
        lock (answered) answered[call.Ticket] = response;
        // The SYN leaves before the response, so this node's NAT is open when the caller's SYN arrives.
        var connecting = TcpConnection.OpenAsync(bound, endpoint with { Port = call.Port }, cancel);
        transport.Routing.SendRouted(caller, PacketKind.Calling, response);
        return (TcpConnection)await connecting.ConfigureAwait(false);
    }

    async Task ServeAsync(NodeAddress caller, Func<Task<TcpConnection>> connect)
    {
        try
        {
            await transport.ServeAsync(open.Add(caller, await connect().ConfigureAwait(false))).ConfigureAwait(false);
        }
        catch (Exception failed) when (failed is SocketException or OperationCanceledException)
        {
            // The caller tries other ways.
        }
    }

    static async Task OpenSimultaneouslyAsync(Pending call, Socket bound, NodeAddress endpoint, CancellationToken cancel)
    {
        try
        {
            var port = (ushort)await call.PeerPort.Task.WaitAsync(cancel).ConfigureAwait(false);
            var connection = await TcpConnection.OpenAsync(bound, endpoint with { Port = port }, cancel).ConfigureAwait(false);
            if (!call.Connected.TrySetResult((TcpConnection)connection)) connection.Dispose();
        }
        catch (Exception failed) when (failed is SocketException or OperationCanceledException)
        {
            bound.Dispose();
        }
    }

    Pending? Find(ulong ticket)
    {
        lock (pending) return pending.GetValueOrDefault(ticket);
    }

    static ushort PortOf(Socket? bound) => (ushort)((bound?.LocalEndPoint as IPEndPoint)?.Port ?? 0);

    static Socket BindFor(NodeAddress endpoint)
    {
        var any = endpoint.IsV4 ? IPAddress.Any : IPAddress.IPv6Any;
        var socket = new Socket(any.AddressFamily, SocketType.Stream, ProtocolType.Tcp);
        try
        {
            socket.Bind(new IPEndPoint(any, 0));
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }
}
