using System.Buffers.Binary;
using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using System.Text;
using ARSoft.Tools.Net.Dns;

namespace Gossip.Networking.Names;

/// <summary>
/// Questions by UDP. What a caller asked before, byte for byte, is answered from memory; only others are read by the library, which costs
/// ten times as much. Pods ask for few names, and over and over.
/// </summary>
sealed class DatagramTransport(IPEndPoint at) : IServerTransport
{
    /// <summary>Before a message the library wants room for its length, as TCP has it (RFC 1035, 4.2.2).</summary>
    const int Header = 2;

    /// <summary>The first bytes of a message: two that a caller knows its question by, then flags.</summary>
    const int Number = 2;

    /// <summary>In the third byte: who answers has the name's own tables.</summary>
    const byte Authoritative = 4;

    readonly Socket socket = new(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
    volatile Memory memory = new();

    /// <summary>Counts as long as one of the cluster's tables does, and as callers may believe an answer.</summary>
    sealed class Memory
    {
        const int AnswersMost = 4096; // 2 MB; anybody may ask anything

        readonly ConcurrentDictionary<(uint Caller, string Question), byte[]> answers = new();
        readonly long until = Environment.TickCount64 + (NameServer.Lifetime * 1000);

        public bool IsOver => Environment.TickCount64 > until;

        public byte[]? Find(uint caller, ReadOnlySpan<byte> question) => answers.GetValueOrDefault((caller, KeyOf(question)));

        public void Keep(uint caller, ReadOnlySpan<byte> question, ReadOnlySpan<byte> answer)
        {
            // Several records come in another order each time.
            if (answer is [_, _, var flags, _, _, _, 0, <= 1, ..] && (flags & Authoritative) != 0 && answers.Count < AnswersMost)
                answers[(caller, KeyOf(question))] = answer.ToArray();
        }

        static string KeyOf(ReadOnlySpan<byte> question) => Encoding.Latin1.GetString(question[Number..]);
    }

    public ushort DefaultAllowedResponseSize => 512; // RFC 1035, 4.2.1
    public bool SupportsMultipleResponses => false;
    public bool AllowTruncatedResponses => true;
    public TransportProtocol TransportProtocol => TransportProtocol.Udp;

    /// <summary>Answers given from now on may be others.</summary>
    public void Forget() => memory = new Memory();

    /// <exception cref="SocketException">Somebody else answers there, or the address is not this machine's.</exception>
    public void Bind()
    {
        if (!socket.IsBound) socket.Bind(at);
    }

    public void Close() => socket.Dispose();

    public void Dispose() => Close();

    /// <returns>The next question that was not answered from memory; null when there is none now.</returns>
    public async Task<IServerConnection?> AcceptConnectionAsync(CancellationToken token = default)
    {
        var buffer = new byte[Header + DefaultAllowedResponseSize];
        var from = new SocketAddress(AddressFamily.InterNetwork);
        try
        {
            while (true)
            {
                var length = await socket.ReceiveFromAsync(buffer.AsMemory(Header), SocketFlags.None, from, token).ConfigureAwait(false);
                if (length <= Number) continue;
                if (memory.IsOver) Forget();
                var known = memory; // of the tables that count when the question came
                if (known.Find(AddressOf(from), buffer.AsSpan(Header, length)) is not { } answer)
                {
                    BinaryPrimitives.WriteUInt16BigEndian(buffer, (ushort)length);
                    return new Question(this, buffer, length, (IPEndPoint)at.Create(from), known);
                }
                buffer.AsSpan(Header, Number).CopyTo(answer); // nobody else reads it: there is one loop
                await socket.SendToAsync(answer, SocketFlags.None, from, token).ConfigureAwait(false);
            }
        }
        catch (Exception gone) when (gone is SocketException or ObjectDisposedException or OperationCanceledException)
        {
            return null; // a caller that has left, or the end; the library asks again or stops
        }
    }

    /// <summary>In a <c>sockaddr_in</c> it follows the family and the port.</summary>
    static uint AddressOf(SocketAddress caller) => BinaryPrimitives.ReadUInt32BigEndian(caller.Buffer.Span[4..]);

    sealed class Question(DatagramTransport transport, byte[] buffer, int length, IPEndPoint caller, Memory known) : IServerConnection
    {
        public IServerTransport Transport => transport;
        public IPEndPoint RemoteEndPoint => caller;
        public IPEndPoint LocalEndPoint => transport.LocalEndPoint;
        public bool CanRead { get; private set; } = true;

        public Task<bool> InitializeAsync(CancellationToken token = default) => Task.FromResult(true);

        public Task<DnsReceivedRawPackage?> ReceiveAsync(CancellationToken token = default)
        {
            CanRead = false;
            return Task.FromResult<DnsReceivedRawPackage?>(new DnsReceivedRawPackage(buffer, caller, LocalEndPoint));
        }

        public async Task<bool> SendAsync(DnsRawPackage package, CancellationToken token = default)
        {
            var answer = package.ToArraySegment(false);
            known.Keep(AddressOf(caller.Serialize()), buffer.AsSpan(Header, length), answer);
            try
            {
                return await transport.socket.SendToAsync(answer, SocketFlags.None, caller, token).ConfigureAwait(false) == answer.Count;
            }
            catch (Exception gone) when (gone is SocketException or ObjectDisposedException or OperationCanceledException)
            {
                return false;
            }
        }

        public void Dispose() { }
    }

    IPEndPoint LocalEndPoint => at;
}
