using System.Diagnostics;
using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Wire;
using Gossip.Node;
using Gossip.Node.Sealing;
using Gossip.Node.Transport;

namespace Gossip.Bench.Transports;

/// <summary>Two transports on loopback, without nodes. The server responds to everything with one byte.</summary>
sealed class TransportPair : IAsyncDisposable
{
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(30);

    readonly NetworkTransport client, server;
    readonly SemaphoreSlim responses = new(0);

    public TransportPair(string transport)
    {
        var (options, key) = (new GossipOptions(), Keyring.Generate());
        if (transport == "lidgren") options.UseLidgren();
        client = options.CreateTransport(new IPEndPoint(IPAddress.Loopback, 0), null, "bench", key);
        server = options.CreateTransport(new IPEndPoint(IPAddress.Loopback, 0), null, "bench", key);
        client.Start(new Handler(_ => responses.Release(), _ => responses.Release()));
        server.Start(new Handler(from => server.Send(from, [0]), from => server.SendFrame(from, [0])));
    }

    /// <returns>The median, in microseconds.</returns>
    public double RoundTrip(bool isFrame, int bytes, int count)
    {
        var (payload, times) = (new byte[bytes], new double[count]);
        for (var i = 0; i < count; i++)
        {
            var start = Stopwatch.GetTimestamp();
            if (isFrame) client.SendFrame(server.Address, payload);
            else client.Send(server.Address, payload);
            AwaitResponse();
            times[i] = Stopwatch.GetElapsedTime(start).TotalMicroseconds;
        }
        Array.Sort(times);
        return times[count / 2];
    }

    /// <summary>Sends frames of 60 kB, with up to 32 unconfirmed.</summary>
    /// <returns>Megabytes per second.</returns>
    public double Throughput(int count)
    {
        const int InFlight = 32;
        var (frame, start) = (new byte[Limits.RumourFrame], Stopwatch.GetTimestamp());
        for (var i = 0; i < count + InFlight; i++)
        {
            if (i >= InFlight) AwaitResponse();
            if (i < count) client.SendFrame(server.Address, frame);
        }
        return (double)count * frame.Length / Stopwatch.GetElapsedTime(start).TotalMicroseconds;
    }

    public async ValueTask DisposeAsync()
    {
        await client.DisposeAsync();
        await server.DisposeAsync();
        responses.Dispose();
    }

    void AwaitResponse()
    {
        if (!responses.Wait(Timeout)) throw new TimeoutException($"no response over {client.Kind.Name()} within {Timeout}");
    }

    sealed class Handler(Action<NodeAddress> onDatagram, Action<NodeAddress> onFrame) : IArrivals
    {
        public void DatagramArrived(NodeAddress from, ReadOnlySpan<byte> payload) => onDatagram(from);

        public ValueTask FrameArrivedAsync(NodeAddress from, ReadOnlyMemory<byte> payload, CancellationToken cancel)
        {
            onFrame(from);
            return default;
        }

        public void StreamFailed(NodeAddress to, StreamFailure why) { }

        public void Rejected(NodeAddress from, Reject why) { }
    }
}
