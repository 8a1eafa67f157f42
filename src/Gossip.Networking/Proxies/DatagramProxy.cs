using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Node.Calls;

namespace Gossip.Networking.Proxies;

/// <summary>UDP. A caller keeps its pod for as long as it asks often enough, and that pod is behind the service.</summary>
sealed class DatagramProxy : IServiceProxy
{
    const int LongestDatagram = 65_507; // 65,535 - 20 (IP) - 8 (UDP)

    /// <summary>Callers at a time: each has a socket. Of more, the datagrams are dropped.</summary>
    const int MostCallers = 1024;

    static readonly TimeSpan Idle = TimeSpan.FromSeconds(30); // the kernel's own, for UDP

    readonly Socket socket;
    readonly CancellationTokenSource closed = new();
    readonly ConcurrentDictionary<IPEndPoint, (Socket Pod, EndPoint At)> callers = new();
    readonly DestinationPicker picker = new(Random.Shared.Next());
    volatile Balancer? balancer;

    /// <exception cref="SocketException">Somebody else has the port.</exception>
    public DatagramProxy(IPEndPoint at)
    {
        socket = SharedSocket.Bind(at, SocketType.Dgram);
        _ = PassOnAsync();
    }

    public void Use(Balancer balancer)
    {
        this.balancer = balancer with { To = balancer.To.RemoveAll(pod => pod.Far is not null) }; // the link carries streams only
        var pods = balancer.To.Select(pod => $"{pod.Address}:{pod.Port}").ToHashSet(StringComparer.Ordinal);
        foreach (var (caller, known) in callers)
            if (!pods.Contains($"{known.At}")) Forget(caller, known.Pod);
    }

    async Task PassOnAsync()
    {
        var buffer = new byte[LongestDatagram];
        while (!closed.IsCancellationRequested)
            try
            {
                var got = await socket.ReceiveFromAsync(buffer, new IPEndPoint(IPAddress.Any, 0), closed.Token).ConfigureAwait(false);
                if (PodOf((IPEndPoint)got.RemoteEndPoint) is { } pod)
                    await pod.SendAsync(buffer.AsMemory(0, got.ReceivedBytes), closed.Token).ConfigureAwait(false);
            }
            catch (Exception end) when (end is OperationCanceledException or ObjectDisposedException)
            {
                if (closed.IsCancellationRequested) return; // else a caller's socket was closed meanwhile
            }
            catch (SocketException)
            {
                // Nobody was there for the one before.
            }
    }

    Socket? PodOf(IPEndPoint caller)
    {
        if (callers.TryGetValue(caller, out var known)) return known.Pod;
        if (balancer is not { To.IsEmpty: false } now || callers.Count >= MostCallers) return null;
        if (!ConnectionForwarder.IsAllowed(now, caller.Address)) return null;
        var affinity = ConnectionForwarder.AffinityOf(now, caller.Address);
        var at = picker.Pick(ConnectionForwarder.ToDestinations(now.To, routes: null), affinity, TimeProvider.System.GetElapsedTime(0)).At;
        var pod = new Socket(AddressFamily.InterNetwork, SocketType.Dgram, ProtocolType.Udp);
        pod.Connect(at);
        callers[caller] = (pod, at);
        _ = AnswerAsync(caller, pod);
        return pod;
    }

    async Task AnswerAsync(IPEndPoint caller, Socket pod)
    {
        var buffer = new byte[LongestDatagram];
        try
        {
            while (true)
            {
                using var idle = CancellationTokenSource.CreateLinkedTokenSource(closed.Token);
                idle.CancelAfter(Idle);
                var read = await pod.ReceiveAsync(buffer, idle.Token).ConfigureAwait(false);
                await socket.SendToAsync(buffer.AsMemory(0, read), caller, closed.Token).ConfigureAwait(false);
            }
        }
        catch (Exception end) when (end is SocketException or OperationCanceledException or ObjectDisposedException)
        {
            Forget(caller, pod);
        }
    }

    void Forget(IPEndPoint caller, Socket pod)
    {
        if (callers.TryGetValue(caller, out var known) && known.Pod == pod) callers.TryRemove(caller, out _);
        pod.Dispose();
    }

    public void Dispose()
    {
        closed.Cancel();
        socket.Dispose();
        foreach (var (pod, _) in callers.Values) pod.Dispose();
    }
}
