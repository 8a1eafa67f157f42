using System.Collections.Immutable;
using System.ComponentModel;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;

namespace Gossip.Core.Ports;

/// <summary>
/// What makes the cluster's services, names and pods reachable from this machine. What should be is the core's to say, as a
/// <see cref="NetworkPlan"/> that is a pure function of the tables; an implementation makes the machine so. Host apps only hand one on.
/// </summary>
[EditorBrowsable(EditorBrowsableState.Never)]
public interface IPodNetwork : IAsyncDisposable
{
    /// <summary>How pods of this machine see a network with the default ranges.</summary>
    internal NetworkTerms Terms { get; }

    /// <summary>The destinations of the machine's routes, which a new cluster's pod range should avoid.</summary>
    internal IReadOnlyList<Ipv4Range> Routes() => [];

    /// <summary>What keeps the machine from being as planned, for people; empty when nothing does.</summary>
    internal string Trouble => "";

    /// <summary>What the node is to publish about its machine and its paths to others; null while there is nothing.</summary>
    internal NetworkStatus? Status => null;

    /// <summary>Has <paramref name="changed"/> called, from any thread, when <see cref="Status"/> has changed.</summary>
    internal void WatchStatus(Action changed) { }

    /// <summary>
    /// From now on the machine is to be as this plan says. It returns at once; what cannot be done is told by notes, and tried again.
    /// Until it is called, and after the network is disposed, the machine stays as the node's earlier life left it.
    /// </summary>
    /// <returns>Ends once the machine is so, or when another node of it sees to that; of a plan that another one follows at once never.
    /// </returns>
    internal Task Apply(NetworkPlan plan);

    /// <summary>Has <paramref name="report"/> called, from any thread, when another machine's pods stop answering connections.</summary>
    internal void Watch(Action<PodsUnanswered> report) { }

    /// <summary>Called by the event loop, so it must not wait. A network that cannot hold addresses never reports.</summary>
    internal void Hold(HoldAddresses order, Action<PodReport> report) { }

    /// <summary>Counts the open TCP connections that the kernel forwards to each Service. One call at a time.</summary>
    /// <param name="maySleep">Such a Service is also listed, with 0, if it had other traffic since the last call.</param>
    /// <param name="onCaller">Gets the address of each caller of such a Service.</param>
    /// <exception cref="IOException">The kernel does not tell.</exception>
    internal Dictionary<ObjectName, int> CountConnections(Predicate<ObjectName> maySleep, Action<ObjectName, Ipv4>? onCaller = null) => [];

    /// <summary>Tries out from this machine what the last plan promises.</summary>
    internal Task<ImmutableArray<NetworkFinding>> CheckAsync(CancellationToken cancel);

    /// <summary>The node leaves the cluster: takes away all that it added to the machine. No plan comes after it.</summary>
    internal Task RemoveAsync();
}

/// <summary>Connections from this machine to the pods of another got no answer.</summary>
sealed record PodsUnanswered(Ipv4 Machine) : PodReport;

/// <summary>How pods of one machine see the cluster's network.</summary>
/// <param name="Services">
/// Where they find services: the range that services have their addresses in, or another of its size that stands for it here.
/// </param>
/// <param name="Resolver">Who answers DNS for them; null where they ask whom the machine asks.</param>
sealed record NetworkTerms(Ipv4Range Services, Ipv4? Resolver)
{
    /// <summary>The label by which a node says whether NetworkPolicies act on its pods.</summary>
    public const string PoliciesLabel = "gossip.dev/network-policies";

    /// <summary>Nobody gets past it to a pod that is isolated.</summary>
    public bool IsolatesPods { get; init; }

    /// <summary>See <see cref="PodRoute"/>; empty where the machine does not encrypt.</summary>
    public string TunnelKey { get; init; } = "";

    /// <summary>The same terms in a cluster with these ranges. Without a resolver, the range only stands in for the cluster's.</summary>
    public NetworkTerms In(ClusterRanges ranges) => Resolver is null
        ? this with { Services = Services with { Bits = ranges.Services.Bits } }
        : this with { Services = ranges.Services, Resolver = ranges.Resolver };

    /// <summary>The address by which pods of this machine reach a service.</summary>
    public Ipv4 SeenByPods(Ipv4 service) => Services[service.Value % Services.Size];
}

