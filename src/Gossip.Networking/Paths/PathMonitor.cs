using System.Collections.Immutable;
using System.Globalization;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Networking.Machine;
using Gossip.Node.Transport;

namespace Gossip.Networking.Paths;

/// <summary>Drives the <see cref="PathSelector"/>: sends its probes, and writes the routes that it chooses. Thread-safe.</summary>
/// <param name="wireGuard">That of a node with <c>--encrypt</c>; else null.</param>
sealed class PathMonitor(SystemTool ip, WireGuard? wireGuard, RuntimeFacts facts)
{
    /// <summary>Reading where WireGuard hears its peers costs a process.</summary>
    const long EndpointsEveryMs = 1_000;

    /// <summary>The transport does not tell when it has learnt more about a NAT.</summary>
    const long LocateEveryMs = 1_000;

    /// <summary>Long enough for a path to be found down.</summary>
    const long CheckTimeoutMs = 2_500;

    static readonly Lazy<string> MachineId = new(ReadMachineId);

    readonly Lock gate = new(); // of the selector
    readonly SemaphoreSlim kernel = new(1), wake = new(0);
    readonly PathSelector selector = new();
    readonly PodRoutes routes = new(ip, SystemTool.Find("bridge"));
    NetworkPlan? plan;
    Underlay? underlay;
    Prober? prober;
    string keyProblem = "", routeProblem = "", portProblem = "";
    long endpointsReadAt, updatedAt;
    volatile bool hasRules;
    volatile RouteLayout? layout;
    volatile NetworkStatus? status;

    /// <summary><see cref="Status"/> or <see cref="TunnelPort"/> has changed, or the routes could not be written.</summary>
    public event Action? Changed;

    public NetworkStatus? Status => status;

    /// <summary>The port of WireGuard while it is in use; else null.</summary>
    public ushort? TunnelPort => layout?.Peers.Any(peer => peer.Key.Length > 0) == true ? wireGuard?.Port : null;

    /// <summary>What keeps the routes from being as chosen; empty when nothing does.</summary>
    public string RouteProblem => routeProblem;

    /// <summary>Why no probe can be sent; empty if they can.</summary>
    public string PortProblem => portProblem;

    static long Now => Environment.TickCount64;

    /// <summary>Another node manages this machine.</summary>
    public void StandBy() => Publish(new NetworkStatus(MachineId.Value));

    /// <param name="isCheck">Also repairs what others have changed.</param>
    public async Task ApplyAsync(NetworkPlan next, bool isCheck)
    {
        await kernel.WaitAsync().ConfigureAwait(false);
        try
        {
            if (plan is null || isCheck) await FindWireGuardAsync().ConfigureAwait(false);
            var isStale = underlay is null || isCheck || next.Paths.Address != plan!.Paths.Address;
            if (isStale) underlay = await Underlay.ReadAsync(ip).ConfigureAwait(false);
            var formerPort = wireGuard?.Port;
            wireGuard?.ChoosePort(next.Paths);
            var isForced = isCheck || routeProblem.Length > 0 || wireGuard?.Port != formerPort;
            plan = next;
            OpenProber(next);
            UpdateSelector();
            await WriteRoutesAsync(isForced, isUnderlayFresh: isStale).ConfigureAwait(false);
            PublishPaths();
        }
        finally
        {
            kernel.Release();
        }
        wake.Release();
    }

    /// <summary>
    /// Probes wait for this. The rules of an earlier release would masquerade the first, and the kernel would treat all later ones alike.
    /// </summary>
    public void OnRulesWritten()
    {
        if (hasRules) return;
        hasRules = true;
        wake.Release();
    }

    /// <summary>Packets go to this pod, or its connections get no response.</summary>
    public void OnTraffic(Ipv4 pod) => Change(() => selector.Find(pod)?.Check(Now));

    public async Task RunAsync(CancellationToken stop)
    {
        try
        {
            while (true)
            {
                long due;
                lock (gate) due = hasRules ? selector.NextDue() : PodPath.Never;
                var wait = due == PodPath.Never ? Timeout.Infinite : (int)Math.Max(1, due - Now);
                await wake.WaitAsync(wait, stop).ConfigureAwait(false);
                while (wake.Wait(0, CancellationToken.None)) { }
                await kernel.WaitAsync(stop).ConfigureAwait(false);
                try
                {
                    if (plan is not null && hasRules) await StepAsync().ConfigureAwait(false);
                }
                catch (Exception fault) when (fault is IOException or UnauthorizedAccessException)
                {
                    routeProblem = fault.Message; // a device that went away while it was set up
                    Changed?.Invoke();
                    await Task.Delay(TimeSpan.FromSeconds(1), stop).ConfigureAwait(false);
                }
                finally
                {
                    kernel.Release();
                }
            }
        }
        catch (OperationCanceledException)
        {
            // The node ends.
        }
    }

