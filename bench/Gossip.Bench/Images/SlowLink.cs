using System.Diagnostics;
using System.Net;
using System.Net.Sockets;

namespace Gossip.Bench.Images;

/// <summary>A TCP proxy on loopback. All that the server sends through it shares one rate.</summary>
sealed class SlowLink : IDisposable
{
    /// <summary>Timers are coarse, so a sender may run this far ahead.</summary>
    static readonly TimeSpan Burst = TimeSpan.FromMilliseconds(20);

    readonly TcpListener listener = new(IPAddress.Loopback, 0);
    readonly Stopwatch clock = Stopwatch.StartNew();
    readonly Lock gate = new();
    readonly int bitsPerSecond;
    TimeSpan busyUntil;

    public SlowLink(string server, int bitsPerSecond)
    {
        this.bitsPerSecond = bitsPerSecond;
        listener.Start();
        _ = AcceptAsync(IPEndPoint.Parse(server));
    }

    public string Host => $"{listener.LocalEndpoint}";

    /// <summary>What the server has sent.</summary>
    public long Bytes { get; private set; }

    public void Dispose() => listener.Dispose();

    async Task AcceptAsync(IPEndPoint server)
    {
        while (true) _ = RelayAsync(await listener.AcceptTcpClientAsync(), server);
    }

    async Task RelayAsync(TcpClient client, IPEndPoint server)
    {
        using var _ = client;
        using var upstream = new TcpClient();
        await upstream.ConnectAsync(server);
        await Task.WhenAny(client.GetStream().CopyToAsync(upstream.GetStream()), CopySlowlyAsync(upstream.GetStream(), client.GetStream()));
    }

    async Task CopySlowlyAsync(Stream from, Stream to)
    {
        var buffer = new byte[64 * 1024];
        while (await from.ReadAsync(buffer) is > 0 and var read)
        {
            TimeSpan wait;
            lock (gate)
            {
                Bytes += read;
                busyUntil = (busyUntil > clock.Elapsed ? busyUntil : clock.Elapsed) + TimeSpan.FromSeconds(8.0 * read / bitsPerSecond);
                wait = busyUntil - clock.Elapsed - Burst;
            }
            if (wait > TimeSpan.Zero) await Task.Delay(wait);
            await to.WriteAsync(buffer.AsMemory(0, read));
        }
    }
}