/// <summary>What one try of the network showed.</summary>
/// <param name="About">What was tried, for people: <c>pod 100.64.6.2</c>.</param>
/// <param name="Problem">Empty when it went well.</param>
readonly record struct NetworkFinding(string About, TimeSpan Took, string Problem);

/// <summary>Where the calls of a machine's pods go while its node is not running. Both lists are in order of preference.</summary>
/// <param name="OwnApi">Where pods reach this node's API; null if they do not, and then <paramref name="Apis"/> is empty.</param>
/// <param name="NameServers">The first addresses of other nodes' pod ranges, which lead to their DNS servers.</param>
sealed record Fallbacks(Backend? OwnApi, ImmutableArray<Backend> Apis, ImmutableArray<Backend> NameServers)
{
    public static readonly Fallbacks None = new(null, [], []);

    public bool IsEmpty => Apis.IsEmpty && NameServers.IsEmpty;

    /// <inheritdoc/>
    public bool Equals(Fallbacks? other) => other is not null && OwnApi == other.OwnApi && Apis.SequenceEqual(other.Apis)
        && NameServers.SequenceEqual(other.NameServers);

    /// <inheritdoc/>
    public override int GetHashCode() => Apis.Length;
}

/// <summary>All that a machine is to do for the network.</summary>
/// <param name="Balancers">In order of service and port.</param>
/// <param name="Names">In order of namespace and name.</param>
/// <param name="Routes">To the pods of other machines, in order of range.</param>
/// <param name="Running">The address of every pod on a live node, in order: connections to any other lead nowhere.</param>
sealed record NetworkPlan(
    ImmutableArray<Balancer> Balancers, ImmutableArray<ServiceName> Names, ImmutableArray<PodRoute> Routes,
    ImmutableArray<Ipv4> Running)
{
    /// <summary>Where nodes gossip, in order: no pod with an address of its own has business there.</summary>
    public ImmutableArray<Frontend> Gossip { get; init; } = [];

    /// <summary>
    /// The first address of this node's own range, which no pod has: by it the machine itself calls pods where the way is encrypted, so
    /// that their answers are as well. Null while the node has no range.
    /// </summary>
    public Ipv4? Home { get; init; }

    public ClusterRanges Ranges { get; init; } = ClusterRanges.Legacy;

    /// <summary>The parts of the pod range that nodes hold, in order. The rest may belong to other networks.</summary>
    public ImmutableArray<Ipv4Range> Claimed { get; init; } = [];

    /// <summary>The node's current address; null if it is not IPv4.</summary>
    public Ipv4? Self { get; init; }

    /// <summary>The port of the API at the DNS server's address; null if it is not served there.</summary>
    public ushort? ApiPort { get; init; }

    public Fallbacks Fallbacks { get; init; } = Fallbacks.None;

    public PathPlan Paths { get; init; } = PathPlan.None;

    /// <summary>There are NetworkPolicies, so that the next pod of this machine may be isolated.</summary>
    public bool HasPolicies { get; init; }

    /// <summary>Pods of this machine that NetworkPolicies select.</summary>
    public ImmutableArray<IsolatedPods> Isolated { get; init; } = [];

    public ImmutableArray<GuardedPort> HostPorts { get; init; } = [];

    public ImmutableArray<IngressCalls> IngressCalls { get; init; } = [];

    /// <summary>The pods that resolve names as in Docker, in order of address.</summary>
    public ImmutableArray<DockerPeer> DockerPeers { get; init; } = [];

    /// <summary>The TCP ports of the APIs of this machine's nodes, which no Service gets on loopback.</summary>
    public ImmutableArray<int> LocalApiPorts { get; init; } = [];

    /// <summary>The pool of floating addresses. Of the ports at every address of the machine, they have only the node ports.</summary>
    public ImmutableArray<Ipv4> Floating { get; init; } = [];

    /// <summary>The <c>externalIPs</c> that Services do not get, for people, in order.</summary>
    public ImmutableArray<string> RejectedAddresses { get; init; } = [];

    /// <inheritdoc/>
    public bool Equals(NetworkPlan? other) => other is not null && Balancers.AsSpan().SequenceEqual(other.Balancers.AsSpan())
        && (Home, Ranges, Self, ApiPort) == (other.Home, other.Ranges, other.Self, other.ApiPort) && Fallbacks == other.Fallbacks
        && Claimed.AsSpan().SequenceEqual(other.Claimed.AsSpan()) && Paths == other.Paths
        && Names.AsSpan().SequenceEqual(other.Names.AsSpan()) && Routes.AsSpan().SequenceEqual(other.Routes.AsSpan())
        && Running.AsSpan().SequenceEqual(other.Running.AsSpan()) && Gossip.AsSpan().SequenceEqual(other.Gossip.AsSpan())
        && HostPorts.AsSpan().SequenceEqual(other.HostPorts.AsSpan()) && IngressCalls.AsSpan().SequenceEqual(other.IngressCalls.AsSpan())
        && RejectedAddresses.AsSpan().SequenceEqual(other.RejectedAddresses.AsSpan())
        && DockerPeers.AsSpan().SequenceEqual(other.DockerPeers.AsSpan())
        && LocalApiPorts.AsSpan().SequenceEqual(other.LocalApiPorts.AsSpan()) && Floating.AsSpan().SequenceEqual(other.Floating.AsSpan())
        && HasPolicies == other.HasPolicies && Isolated.AsSpan().SequenceEqual(other.Isolated.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => Balancers.Length;
}

/// <summary>A pod that resolves names as in Docker.</summary>
/// <param name="Networks">The networks that it shares with other namespaces, separated by commas.</param>
/// <param name="Servers">Who resolves outside names for it, separated by commas; empty for the machine's resolvers.</param>
sealed record DockerPeer(Ipv4 Address, string Namespace, string Name, string Networks, string Servers);

/// <summary>The pods of a node have their addresses in a range, and are reached by way of the node's machine.</summary>
/// <param name="Via">The machine's address; 0.0.0.0 if that is IPv6.</param>
/// <param name="Key">The machine's public key, where both machines encrypt; else empty.</param>
readonly record struct PodRoute(Ipv4Range To, Ipv4 Via, string Key);

/// <summary>Connections to any of these addresses go to one of these pods.</summary>
/// <param name="Name">Its own in the plan: <c>default/frontend:80/tcp</c>.</param>
/// <param name="At">Where callers find it. Port 0 stands for every port and protocol.</param>
/// <param name="To">In order of address. None: connections are refused, or held if it may sleep.</param>
/// <param name="KeepsClients">One client's connections go to the same pod, as long as that is among the backends.</param>
/// <param name="ShowsCaller">The pod sees who calls; so it must be on this machine.</param>
sealed record Balancer(
    string Name, PortProtocol Protocol, ImmutableArray<Frontend> At, ImmutableArray<Backend> To, bool KeepsClients, bool ShowsCaller)
{
    public const int DefaultAffinitySeconds = 10_800;

    /// <summary>How long after its last connection a client keeps its pod.</summary>
    public int AffinitySeconds { get; init; } = DefaultAffinitySeconds;

    /// <summary>Null for the API and for host ports.</summary>
    public ObjectName? Service { get; init; }

    /// <summary>The Service's port that it stands for; 0 for all.</summary>
    public ushort ServicePort { get; init; }

    /// <summary>While it has no backends, TCP connections are held and wake the Service.</summary>
    public bool MaySleep { get; init; }

    /// <summary>
    /// The port of pods that have never slept; else 0. A process may open it on all addresses, so no proxy must take it before they do.
    /// </summary>
    public ushort UntriedPort { get; init; }

    /// <summary>The callers that it accepts; null for all.</summary>
    public ImmutableArray<Ipv4Range>? Sources { get; init; }

    /// <summary>Its ports on the machine's addresses are open on loopback too.</summary>
    public bool IsOnLoopback { get; init; }

    /// <summary>Its <see cref="ServicePort"/> is open on loopback, and nowhere else.</summary>
    public bool IsOnLoopbackOnly => IsOnLoopback && At.IsEmpty;

    /// <summary>It forwards all that is sent to its address, whatever <see cref="Protocol"/> says.</summary>
    public bool IsForAllPorts => At is [{ Port: 0 }];

    /// <summary>Connections keep the port that they were sent to. This is for all ports, and for ranges.</summary>
    public bool KeepsPort { get; init; }

    /// <summary>Where a call to one of its ports may go.</summary>
    public ImmutableArray<Backend> TargetsOf(ushort port) => KeepsPort ? [.. To.Select(pod => pod with { Port = port })] : To;

    /// <inheritdoc/>
    public bool Equals(Balancer? other) => ReferenceEquals(this, other) || other is not null && Name == other.Name
        && Protocol == other.Protocol && AffinitySeconds == other.AffinitySeconds
        && Sources.HasValue == other.Sources.HasValue && (Sources ?? []).AsSpan().SequenceEqual((other.Sources ?? []).AsSpan())
        && KeepsClients == other.KeepsClients && ShowsCaller == other.ShowsCaller
        && IsOnLoopback == other.IsOnLoopback && KeepsPort == other.KeepsPort
        && MaySleep == other.MaySleep && UntriedPort == other.UntriedPort
        && At.AsSpan().SequenceEqual(other.At.AsSpan()) && To.AsSpan().SequenceEqual(other.To.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => (int)StableHash.Of(Name);
}

/// <param name="Address">Null for every address of the machine itself.</param>
readonly record struct Frontend(Ipv4? Address, ushort Port);

/// <summary>A port of a pod.</summary>
readonly record struct Backend(Ipv4 Address, ushort Port)
{
    /// <summary>Set when the address is one of another machine's loopback: then only the pod's node leads there.</summary>
    public FarPod? Far { get; init; }

    /// <summary>It sees the caller even if the balancer's other pods do not, because its responses pass this machine anyway.</summary>
    public bool SeesCaller { get; init; }
}

/// <summary>A pod that is reached through its node.</summary>
sealed record FarPod(string Namespace, string Name);

/// <summary>What DNS tells of a service.</summary>
/// <param name="Address">Null for a headless one, whose name leads to its hosts, and for an alias.</param>
/// <param name="Alias">Another name that stands for it; empty for none.</param>
/// <param name="Ports">For SRV records.</param>
/// <param name="Hosts">The pods behind it, in order of address.</param>
sealed record ServiceName(
    string Namespace, string Name, Ipv4? Address, string Alias, ImmutableArray<NamedPort> Ports, ImmutableArray<NamedHost> Hosts)
{
    /// <summary>More names in its namespace, separated by commas.</summary>
    public string DnsAliases { get; init; } = "";

    /// <summary>Of a headless one: its name leads here instead of to its hosts.</summary>
    public Ipv4? StableAddress { get; init; }

    /// <inheritdoc/>
    public bool Equals(ServiceName? other) => ReferenceEquals(this, other) || other is not null && Namespace == other.Namespace
        && Name == other.Name && Address == other.Address && Alias == other.Alias && DnsAliases == other.DnsAliases
        && StableAddress == other.StableAddress
        && Ports.AsSpan().SequenceEqual(other.Ports.AsSpan()) && Hosts.AsSpan().SequenceEqual(other.Hosts.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => (int)StableHash.Of(Name);
}

/// <summary>A port of a service; its name may be empty.</summary>
readonly record struct NamedPort(string Name, PortProtocol Protocol, ushort Number);

/// <param name="Host">Its own name below the service's; see <c>spec.hostname</c> and <c>spec.subdomain</c>.</param>
readonly record struct NamedHost(string Host, Ipv4 Address)
{
    /// <summary>Its number for each port of the service, or 0. Empty where they are the service's own.</summary>
    public ImmutableArray<ushort> Ports { get; init; } = [];

    /// <summary>This node cannot reach it. It keeps its own name, but the Service's name leads to the others.</summary>
    public bool IsAvoided { get; init; }

    public bool IsNamed => Host != Generated(Address);

    /// <summary>The name of an endpoint without a host name.</summary>
    public static string Generated(Ipv4 address) => address.ToString().Replace('.', '-');

    /// <inheritdoc/>
    public bool Equals(NamedHost other) =>
        Host == other.Host && Address == other.Address && IsAvoided == other.IsAvoided
        && Ports.AsSpan().SequenceEqual(other.Ports.AsSpan());

    /// <inheritdoc/>
    public override int GetHashCode() => (int)Address.Value;
}