    /// <summary>Tests every path now, with a full-size packet.</summary>
    public async Task<ImmutableArray<NetworkFinding>> CheckAsync(CancellationToken cancel)
    {
        var began = Now;
        while (true)
        {
            lock (gate)
            {
                var open = selector.Paths.Where(path => path.IsTestable && path.VerifiedAt < began).ToList();
                if (open.Count == 0 || Now - began >= CheckTimeoutMs)
                    return [.. selector.Paths.Where(path => path.IsTestable || path.IsDown).Select(path => FindingOf(path, began))];
                foreach (var path in open) path.Check(Now);
            }
            wake.Release();
            await Task.Delay(TimeSpan.FromMilliseconds(50), cancel).ConfigureAwait(false);
        }
    }

    /// <summary>Whether the transport has seen a NAT between this node and the peer, which a new path does not show yet.</summary>
    public bool MayCrossNat(PodPeer peer) => facts.EndpointAcrossNat(peer.Address) is not null;

    /// <summary>The destinations whose routes are not as chosen.</summary>
    public async Task<List<string>> DifferencesAsync()
    {
        await kernel.WaitAsync().ConfigureAwait(false);
        try
        {
            return layout is null ? [] : PodRoutes.Differences(layout, await Underlay.ReadAsync(ip).ConfigureAwait(false));
        }
        finally
        {
            kernel.Release();
        }
    }

    /// <summary>Stops responding to probes. The routes stay.</summary>
    public void Close() => prober?.Dispose();

    public Task RemoveAsync() => routes.RemoveAsync();

    async Task StepAsync()
    {
        if (Now - updatedAt >= LocateEveryMs) UpdateSelector();
        lock (gate) selector.EndRounds(Now);
        await ReadEndpointsAsync().ConfigureAwait(false);
        var hasLostDevice = TunnelPort is not null && routeProblem.Length == 0 && !WireGuard.IsThere && wireGuard!.Problem.Length == 0;
        await WriteRoutesAsync(isForced: hasLostDevice, isUnderlayFresh: false).ConfigureAwait(false);
        List<PathProbe> probes;
        lock (gate) probes = selector.StartRounds(Now);
        foreach (var probe in probes) prober?.Send(probe);
        PublishPaths();
    }

    /// <summary>What was missing may have been installed since.</summary>
    async Task FindWireGuardAsync()
    {
        if (wireGuard is null) (wireGuard, keyProblem) = await WireGuard.LoadAsync(ip).ConfigureAwait(false);
        else if (wireGuard.Problem.Length > 0) await wireGuard.MakeAsync().ConfigureAwait(false);
    }

    void OpenProber(NetworkPlan next)
    {
        if (prober?.Home == next.Home) return;
        prober?.Dispose();
        prober = null;
        if (next.Home is not { } home) return;
        try
        {
            prober = new Prober(
                NodeId.Of(next.Paths.Name), home, (peer, kind) => Change(() => selector.Find(peer)?.OnRequest(kind, Now)),
                probe => Change(() => selector.Find(probe.Peer)?.OnResponse(probe, Now)));
            if (layout is not null) prober.Use(layout, underlay!);
            portProblem = "";
        }
        catch (SocketException taken)
        {
            portProblem = string.Create(
                CultureInfo.InvariantCulture, $"pod traffic cannot be tested: {taken.Message}. Free UDP port {ProbeSocket.Port}");
        }
    }

    void UpdateSelector()
    {
        updatedAt = Now;
        var paths = plan!.Paths;
        var problem = wireGuard?.Problem ?? keyProblem;
        var own = new NetworkStatus(MachineId.Value)
        {
            HasResponder = true,
            IsPortTaken = portProblem.Length > 0,
            Key = problem.Length == 0 ? wireGuard!.Key : "",
            KeyProblem = problem,
            Port = wireGuard?.Port ?? paths.Stored?.Port ?? NetworkStatus.DefaultPort,
            IsMapped = !underlay!.Has(paths.Address) && !System.Net.IPAddress.IsLoopback(paths.Address.ToIPAddress()),
        };
        var machine = new LocalMachine(paths.Name, paths.Address, own, Math.Min(underlay.MtuAt(paths.Address), ProbeSizes.Max))
        {
            CanProbe = prober is not null && paths.Stored is { HasResponder: true } stored && stored.Machine == own.Machine,
        };
        PeerLocation Locate(PodPeer peer) => underlay.Locate(peer) with { SeenAt = facts.EndpointAcrossNat(peer.Address) };
        lock (gate) selector.Update(machine, paths, Locate, Now);
    }

