using System.Collections.Concurrent;
using System.Collections.Immutable;
using System.Net;
using System.Runtime.CompilerServices;
using Gossip.Core.Membership;
using Gossip.Core.Network;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Node.Traffic;
using Gossip.Node.Workloads;

namespace Gossip.Node.Cluster;

/// <summary>An address that serves a name, and the node that it is on if that is known.</summary>
sealed record Replica(IPEndPoint At, NodeId? Node);

/// <summary>Finds the replicas behind a name in the node's own tables, and takes them in turn. Thread-safe.</summary>
sealed class ReplicaPicker(GossipNode node)
{
    sealed record Snapshot(ClusterView View, HostNames Names, long At)
    {
        public ConcurrentDictionary<(string Host, int Port), ImmutableArray<Replica>?> Found { get; } = [];
    }

    /// <summary>Views change at most this often, so requests need not each go through the event loop.</summary>
    static readonly TimeSpan MaxViewAge = TimeSpan.FromMilliseconds(50);

    /// <summary>Longer than it takes the cluster to find a dead host.</summary>
    static readonly TimeSpan AvoidFor = TimeSpan.FromSeconds(10);

    /// <summary>Clients may call a Service by any of its names and ports; beyond this many, the rotation starts over.</summary>
    const int MaxRotations = 1024;

    readonly NetworkPlanner planner = new();
    readonly Lock planning = new();
    readonly ConcurrentDictionary<IPEndPoint, long> failedAt = [];
    readonly ConcurrentDictionary<(string Host, int Port), StrongBox<uint>> turns = [];
    volatile Snapshot? snapshot;

    public GossipNode Node => node;
    public TimeProvider Time => node.App.Time;

    /// <summary>Empty if no replica is ready; null if the name is not one of the cluster's.</summary>
    public async ValueTask<ImmutableArray<Replica>?> FindAsync(string host, int port, CancellationToken cancel)
    {
        if (IPAddress.TryParse(host, out _)) return null;
        var isDeclared = node.Options.Workloads.ContainsKey(host);
        if (isDeclared) await node.StartedAsync(cancel).ConfigureAwait(false);
        var found = await LookAsync(cancel).ConfigureAwait(false) is { } now
            ? now.Found.GetOrAdd((host, port), static (name, now) => Find(now, name.Host, name.Port), now)
            : null;
        return found ?? (isDeclared || await FindSleeperAsync(host, port, cancel).ConfigureAwait(false) is not null ? [] : null);
    }

    /// <summary>Null if the name never sleeps, or does not have the port. A Service takes precedence over a workload.</summary>
    public async ValueTask<WakeTarget?> FindSleeperAsync(string host, int port, CancellationToken cancel)
    {
        if (IPAddress.IsValid(host) || await LookAsync(cancel).ConfigureAwait(false) is not { View.Sleepers.IsEmpty: false } now)
            return null;
        if (now.Names.SleepingServiceOf(host) is { } service) return WakeTarget.Of(service, port, now.View);
        if (now.Names.Find(host, (ushort)port) is not null) return null;
        return WakeTarget.OfWorkload(Declaration.NameOf(host), port, now.View)
            ?? WakeTarget.OfWorkload(new ObjectName(Core.Kinds.StatefulSetKind.Kind, Declaration.Namespace, host), port, now.View);
    }

    /// <summary>Of a workload with an idle timeout: its Deployment or its Service does not exist yet.</summary>
    public async ValueTask<bool> IsBeingDeclaredAsync(string workload, CancellationToken cancel) =>
        await LookAsync(cancel).ConfigureAwait(false) is { View: var view }
        && view.ObjectIndex.Find(Declaration.NameOf(workload)) is null or { IdleTimeout: not null }
        && view.ObjectIndex.Find(DeclaredServices.NameOf(workload)) is null;

    /// <inheritdoc cref="HostNames.PortOf"/>
    public async ValueTask<int?> PortOfAsync(string host, string portName, CancellationToken cancel) =>
        (await LookAsync(cancel).ConfigureAwait(false))?.Names.PortOf(host, portName);

