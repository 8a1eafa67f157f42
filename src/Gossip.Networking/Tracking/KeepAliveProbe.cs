using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;

namespace Gossip.Networking.Tracking;

/// <summary>
/// Sends TCP keep-alives on behalf of pods, on connections that this machine only forwards. Firewalls pass a keep-alive only with the
/// right sequence numbers, which the kernel's table does not show. So the pod first gets a stray SYN-ACK. It ignores that, but responds
/// with a challenge ACK, and the keep-alive is a copy of this.
/// </summary>
sealed class KeepAliveProbe : IDisposable
{
    /// <summary>Each takes six instructions of the filter. Older kernels give a socket 20 kB for the old and the new filter.</summary>
    const int BatchSize = 64;

    const int SocketLevel = 1, AttachFilter = 26, MaxHeaders = 120;
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);

    readonly Socket capture, output;

    /// <summary>A <c>sock_filter</c> of linux/filter.h.</summary>
    readonly record struct Instruction(ushort Code, uint Operand, byte SkipIfFalse = 0)
    {
        public byte[] ToBytes() => [.. BitConverter.GetBytes(Code), 0, SkipIfFalse, .. BitConverter.GetBytes(Operand)];
    }

    /// <summary>Works in the network namespace of the calling thread.</summary>
    public KeepAliveProbe()
    {
        const short AllProtocols = 3; // ETH_P_ALL: only then does it see bridged and outgoing packets
        capture = new Socket(AddressFamily.Packet, SocketType.Dgram, (ProtocolType)IPAddress.HostToNetworkOrder(AllProtocols));
        Capture([]);
        capture.ReceiveBufferSize = 4 << 20;
        output = new Socket(AddressFamily.InterNetwork, SocketType.Raw, ProtocolType.Raw) { Blocking = false };
    }

    /// <summary>The connections whose callers were sent a keep-alive, and did not respond. In any doubt, one is not among them.</summary>
    public static Task<TrackedConnection[]> FindSilentAsync(TrackedConnection[] connections) => Task.Factory.StartNew(() =>
    {
        try
        {
            using var probe = new KeepAliveProbe();
            return connections.Chunk(BatchSize).SelectMany(probe.FindSilent).ToArray();
        }
        catch (SocketException)
        {
            return []; // The node may not open raw sockets.
        }
    }, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    public TrackedConnection[] FindSilent(TrackedConnection[] batch)
    {
        List<TrackedConnection> waiting = [.. batch];
        HashSet<TrackedConnection> probed = [];
        Capture(waiting);
        foreach (var connection in batch)
        {
            TrySend(TcpSegment.SynAck(Reverse(connection.Reply)));
            Receive(waiting, probed, TimeSpan.Zero);
        }
        Receive(waiting, probed, Timeout);
        return [.. waiting.Where(probed.Contains)];
    }

    public void Dispose()
    {
        capture.Dispose();
        output.Dispose();
    }

    /// <summary>Reads for so long, and then what has already arrived.</summary>
    void Receive(List<TrackedConnection> waiting, HashSet<TrackedConnection> probed, TimeSpan duration)
    {
        Span<byte> packet = stackalloc byte[MaxHeaders];
        for (var clock = Stopwatch.StartNew(); waiting.Count > 0 && clock.Elapsed < duration + Timeout;)
        {
            var left = duration - clock.Elapsed;
            if (!capture.Poll(left > TimeSpan.Zero ? left : TimeSpan.Zero, SelectMode.SelectRead)) return;
            if (TcpSegment.Read(packet[..capture.Receive(packet)]) is not { IsSyn: false } segment) continue;

            // A busy connection leaves the filter at its first packet, so that it cannot crowd out the others.
            if (waiting.RemoveAll(one => segment.Flow == one.Original || segment.Flow == Reverse(one.Reply)) > 0) Capture(waiting);
            foreach (var connection in waiting.Where(one => one.Reply == segment.Flow && !segment.IsReset))
                if (!probed.Contains(connection) && TrySend(segment.ToKeepAlive())) probed.Add(connection);
        }
    }

    bool TrySend(TcpSegment segment)
    {
        try
        {
            output.SendTo(segment.ToPacket(), new IPEndPoint(IPAddress.Parse(segment.Flow.Destination.ToString()), 0));
            return true;
        }
        catch (SocketException)
        {
            return false; // This machine's own firewall or routes say nothing about the caller.
        }
    }

    /// <summary>Has the kernel pass on only the headers of packets with these connections' ports.</summary>
    void Capture(List<TrackedConnection> connections)
    {
        const ushort LoadHeaderLength = 0xb1, LoadWordAfterHeader = 0x40, IfEqual = 0x15, Return = 0x06;
        List<Instruction> program = [new(LoadHeaderLength, 0), new(LoadWordAfterHeader, 0)];
        foreach (var flow in connections.SelectMany(one => new[] { one.Original, one.Reply, Reverse(one.Reply) }))
        {
            program.Add(new(IfEqual, (uint)flow.SourcePort << 16 | flow.DestinationPort, SkipIfFalse: 1));
            program.Add(new(Return, MaxHeaders));
        }
        program.Add(new(Return, 0));

        var code = GCHandle.Alloc(program.SelectMany(instruction => instruction.ToBytes()).ToArray(), GCHandleType.Pinned);
        try
        {
            ReadOnlySpan<nint> lengthAndAddress = [program.Count, code.AddrOfPinnedObject()]; // sock_fprog
            capture.SetRawSocketOption(SocketLevel, AttachFilter, MemoryMarshal.AsBytes(lengthAndAddress));
        }
        finally
        {
            code.Free();
        }
    }

    static Flow Reverse(Flow flow) => new(flow.Destination, flow.DestinationPort, flow.Source, flow.SourcePort);
}
