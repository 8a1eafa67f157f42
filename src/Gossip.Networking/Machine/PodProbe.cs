using System.Collections.Immutable;
using System.Diagnostics;
using System.Net.Sockets;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Networking.Machine;

/// <summary>What a pod of this machine finds.</summary>
/// <param name="Dns">A query to the node. It passes the firewall's input chains.</param>
/// <param name="Neighbour">A call to another pod of this machine, which passes the forward chains. Null if it was not tried.</param>
/// <param name="Remote">A call to a pod of each other machine.</param>
sealed record ProbeResult(NetworkFinding Dns, NetworkFinding? Neighbour, ImmutableArray<NetworkFinding> Remote)
{
    public bool IsInputBlocked => Dns.Problem.Length > 0;

    public bool IsForwardBlocked => Neighbour is { Problem.Length: > 0 };
}

/// <summary>Does what pods do, from namespaces of its own. It uses UDP and TCP, because firewalls commonly let only pings pass.</summary>
static class PodProbe
{
    /// <summary>Places in the node's range that the process runtime does not assign, and the gateway of its pods.</summary>
    const int CallerAt = 255, NeighbourAt = 254, GatewayAt = 1;

    /// <summary>Nothing listens on the discard port, and the refusal shows that both directions work.</summary>
    const int ClosedPort = 9;

    /// <summary>Long enough for TCP to send its second SYN.</summary>
    static readonly TimeSpan Timeout = TimeSpan.FromSeconds(1.8);

    /// <summary>A query for the A record of <c>cluster.local</c>, which the node answers itself (RFC 1035, 4.1).</summary>
    static readonly byte[] Query = [0, 1, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0, 7, .. "cluster"u8, 5, .. "local"u8, 0, 0, 1, 0, 1];

    /// <param name="home">The first address of the node's range.</param>
    /// <exception cref="IOException">The namespaces cannot be created.</exception>
    public static async Task<ProbeResult> RunAsync(SystemTool ip, NetworkPlan plan, Ipv4 home, bool callsRemote, CancellationToken cancel)
    {
        Ipv4 Own(uint index) => new(home.Value + index);
        var caller = await ProbePod.CreateAsync(ip, Own(CallerAt), Own(GatewayAt)).ConfigureAwait(false);
        await using var endsCaller = caller.ConfigureAwait(false);
        // A pod that 0.1.0 started may have the second address.
        var neighbour = plan.Running.Contains(Own(NeighbourAt))
            ? null
            : await ProbePod.CreateAsync(ip, Own(NeighbourAt), Own(GatewayAt)).ConfigureAwait(false);
        try
        {
            var dns = TryAsync("DNS from a pod", limit => QueryAsync(caller, plan.Ranges.Resolver, limit), cancel);
            var near = neighbour is null
                ? null
                : TryAsync("pod to pod on this machine", limit => CallAsync(caller, Own(NeighbourAt), mayBeDenied: false, limit), cancel);
            var far = await Task.WhenAll(
                from route in callsRemote ? plan.Routes : []
                from pod in plan.Running.Where(route.To.Contains).Take(1)
                let hint = HintFor(route, plan)
                select TryAsync($"pod to pod {pod}", limit => CallAsync(caller, pod, plan.HasPolicies, limit), cancel, hint))
                .ConfigureAwait(false);
            return new ProbeResult(await dns.ConfigureAwait(false), near is null ? null : await near.ConfigureAwait(false), [.. far]);
        }
        finally
        {
            if (neighbour is not null) await neighbour.DisposeAsync().ConfigureAwait(false);
        }
    }

    static string HintFor(PodRoute route, NetworkPlan plan)
    {
        var peer = plan.Paths.Peers.FirstOrDefault(one => one.Ranges.Contains(route.To));
        if (peer is { IsTested: true }) return $"; if the path to {peer.Name} passes, a firewall there drops forwarded packets";
        return route.Key.Length > 0
            ? FormattableString.Invariant($"; UDP port {peer?.Port ?? NetworkStatus.DefaultPort} must be open to and from {route.Via}")
            : FormattableString.Invariant($"; pod addresses, or UDP port {VxlanTunnel.Port}, must pass to and from {route.Via}");
    }

    static async Task<NetworkFinding> TryAsync(string about, Func<CancellationToken, Task> call, CancellationToken cancel, string hint = "")
    {
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        limit.CancelAfter(Timeout);
        var (began, problem) = (Stopwatch.GetTimestamp(), "");
        try
        {
            await call(limit.Token).ConfigureAwait(false);
        }
        catch (SocketException failed)
        {
            problem = $"fails: {failed.Message}{hint}";
        }
        catch (OperationCanceledException) when (!cancel.IsCancellationRequested)
        {
            problem = $"times out{hint}";
        }
        return new NetworkFinding(about, Stopwatch.GetElapsedTime(began), problem);
    }

    static async Task QueryAsync(ProbePod pod, Ipv4 server, CancellationToken cancel)
    {
        using var socket = pod.Open(ProtocolType.Udp);
        await socket.ConnectAsync(ProbePod.At(server, 53), cancel).ConfigureAwait(false);
        var response = socket.ReceiveAsync(new byte[512], cancel).AsTask();
        do await socket.SendAsync(Query, cancel).ConfigureAwait(false);
        while (await Task.WhenAny(response, Task.Delay(Timeout / 4, CancellationToken.None)).ConfigureAwait(false) != response);
        await response.ConfigureAwait(false);
    }

    /// <param name="mayBeDenied">A NetworkPolicy may reject the call, which also shows that it arrived.</param>
    static async Task CallAsync(ProbePod pod, Ipv4 address, bool mayBeDenied, CancellationToken cancel)
    {
        using var socket = pod.Open(ProtocolType.Tcp);
        try
        {
            await socket.ConnectAsync(ProbePod.At(address, ClosedPort), cancel).ConfigureAwait(false);
        }
        catch (SocketException reply) when (reply.SocketErrorCode == SocketError.ConnectionRefused
            || (mayBeDenied && reply.SocketErrorCode == SocketError.HostUnreachable))
        {
            // The other end replied.
        }
    }
}
