using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Node.Calls;
using Gossip.Node.Traffic;
using Gossip.Node.Workloads;

namespace Gossip.Node.Cluster;

/// <summary>Finds what is behind a name in the node's own tables. Thread-safe.</summary>
sealed class ClusterNames(GossipNode node)
{
    sealed record Snapshot(ClusterView View, HostNames Names, long At)
    {
        public ConcurrentDictionary<(string Host, int Port), ImmutableArray<Destination>?> Found { get; } = [];
        public ILookup<NodeId?, Member> Members => field ??= View.Nodes.ToLookup(one => (NodeId?)one.Member.Id, one => one.Member);
    }

    /// <summary>Views change at most this often, so requests need not each go through the event loop.</summary>
    static readonly TimeSpan MaxViewAge = TimeSpan.FromMilliseconds(50);

    /// <summary>Hosts that start together wait for each other before they declare anything.</summary>
    static readonly TimeSpan DeclarationTimeout = TimeSpan.FromSeconds(30);

    readonly NetworkPlanner planner = new();
    readonly Lock planning = new();
    readonly DestinationPickers pickers = new();
    volatile Snapshot? snapshot;

    public GossipNode Node => node;
    public TimeProvider Time => node.App.Time;

    /// <summary>Begins a call to a Service or workload. Null if the name is not one of the cluster's.</summary>
    public async ValueTask<ServiceCall?> CallAsync(string host, int port, ServiceLoad load, CancellationToken cancel, Socket? caller = null)
    {
        var sleeper = await FindSleeperAsync(host, port, cancel).ConfigureAwait(false);
        if (sleeper is null && await FindAsync(host, port, cancel).ConfigureAwait(false) is null) return null;
        var traffic = node.Current?.Traffic;
        if (sleeper is not null && traffic is not null) return Call(sleeper.Begin(traffic, load, caller), host, port);

        var service = snapshot?.Names.ServicesOf(host).FirstOrDefault();
        var use = service is null || traffic is null ? null : new ServiceTarget(traffic, service.Value, load, _ => []);
        return Call(new Replicas(this, host, port, use), host, port);
    }

    public ServiceCall Call(CallTarget target, string host, int port) => new(target, pickers.Of((host, port)), node.Current?.Traffic);

    /// <summary>Empty if no replica is ready; null if the name is not one of the cluster's.</summary>
    public async ValueTask<ImmutableArray<Destination>?> FindAsync(string host, int port, CancellationToken cancel)
    {
        if (IPAddress.IsValid(host)) return null;
        var isDeclared = node.Options.Workloads.ContainsKey(host);
        if (isDeclared) await SyncedAsync(cancel).ConfigureAwait(false);
        var now = await LookAsync(cancel).ConfigureAwait(false);
        return now?.Found.GetOrAdd((host, port), static (name, now) => Find(now, name.Host, name.Port), now)
            ?? (isDeclared || FindSleeper(now, host, port) is not null ? [] : null);
    }

    /// <summary>Null if the name never sleeps, or does not have the port.</summary>
    public async ValueTask<WakeTarget?> FindSleeperAsync(string host, int port, CancellationToken cancel)
    {
        if (IPAddress.IsValid(host)) return null;
        var isDeclared = node.Options.Workloads.TryGetValue(host, out var workload)
            && workload is { Copies: > 0, Options: ContainerOptions { IdleTimeout: not null } };
        if (workload is not null) await SyncedAsync(cancel).ConfigureAwait(false);
        for (var started = Time.GetTimestamp(); await LookAsync(cancel).ConfigureAwait(false) is { } now;)
        {
            if (FindSleeper(now, host, port) is { } found) return found;
            // The app's first call may come before its own declaration.
            var left = DeclarationTimeout - Time.GetElapsedTime(started);
            if (!isDeclared || left <= TimeSpan.Zero || !IsBeingDeclared(now.View, host)) break;
            Task changed = node.ChangesSinceAsync(now.View.Version, cancel).WaitAsync(left, Time, cancel);
            await changed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (!changed.IsCompletedSuccessfully) break;
        }
        return null;
    }

    /// <inheritdoc cref="HostNames.PortOf"/>
    public async ValueTask<int?> PortOfAsync(string host, string portName, CancellationToken cancel) =>
        (await LookAsync(cancel).ConfigureAwait(false))?.Names.PortOf(host, portName);

    /// <inheritdoc cref="HttpPorts.Of"/>
    public async ValueTask<int> PortOnAsync(NodeId host, int port, CancellationToken cancel) =>
        port == HttpPorts.Default && await LookAsync(cancel).ConfigureAwait(false) is { } now ? HttpPorts.Of(now.View, host, port) : port;

    /// <inheritdoc cref="StateOf"/>
    public async ValueTask<MemberState> StateOfAsync(NodeId? host) => StateOf(await LookAsync(default).ConfigureAwait(false), host);

