using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Sealing;

namespace Gossip.Node.Transport;

delegate void PacketArrived(NodeAddress endpoint, ReadOnlySpan<byte> packet);

/// <summary>
/// Sealed datagrams over one UDP socket. A send costs no allocation and neither does a receive; one buffer of each is
/// enough, since a datagram is opened and handed on before the next is read.
/// </summary>
sealed class DatagramSocket : IDisposable
{
    const int MaxSealed = Limits.Datagram + TransportKinds.MaxHeader;

    readonly Socket socket;
    readonly SealContext context, otherContext;
    readonly SealContext? routedContext; // null where all datagrams are routed
    readonly Action<NodeAddress> otherTransportSeen;
    readonly int longest;
    readonly Lock sending = new();
    readonly ReplayWindows replays;
    readonly SocketAddress target;
    readonly byte[] outgoing = new byte[MaxSealed];
    readonly PortErrors errors;
    Sealer sealer;
    Sealer? routedSealer;
    Keyring sealingWith;
    volatile Keyring keyring;
    volatile bool disposed;
    IArrivals? arrivals;

    public DatagramSocket(
        IPEndPoint bind, TransportKind kind, string cluster, Keyring keyring, ReplayWindows replays, Action<NodeAddress> otherTransportSeen)
    {
        (this.replays, this.otherTransportSeen) = (replays, otherTransportSeen);
        (context, otherContext) = (kind.ForDatagrams(cluster), kind.Other().ForDatagrams(cluster));
        routedContext = kind == TransportKind.Sockets ? SealContext.ForDatagrams(cluster + "\0routed") : null;
        longest = kind == TransportKind.Sockets ? Limits.Datagram : MaxSealed;
        this.keyring = sealingWith = keyring;
        sealer = new Sealer(keyring, context);
        socket = new Socket(bind.AddressFamily, SocketType.Dgram, ProtocolType.Udp);
        try
        {
            if (bind.AddressFamily == AddressFamily.InterNetworkV6) socket.DualMode = bind.Address.Equals(IPAddress.IPv6Any);
            socket.Bind(bind);
            // Room for a burst of a few hundred datagrams while the owner is at something else.
            socket.ReceiveBufferSize = socket.SendBufferSize = 512 * 1024;
            // On macOS, disposing a socket does not end a blocking receive but waits for it (dotnet/runtime issue 47342).
            if (!OperatingSystem.IsLinux() && !OperatingSystem.IsWindows()) socket.ReceiveTimeout = 500;
            errors = new PortErrors(socket, onlyRefusals: kind == TransportKind.Lidgren);
            Port = ((IPEndPoint)socket.LocalEndPoint!).Port;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
        target = new SocketAddress(bind.AddressFamily);
    }

    public int Port { get; }

    /// <summary>Takes the routed packets of the sockets transport. They are sealed under their own label, apart from plain ones.</summary>
    public PacketArrived? OnRouted { private get; set; }

    /// <summary>Seals with the new primary and opens with every key of the ring from the next datagram on.</summary>
    public void Use(Keyring next) => keyring = next;

    /// <summary>
    /// Receives until this is disposed, on a thread of its own: it sleeps in the kernel, and no other has to wake for a datagram.
    /// </summary>
    public Task ReceiveAsync(IArrivals into) =>
        Task.Factory.StartNew(() => Receive(into), CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    void Receive(IArrivals into)
    {
        Thread.CurrentThread.Name = "gossip receive";
        arrivals = into;
        // One more than is allowed, so that a longer datagram shows as such instead of being cut to fit.
        var incoming = new byte[MaxSealed + 1];
        var text = new byte[MaxSealed];
        var sender = new SocketAddress(socket.AddressFamily);
        var openingWith = keyring;
        var opener = new Opener(openingWith, context, replays, longest);
        var otherOpener = new Opener(openingWith, otherContext, replays, MaxSealed);
        Opener? routedOpener = null;
        try
        {
            while (!disposed)
            {
                int length;
                try
                {
                    length = socket.ReceiveFrom(incoming, SocketFlags.None, sender);
                }
                catch (SocketException error)
                {
                    errors.Tell(into, error); // a port that we sent to is closed, or the network is away: nothing was received
                    continue;
                }
                if (openingWith != keyring)
                {
                    opener.Dispose();
                    otherOpener.Dispose();
                    routedOpener?.Dispose();
                    routedOpener = null;
                    opener = new Opener(openingWith = keyring, context, replays, longest);
                    otherOpener = new Opener(openingWith, otherContext, replays, MaxSealed);
                }
                var from = Addresses.Read(sender);
                var isRouted = length >= SealHeader.Length && SealHeader.Read(incoming).Cluster == routedContext?.Tag;
                var fitting = isRouted ? routedOpener ??= new Opener(openingWith, routedContext!, replays, MaxSealed) : opener;
                var reject = fitting.Open(incoming.AsSpan(0, length), text, out var opened);
                if (reject == Reject.None && isRouted) OnRouted?.Invoke(from, text.AsSpan(0, opened));
                else if (reject == Reject.None) into.DatagramArrived(from, text.AsSpan(0, opened));
                else if (reject is Reject.WrongCluster or Reject.TooLarge
                    && otherOpener.Open(incoming.AsSpan(0, length), text, out opened) == Reject.None)
                    OnOtherTransport(from, isNotice: opened == 0, into);
                else into.Rejected(from, reject);
            }
        }
        catch (ObjectDisposedException)
        {
        }
        finally
        {
            opener.Dispose();
            otherOpener.Dispose();
            routedOpener?.Dispose();
        }
    }

    /// <summary>An empty datagram tells the sender of the mismatch too. It gets no response, so the two do not go on for ever.</summary>
    void OnOtherTransport(NodeAddress from, bool isNotice, IArrivals into)
    {
        if (!isNotice) Send(from, []);
        otherTransportSeen(from);
        into.Rejected(from, Reject.OtherTransport);
    }

    /// <summary>Seals and sends; what the network does to it is not known here. Thread-safe.</summary>
    public void Send(NodeAddress to, ReadOnlySpan<byte> text) => Send(to, text, isRouted: false);

    /// <summary>Like <see cref="Send(NodeAddress, ReadOnlySpan{byte})"/>, for a packet that begins with a router's header.</summary>
    public void SendRouted(NodeAddress to, ReadOnlySpan<byte> packet) => Send(to, packet, isRouted: routedContext is not null);

    void Send(NodeAddress to, ReadOnlySpan<byte> text, bool isRouted)
    {
        Check.That(text.Length + Limits.SealOverhead <= (isRouted ? MaxSealed : longest));
        for (var tries = 0; tries < 2; tries++)
            try
            {
                lock (sending) SealAndSend(to, text, isRouted);
                return;
            }
            catch (SocketException error)
            {
                // With IP_RECVERR a send reports the error of an earlier one, to anybody, and does not send: once more.
                if (arrivals is not null) errors.Tell(arrivals, error);
            }
            catch (ObjectDisposedException)
            {
                return;
            }
    }

    void SealAndSend(NodeAddress to, ReadOnlySpan<byte> text, bool isRouted)
    {
        if (disposed || !Addresses.TryWrite(to, target)) return;
        if (sealingWith != keyring)
        {
            DisposeSealers();
            sealer = new Sealer(sealingWith = keyring, context);
        }
        var fitting = isRouted ? routedSealer ??= new Sealer(sealingWith, routedContext!) : sealer;
        socket.SendTo(outgoing.AsSpan(0, fitting.Seal(text, outgoing)), SocketFlags.None, target);
    }

    public void Close()
    {
        disposed = true;
        socket.Dispose(); // ends the receive under way
    }

    public void Dispose()
    {
        Close();
        lock (sending) DisposeSealers();
    }

    void DisposeSealers()
    {
        sealer.Dispose();
        routedSealer?.Dispose();
        routedSealer = null;
    }
}
