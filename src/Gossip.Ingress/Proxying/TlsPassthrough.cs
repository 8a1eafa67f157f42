using System.Buffers;
using System.Buffers.Binary;
using System.IO.Pipelines;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Gossip.Ingress.Routing;
using Gossip.Node.Calls;
using Gossip.Node.Traffic;
using Microsoft.AspNetCore.Connections;

namespace Gossip.Ingress.Proxying;

/// <summary>Relays the TLS connections of a host with <c>ssl-passthrough</c> to a pod, which has the certificate.</summary>
static class TlsPassthrough
{
    const int RecordHeader = 5;
    const byte Handshake = 22;

    static readonly TimeSpan HelloTimeout = TimeSpan.FromSeconds(10);

    /// <returns>False if the connection is not for such a host. Nothing of it has been consumed then.</returns>
    public static async Task<bool> TryRelayAsync(ConnectionContext connection, Snapshot cluster)
    {
        if (!cluster.Sites.HasPassthrough) return false;
        try
        {
            var host = await PeekServerNameAsync(connection.Transport.Input);
            if (host is null || cluster.Sites.PassthroughOf(host) is not { } site) return false;
            var (access, caller) = (site.Options.Access, Call.Unmapped((connection.RemoteEndPoint as IPEndPoint)?.Address));
            if (site.Options.Problem is null && !access.Denies(caller) && access.Allows(caller)
                && cluster.Backends.Guard.MayBeCalled(caller, (connection.LocalEndPoint as IPEndPoint)?.Port ?? 0))
                await RelayAsync(connection, site, cluster);
        }
        catch (Exception gone) when (gone is IOException or SocketException or OperationCanceledException or ObjectDisposedException)
        {
            // Either end has left, or the client never spoke.
        }
        return true;
    }

    static async Task RelayAsync(ConnectionContext connection, Site site, Snapshot cluster)
    {
        var backend = await cluster.Backends.OfAsync(site.Service, connection.ConnectionClosed);
        var timeout = site.Options.Proxy.ConnectTimeout ?? BackendClient.DefaultConnectTimeout;
        using var call = cluster.BeginCall(site.Service, backend, ServiceLoad.OneConnection);
        call.AcrossNat = NatHandling.Relay;
        await using var pod = await call.ConnectAsync(
            server => server.OpenAsync(timeout, connection.ConnectionClosed), connection.ConnectionClosed);
        await Pump.JoinAsync(connection.Transport.Input.AsStream(), connection.Transport.Output.AsStream(), pod, call.HostDied);
    }

    static async Task<string?> PeekServerNameAsync(PipeReader input)
    {
        using var timeout = new CancellationTokenSource(HelloTimeout);
        for (var wanted = RecordHeader; ;)
        {
            var read = await input.ReadAtLeastAsync(wanted, timeout.Token);
            var record = read.Buffer.Slice(0, Math.Min(wanted, read.Buffer.Length)).ToArray();
            input.AdvanceTo(read.Buffer.Start);
            if (record.Length < wanted || record[0] != Handshake) return null;
            var length = RecordHeader + BinaryPrimitives.ReadUInt16BigEndian(record.AsSpan(3));
            if (length == wanted) return ServerNameOf(record.AsSpan(RecordHeader));
            wanted = length;
        }
    }

    /// <summary>RFC 8446, 4.1.2, and RFC 6066, 3. Null if the ClientHello has no name, or is malformed.</summary>
    static string? ServerNameOf(ReadOnlySpan<byte> hello)
    {
        const int BeforeSession = 4 + 2 + 32; // type and length, version, random
        if (hello is not [1, ..] || hello.Length < BeforeSession) return null;
        hello = hello[BeforeSession..];
        Take(ref hello, 1); // session
        Take(ref hello, 2); // cipher suites
        Take(ref hello, 1); // compression methods
        for (var extensions = Take(ref hello, 2); extensions is [var high, var low, ..];)
        {
            extensions = extensions[2..];
            var data = Take(ref extensions, 2);
            if ((high, low) == (0, 0) && Take(ref data, 2) is [0, .. var name]) return Encoding.ASCII.GetString(Take(ref name, 2));
        }
        return null;
    }

    /// <summary>Takes a vector that begins with its length. If it is cut short, nothing is left.</summary>
    static ReadOnlySpan<byte> Take(scoped ref ReadOnlySpan<byte> rest, int lengthBytes)
    {
        var end = rest.Length < lengthBytes ? int.MaxValue : lengthBytes + (lengthBytes == 1 ? rest[0] : (rest[0] << 8) | rest[1]);
        var vector = end > rest.Length ? [] : rest[lengthBytes..end];
        rest = rest[Math.Min(end, rest.Length)..];
        return vector;
    }
}