    /// <summary>Alive if nothing is known against it. Suspect also if the link to it is down.</summary>
    static MemberState StateOf(Snapshot? now, NodeId? host) => now?.Members[host].FirstOrDefault() switch
    {
        { HasPods: false } member => member.State,
        { IsReachable: false } => MemberState.Suspect,
        _ => MemberState.Alive,
    };

    /// <summary>A Service takes precedence over a workload.</summary>
    static WakeTarget? FindSleeper(Snapshot? now, string host, int port)
    {
        if (now is not { View: { Sleepers.IsEmpty: false } view }) return null;
        if (now.Names.ServicesOf(host).FirstOrDefault(one => view.Sleepers.MaySleep(one!.Value)) is { } service)
            return WakeTarget.Of(service, port, view);
        if (now.Names.Find(host, (ushort)port) is not null) return null;
        return WakeTarget.OfWorkload(Declaration.NameOf(host), port, view)
            ?? WakeTarget.OfWorkload(new ObjectName(Core.Kinds.StatefulSetKind.Kind, Declaration.Namespace, host), port, view);
    }

    /// <summary>Of a workload with an idle timeout: its Deployment or its Service does not exist yet.</summary>
    static bool IsBeingDeclared(ClusterView view, string workload) =>
        view.ObjectIndex.Find(Declaration.NameOf(workload)) is null or { IdleTimeout: not null }
        && view.ObjectIndex.Find(DeclaredServices.NameOf(workload)) is null;

    /// <summary>A new host knows no replica before it has heard from its peers.</summary>
    async ValueTask SyncedAsync(CancellationToken cancel)
    {
        await node.StartedAsync(cancel).ConfigureAwait(false);
        if (!node.IsSynced) await node.SyncedAsync(cancel).ConfigureAwait(false);
    }

    /// <summary>Null while the node does not run.</summary>
    async ValueTask<Snapshot?> LookAsync(CancellationToken cancel)
    {
        if (node.Current is not { } running) return null;
        // An app that has just seen a replica become ready must be able to call it.
        if (snapshot is { } recent && Time.GetElapsedTime(recent.At) < MaxViewAge && recent.View.Version >= node.ShownVersion)
            return recent;
        if (await running.Loop.AskAsync(Look.Around, cancel).ConfigureAwait(false) is not Seen seen) return null;
        lock (planning)
            return snapshot = snapshot?.View.Version == seen.View.Version
                ? new Snapshot(seen.View, snapshot.Names, Time.GetTimestamp())
                : new Snapshot(seen.View, new HostNames(seen.View, planner.Plan(seen.View), Declaration.Namespace), Time.GetTimestamp());
    }

    static ImmutableArray<Destination>? Find(Snapshot now, string host, int port)
    {
        if (now.Names.Find(host, (ushort)port) is not { } backends)
            return now.Names.ReadyPodsOf(host) is { } pods ? OfWorkload(now, pods, port) : null;
        var podsByIp = now.View.PodIndex.Placed.Where(pod => pod.Ready).ToLookup(pod => pod.Ip);
        return
        [
            .. from backend in backends
               let ip = backend.Address.ToString()
               select ToDestination(now, new IPEndPoint(IPAddress.Parse(ip), backend.Port), podsByIp[ip]),
        ];
    }

    static ImmutableArray<Destination> OfWorkload(Snapshot now, PodView[] pods, int port) =>
    [
        .. from pod in pods
           where IPAddress.IsValid(pod.Ip)
           let host = pod.Standing!.Node
           let target = pod.Template.RuntimeClass == RuntimeNames.InProcess ? HttpPorts.Of(now.View, host, port) : port
           orderby pod.Ip, target
           group pod by new IPEndPoint(IPAddress.Parse(pod.Ip), target) into replicas
           select ToDestination(now, replicas.Key, replicas),
    ];

    /// <summary>Hosts that share a machine share an address, and any of them may be the one that listens.</summary>
    static Destination ToDestination(Snapshot now, IPEndPoint at, IEnumerable<PodView> pods)
    {
        NodeId? host = pods.Select(pod => pod.Standing!.Node).Distinct().ToArray() is [var only] ? only : null;
        var outlivesNode = pods.Any(pod => pod.Template.RuntimeClass != RuntimeNames.InProcess);
        return new Destination(at, host)
        {
            IsSuspect = StateOf(now, host) != MemberState.Alive,
            OutlivesNode = outlivesNode,
            IsOfMembers = pods.Any(),
        };
    }

    /// <summary>A name that never sleeps.</summary>
    sealed class Replicas(ClusterNames names, string host, int port, IDisposable? use) : CallTarget
    {
        public override async ValueTask<ImmutableArray<Destination>> ListAsync(CancellationToken cancel) =>
            await names.FindAsync(host, port, cancel).ConfigureAwait(false) ?? [];

        public override string Explain(string failure) => $"no replica of {host} is ready on port {port}";

        public override void Dispose() => use?.Dispose();
    }
}
