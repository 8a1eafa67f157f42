using System.Buffers.Binary;
using System.Net.Sockets;
using System.Security.Cryptography;
using Gossip.Core.Primitives;
using Gossip.Node.Sealing;

namespace Gossip.Node.Transport.Nat;

/// <summary>The values are the wire format.</summary>
enum BridgeKind : byte
{
    /// <summary>The receiver must be the target. An endpoint on a NAT may lead to another machine.</summary>
    Check = 1,

    /// <summary>The receiver connects to the target, and copies bytes between the two connections.</summary>
    Relay = 2,

    /// <summary>The response to the call that has this ticket. From here on, the receiver is the connecting side.</summary>
    CallBack = 3,
}

/// <summary>
/// The hello of a connection that carries another. For a check and a relay, the receiver sends back the ticket, which only a holder of
/// the key can have read. Then an ordinary stream begins, with its own challenge, sealed between its two ends.
/// </summary>
readonly record struct Bridge(BridgeKind Kind, ulong Ticket, NodeAddress Target)
{
    const int TicketAt = FrameWire.Hello + 1, TargetAt = TicketAt + sizeof(ulong);

    public static ulong NewTicket() => BinaryPrimitives.ReadUInt64LittleEndian(RandomNumberGenerator.GetBytes(sizeof(ulong)));

    public static Bridge Read(ReadOnlySpan<byte> hello) => new(
        (BridgeKind)hello[FrameWire.Hello],
        BinaryPrimitives.ReadUInt64LittleEndian(hello[TicketAt..]),
        FrameWire.ReadHello(hello[TargetAt..]));

    public ValueTask ConfirmAsync(IConnection socket, CancellationToken cancel)
    {
        var ticket = new byte[sizeof(ulong)];
        BinaryPrimitives.WriteUInt64LittleEndian(ticket, Ticket);
        return socket.SendAsync(ticket, cancel);
    }

    /// <summary>Sends this hello on a new connection, and closes it if that fails.</summary>
    /// <exception cref="SocketException">The other end is no node of this cluster, or did not confirm.</exception>
    public async Task<TcpConnection> OpenAsync(
        TcpConnection socket, NodeAddress self, SealContext context, Keyring keyring, CancellationToken cancel)
    {
        try
        {
            var challenge = await ReceiveAsync(socket, SealContext.ChallengeLength, cancel).ConfigureAwait(false);
            var hello = new byte[FrameWire.BridgeHello];
            FrameWire.WriteHello(self, hello);
            hello[FrameWire.Hello] = (byte)Kind;
            BinaryPrimitives.WriteUInt64LittleEndian(hello.AsSpan(TicketAt), Ticket);
            FrameWire.WriteHello(Target, hello.AsSpan(TargetAt));
            using var sealer = new Sealer(keyring, context.ForStream(challenge));
            await FrameWire.SendShortAsync(socket, sealer, hello).ConfigureAwait(false);
            if (Kind == BridgeKind.CallBack) return socket;
            var confirmed = await ReceiveAsync(socket, sizeof(ulong), cancel).ConfigureAwait(false);
            return BinaryPrimitives.ReadUInt64LittleEndian(confirmed) == Ticket ? socket : throw Unreachable();
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <summary>Not a refusal, which would count as evidence that the peer's process has ended.</summary>
    public static SocketException Unreachable() => new((int)SocketError.HostUnreachable);

    static async Task<byte[]> ReceiveAsync(IConnection socket, int length, CancellationToken cancel)
    {
        var bytes = new byte[length];
        return await FrameWire.TryFillAsync(socket, bytes, cancel).ConfigureAwait(false) ? bytes : throw Unreachable();
    }
}
