using System.Net;
using System.Net.Sockets;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Upgrades;
using Gossip.Core.Wire;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>
/// Checks that the seed can reach the node that is about to be installed, by datagram and by stream. It listens where that node will,
/// and asks for the member list without naming itself, so the cluster learns nothing.
/// </summary>
sealed class ReturnCheck(SeedCheck seed) : IArrivals
{
    /// <summary>A stream that is called back through a firewall takes about 2 s, and the first may be lost.</summary>
    const int Tries = 8;

    static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    readonly TaskCompletionSource datagram = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource<MemberRecord[]> list = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <returns>The seed's member list.</returns>
    /// <exception cref="CliFailure">The node could not join; it says why.</exception>
    public async Task<MemberRecord[]> RunAsync(InstalledNode node, CancellationToken cancel)
    {
        await using var transport = Open(node);
        transport.Start(this);
        var both = Task.WhenAll(datagram.Task, list.Task);
        for (var tries = 0; tries < Tries && !both.IsCompleted; tries++)
        {
            Request(transport);
            await both.WaitAsync(Retry, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancel.ThrowIfCancellationRequested();
        }
        if (await FindProblemAsync(transport, node.Bind.Port) is { } problem) throw new CliFailure($"{problem}. Nothing was installed.");
        return await list.Task;
    }

    SocketTransport Open(InstalledNode node)
    {
        IPEndPoint? advertised = null;
        if (node.Flags["--advertise"] is { } text) AddressReader.TryReadAdvertised(text, out advertised, out _);
        var isAny = node.Bind.Address.Equals(IPAddress.Any) || node.Bind.Address.Equals(IPAddress.IPv6Any);
        try
        {
            return new SocketTransport(node.Bind, advertised ?? (isAny ? new IPEndPoint(seed.Source, 0) : null), seed.Cluster, seed.Key);
        }
        catch (SocketException error)
        {
            throw new CliFailure($"cannot listen on {node.Bind}: {error.Message}. Choose another --bind or --port");
        }
    }

    void Request(SocketTransport transport)
    {
        if (!datagram.Task.IsCompleted) transport.Send(seed.Seed, Wrap(new NameQuery(NodeId.None, Nonce: 0)));
        var request = new MemberSync(transport.Address, Asks: true, default, default) { Origin = new SyncOrigin(0, SyncReason.Join) };
        if (!list.Task.IsCompleted) transport.SendFrame(seed.Seed, Wrap(request));
    }

    async Task<string?> FindProblemAsync(SocketTransport transport, int port)
    {
        if (!datagram.Task.IsCompleted)
            return $"seed {seed.Seed} accepts the key over TCP, but does not respond over UDP. "
                + $"Open UDP port {seed.Seed.Port} in the seed's firewall, and let its responses reach port {port} of this machine";
        if (!list.Task.IsCompleted)
            return $"seed {seed.Seed} cannot open a TCP connection to this machine at {transport.Address}. "
                + $"Open TCP port {port} here, and check --bind and --advertise. "
                + $"A seed must also run Gossip {JoinCheck.OldestPeer} or later";
        return RejectedPeers.WhyRejected(await list.Task);
    }

    static ReadOnlySpan<byte> Wrap<TMessage>(TMessage message) where TMessage : IWireMessage<TMessage>
    {
        var envelope = new WireBuffer(128);
        Envelope.WriteHeader(envelope, NodeId.None, boot: 0);
        Envelope.Append(envelope, message);
        return envelope.Written;
    }

    public void DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload) => datagram.TrySetResult();

    public ValueTask FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel)
    {
        var rest = payload[Math.Min(payload.Length, Limits.EnvelopeHeader)..];
        try
        {
            while (Envelope.TryNext(ref rest, out var kind, out var body, out _))
                if (kind == MessageKind.MemberSync) list.TrySetResult(Codec.Read<MemberSync>(body).Members.ToArray());
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            list.TrySetResult([]); // the stream works, which is the question
        }
        return default;
    }

    public void StreamFailed(NodeAddress to, StreamFailure why) { }

    public void Rejected(NodeAddress from, Reject why) { }
}