    async Task WriteRoutesAsync(bool isForced, bool isUnderlayFresh)
    {
        RouteLayout next;
        lock (gate)
            next = new RouteLayout(plan!.Paths.Address, plan.Home, plan.Claimed, selector.Routes())
            {
                UsesPodAddress = selector.UsesPodAddress,
            };
        var isNew = !next.IsSameAs(layout);
        if (!isForced && !isNew) return;
        if (!isUnderlayFresh) underlay = await Underlay.ReadAsync(ip).ConfigureAwait(false);
        var (formerPort, formerProblem) = (TunnelPort, routeProblem);
        routeProblem = await routes.ReplaceAsync(next, underlay!, wireGuard).ConfigureAwait(false);
        layout = next;

        // Probes name devices by their index, which a new tunnel has only now.
        var needsDevice = next.Peers.Any(peer => (peer.NeedsVxlan && underlay!.Find(VxlanTunnel.Device) is null)
            || (peer.Key.Length > 0 && underlay!.Find(WireGuard.Device) is null));
        if (isNew && next.Peers.Any(peer => peer.NeedsVxlan) || needsDevice) underlay = await Underlay.ReadAsync(ip).ConfigureAwait(false);
        prober?.Use(next, underlay!);
        UpdateSelector(); // WireGuard may have failed, or taken another port
        if (TunnelPort != formerPort || routeProblem != formerProblem) Changed?.Invoke();
    }

    /// <summary>After a probe has passed through WireGuard, its endpoint of the peer is the one that works.</summary>
    async Task ReadEndpointsAsync()
    {
        List<PodPath> verified;
        lock (gate) verified = [.. selector.Paths.Where(path => path.NeedsEndpoint)];
        if (verified.Count == 0 || wireGuard is null) return;
        if (Now - endpointsReadAt < EndpointsEveryMs)
        {
            _ = WakeLaterAsync();
            return;
        }
        endpointsReadAt = Now;
        var endpoints = await wireGuard.EndpointsAsync().ConfigureAwait(false);
        lock (gate)
            foreach (var path in verified) path.OnEndpoint(endpoints.GetValueOrDefault(path.Peer.Key)?.ToNodeAddress());
    }

    async Task WakeLaterAsync()
    {
        await Task.Delay(TimeSpan.FromMilliseconds(Math.Max(1, endpointsReadAt + EndpointsEveryMs - Now))).ConfigureAwait(false);
        wake.Release();
    }

    void Change(Action change)
    {
        lock (gate) change();
        if (wake.CurrentCount == 0) wake.Release();
    }

    /// <summary>A node without a range has no row to publish in, and nothing that peers could test.</summary>
    void PublishPaths()
    {
        if (plan!.Home is null) return;
        NetworkStatus next;
        lock (gate) next = selector.Status(Now);
        Publish(next);
    }

    void Publish(NetworkStatus next)
    {
        if (next == status) return;
        PathLog.Changes(status, next, facts.Note);
        status = next;
        Changed?.Invoke();
    }

    NetworkFinding FindingOf(PodPath path, long since)
    {
        var kind = path.Kind switch
        {
            null => "none",
            PathKind.Relay => $"relay {path.Relay}",
            { } exposed when path.Options.IsExposed(exposed) => $"{NetworkStatusJson.NameOf(exposed)}, unencrypted",
            { } other => NetworkStatusJson.NameOf(other),
        };
        var about = string.Create(CultureInfo.InvariantCulture, $"path to {path.Peer.Name} ({kind}, MTU {path.Mtu})");
        if (path.VerifiedAt >= since) return new NetworkFinding(about, TimeSpan.FromMilliseconds(path.RoundTripMs), "");
        var problem = path.IsDown && selector.Diagnose(path) is var (cause, remedy)
            ? $"{cause}. {remedy}"
            : "a full-size packet got no response; run the check again";
        return new NetworkFinding(about, TimeSpan.FromMilliseconds(Now - since), problem);
    }

    /// <summary>Nodes share a machine's network if they run on one kernel, in one network namespace.</summary>
    static string ReadMachineId()
    {
        var boot = File.ReadAllText("/proc/sys/kernel/random/boot_id");
        return StableHash.Of(boot + new FileInfo("/proc/self/ns/net").LinkTarget).ToString("x16", CultureInfo.InvariantCulture);
    }
}
