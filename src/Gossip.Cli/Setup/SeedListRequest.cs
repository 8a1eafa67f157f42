using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>Requests a seed's member list without naming a node, so the cluster learns nothing.</summary>
sealed class SeedListRequest : IArrivals
{
    /// <summary>A stream that is called back through a firewall takes about 2 s, and the first may be lost.</summary>
    const int Tries = 8;

    static readonly TimeSpan Retry = TimeSpan.FromSeconds(1);

    readonly TaskCompletionSource datagram = new(TaskCreationOptions.RunContinuationsAsynchronously);
    readonly TaskCompletionSource<MemberSync> list = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>The seed has responded to a datagram.</summary>
    public bool HasDatagram => datagram.Task.IsCompleted;

    /// <summary>Null if it has not arrived.</summary>
    public MemberSync? List => list.Task.IsCompleted ? list.Task.Result : null;

    /// <param name="transport">Not started yet.</param>
    public static async Task<SeedListRequest> RunAsync(
        NetworkTransport transport, NodeAddress seed, bool needsDatagram, CancellationToken cancel)
    {
        var request = new SeedListRequest();
        transport.Start(request);
        var done = needsDatagram ? Task.WhenAll(request.datagram.Task, request.list.Task) : request.list.Task;
        for (var tries = 0; tries < Tries && !done.IsCompleted; tries++)
        {
            request.Send(transport, seed);
            await done.WaitAsync(Retry, cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            cancel.ThrowIfCancellationRequested();
        }
        return request;
    }

    void Send(NetworkTransport transport, NodeAddress seed)
    {
        if (!HasDatagram) transport.Send(seed, Wrap(new NameQuery(NodeId.None, Nonce: 0)));
        var request = new MemberSync(transport.Address, Asks: true, default, default) { Origin = new SyncOrigin(0, SyncReason.Join) };
        if (List is null) transport.SendFrame(seed, Wrap(request));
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
                if (kind == MessageKind.MemberSync) list.TrySetResult(Codec.Read<MemberSync>(body));
        }
        catch (Exception malformed) when (Codec.IsMalformed(malformed))
        {
            list.TrySetResult(default); // The stream works, but it shows no members.
        }
        return default;
    }

    public void StreamFailed(NodeAddress to, StreamFailure why) { }

    public void Rejected(NodeAddress from, Reject why) { }
}