    /// <inheritdoc cref="HttpPorts.Of"/>
    public async ValueTask<int> PortOnAsync(NodeId host, int port, CancellationToken cancel) =>
        port == HttpPorts.Default && await LookAsync(cancel).ConfigureAwait(false) is { } now ? HttpPorts.Of(now.View, host, port) : port;

    /// <summary>The next in turn, of those that have not just failed and whose host is not suspected, if there are any.</summary>
    public async ValueTask<Replica> PickAsync(string host, int port, Replica[] replicas, CancellationToken cancel)
    {
        List<Replica> healthy = [];
        foreach (var replica in replicas)
            if (!HasJustFailed(replica) && await StateOfAsync(replica, cancel).ConfigureAwait(false) == MemberState.Alive)
                healthy.Add(replica);
        IReadOnlyList<Replica> choice = healthy.Count > 0 ? healthy : replicas;
        if (!turns.TryGetValue((host, port), out var turn))
        {
            if (turns.Count >= MaxRotations) turns.Clear();
            turn = turns.GetOrAdd((host, port), new StrongBox<uint>((uint)Random.Shared.Next()));
        }
        return choice[(int)(Interlocked.Increment(ref turn.Value) % choice.Count)];
    }

    /// <summary>Alive if nothing is known against it. Suspect also if the link to its host is down.</summary>
    public async ValueTask<MemberState> StateOfAsync(Replica replica, CancellationToken cancel)
    {
        if (node.Current is not { } running) return MemberState.Alive;
        if (await running.Loop.AskAsync(Look.WithoutPods, cancel).ConfigureAwait(false) is not Seen now) return MemberState.Alive;
        foreach (var seen in now.View.Nodes)
            if (seen.Member.Id == replica.Node)
                return !seen.Member.HasPods ? seen.Member.State : seen.Member.IsReachable ? MemberState.Alive : MemberState.Suspect;
        return MemberState.Alive;
    }

    public void Failed(Replica replica)
    {
        foreach (var old in failedAt.Where(one => Time.GetElapsedTime(one.Value) >= AvoidFor)) failedAt.TryRemove(old);
        failedAt[replica.At] = Time.GetTimestamp();
    }

    public void Responded(Replica replica) => failedAt.TryRemove(replica.At, out _);

    bool HasJustFailed(Replica replica) => failedAt.TryGetValue(replica.At, out var at) && Time.GetElapsedTime(at) < AvoidFor;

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

    static ImmutableArray<Replica>? Find(Snapshot now, string host, int port)
    {
        if (now.Names.Find(host, (ushort)port) is not { } backends)
            return now.Names.ReadyPodsOf(host) is { } pods ? OfWorkload(now.View, pods, port) : null;
        var nodesByIp = now.View.PodIndex.Placed.Where(pod => pod.Ready).ToLookup(pod => pod.Ip, pod => pod.Standing!.Node);
        return
        [
            .. from backend in backends
               let ip = backend.Address.ToString()
               // Hosts that share a machine share an address, and any of them may be the one that listens.
               let nodes = nodesByIp[ip].Distinct().ToArray()
               select new Replica(new IPEndPoint(IPAddress.Parse(ip), backend.Port), nodes is [var only] ? only : null),
        ];
    }

    static ImmutableArray<Replica> OfWorkload(ClusterView view, PodView[] pods, int port) =>
    [
        .. from pod in pods
           where IPAddress.IsValid(pod.Ip)
           let host = pod.Standing!.Node
           let target = pod.Template.RuntimeClass == RuntimeNames.InProcess ? HttpPorts.Of(view, host, port) : port
           orderby pod.Ip, target
           group host by new IPEndPoint(IPAddress.Parse(pod.Ip), target) into hosts
           select new Replica(hosts.Key, hosts.Distinct().ToArray() is [var only] ? only : null),
    ];
}
