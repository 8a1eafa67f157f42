using System.Collections.Concurrent;
using System.Net;
using Gossip.Core.Wire;
using Gossip.Node.Transport;
using Lidgren.Network;

namespace Gossip.Transports.Lidgren.Streams;

/// <summary>A <see cref="NetPeer"/> on loopback, and the thread that drives it. The thread sleeps while nothing happens.</summary>
sealed class LidgrenEngine : IAsyncDisposable
{
    /// <summary>A Lidgren packet and its stream's id fit where a datagram does.</summary>
    public const int MaxPacket = Limits.DatagramPayload - sizeof(ulong);

    /// <summary>Lidgren's header takes 5 bytes. Its own fragmentation is not used.</summary>
    public const int MaxMessage = MaxPacket - 5;

    /// <summary>Lidgren acknowledges on every third heartbeat and disconnects on every eighth, so each event gets that many.</summary>
    const int BeatsPerEvent = 10;

    /// <summary>After a send, retransmissions are checked often. Later ones, and keep-alives, can wait longer.</summary>
    const int RetransmitWindowMs = 2000, RetransmitCheckMs = 20, IdleCheckMs = 500;

    readonly ConcurrentQueue<Action> work = [];
    readonly AutoResetEvent wake = new(false);
    readonly Action<NetIncomingMessage> onMessage;
    readonly Func<bool> hasStreams;
    readonly Task running;
    volatile bool isStopping;
    long sentAt;
    int hasEvent;

    /// <param name="onMessage">Called on the engine's thread.</param>
    public LidgrenEngine(Action<NetIncomingMessage> onMessage, Func<bool> hasStreams)
    {
        (this.onMessage, this.hasStreams) = (onMessage, hasStreams);
        var config = new NetPeerConfiguration("gossip")
        {
            LocalAddress = IPAddress.Loopback,
            AcceptIncomingConnections = true,
            MaximumConnections = 4 * StreamListener.MostStreams,
            MaximumTransmissionUnit = MaxPacket,
            ResendHandshakeInterval = 0.15f,
            MaximumHandshakeAttempts = 20,
            PingInterval = 8,
            ConnectionTimeout = 30,
            UseMessageRecycling = false, // streams keep the received arrays
            ReceiveBufferSize = 4096, // these also size two arrays; the socket's buffers are set below
            SendBufferSize = 4096,
        };
        config.EnableMessageType(NetIncomingMessageType.ConnectionApproval);
        config.DisableMessageType(NetIncomingMessageType.WarningMessage | NetIncomingMessageType.ErrorMessage
            | NetIncomingMessageType.UnconnectedData | NetIncomingMessageType.NatIntroductionSuccess);
        Peer = new NetPeer(config);
        LidgrenInternals.Open(Peer);
        Peer.Socket.ReceiveBufferSize = Peer.Socket.SendBufferSize = 1 << 20;
        Endpoint = new IPEndPoint(IPAddress.Loopback, Peer.Port);
        running = Task.Factory.StartNew(Run, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);
    }

    public NetPeer Peer { get; }
    public IPEndPoint Endpoint { get; }

    /// <summary>Of the established connections. Used on the engine's thread only.</summary>
    public Dictionary<NetConnection, ResendDelay> ResendDelays { get; } = [];

    /// <summary>Runs an action on the engine's thread. Lidgren's table of handshakes is not thread-safe.</summary>
    public void Post(Action action)
    {
        work.Enqueue(action);
        OnSent();
    }

    /// <summary>A message was queued.</summary>
    public void OnSent()
    {
        Volatile.Write(ref sentAt, Environment.TickCount64);
        Wake();
    }

    public void Wake()
    {
        if (Interlocked.Exchange(ref hasEvent, 1) == 0) wake.Set();
    }

    public async ValueTask DisposeAsync()
    {
        isStopping = true;
        wake.Set();
        await running.ConfigureAwait(false);
    }

    void Run()
    {
        Thread.CurrentThread.Name = "gossip lidgren";
        using var socket = Peer.Socket;
        for (var beats = BeatsPerEvent; !isStopping; beats++)
        {
            if (beats >= BeatsPerEvent)
                wake.WaitOne(!hasStreams() ? Timeout.Infinite
                    : Environment.TickCount64 - Volatile.Read(ref sentAt) < RetransmitWindowMs ? RetransmitCheckMs
                    : IdleCheckMs);
            beats = Interlocked.Exchange(ref hasEvent, 0) == 1 ? 0 : Math.Min(beats, BeatsPerEvent);
            while (work.TryDequeue(out var action)) action();
            Beat();
            while (Peer.ReadMessage() is { } message) onMessage(message);
        }
    }

    void Beat()
    {
        try
        {
            foreach (var delay in ResendDelays.Values) delay.Update();
            Peer.FlushSendQueue();
            LidgrenInternals.Heartbeat(Peer);
        }
        catch (Exception error) when (error is not (MissingMemberException or OutOfMemoryException))
        {
            // Lidgren's own loop goes on too. A stream that is left broken runs into its timeout.
        }
    }
}
