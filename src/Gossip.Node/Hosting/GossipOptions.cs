using System.Diagnostics.CodeAnalysis;
using System.Net;
using System.Runtime.CompilerServices;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Shutdown;
using Gossip.Node;
using Gossip.Node.Configuration;
using Gossip.Node.Queues;
using Gossip.Node.Schedules;
using Gossip.Node.Shards;
using Gossip.Node.Streams;
using Gossip.Node.Transport;
using Gossip.Node.Workloads;

namespace Gossip;

/// <summary>
/// What a node is told before it starts. Checked when it starts; see <see cref="GossipOptionsCheck"/> and docs/reference/options.md.
/// </summary>
public sealed class GossipOptions
{
    /// <summary>The port that a node listens on unless <see cref="Port"/> says otherwise, and that seeds in the docs name.</summary>
    public const int DefaultPort = 7373;

    NodeTimings timings = NodeTimings.Lan with { };

    static GossipOptions() => OptionConverters.Register();

    /// <summary>
    /// The node's name, a DNS label, its own in the cluster. Null for the name stored in <see cref="DataFolder"/>, or else the
    /// machine's, with a number behind it where another node has the default port of this machine.
    /// </summary>
    public string? Name { get; set; }

    /// <summary>The cluster's label: nodes with another do not hear each other, even with the same key.</summary>
    public string Cluster { get; set; } = "gossip";

    /// <summary>
    /// The cluster's secret. Make one with <see cref="Keyring.Generate"/> or <c>gossip keygen</c>. It may be null only for a host
    /// with a <see cref="DataFolder"/> and no cluster settings, which then runs alone and keeps a key of its own there.
    /// </summary>
    public Keyring? Keyring { get; set; }

    /// <summary>
    /// The IP address to listen on. Null: loopback while the host has no seeds of any kind and no <see cref="Advertise"/>,
    /// so that a host that was told nothing is not opened to the network; else all addresses, with IPv6 if it needs that.
    /// </summary>
    public string? BindAddress { get; set; }

    /// <summary>
    /// For datagrams (UDP) and streams (TCP) alike; 0 takes any that is free. Null: <see cref="DefaultPort"/>, or where that is taken a
    /// port that follows from the key, so that the hosts of one app on a machine find each other.
    /// </summary>
    public int? Port { get; set; }

    /// <summary>
    /// The port of this host's web server, for hosts that each have another, such as replicas on one machine. A call to a workload or
    /// shard by a URL without a port, such as <c>http://mailer/</c>, then goes to this port instead of 80.
    /// </summary>
    public int? HttpPort { get; set; }

    /// <summary>
    /// Whether a host that a <c>WebApplicationFactory</c> starts ignores the app's seeds, addresses and data directory, and so is a
    /// cluster of its own. What the test itself sets still applies. True by default.
    /// </summary>
    public bool IsolateInTests { get; set; } = true;

    /// <summary>What others are told, as <c>ip</c> or <c>ip:port</c>; null for the address bound, or the machine's first.</summary>
    public string? Advertise { get; set; }

    /// <summary>
    /// Where to find others, as <c>host:port</c>; the node's own address may be among them. None: others will find this node.
    /// </summary>
    public IList<string> Seeds { get; } = [];

    /// <summary>
    /// Supplies more seeds while the host runs, and is told the host's own address. Gossip.EntityFrameworkCore has one that uses a table.
    /// </summary>
    public ISeedSource? SeedSource { get; set; }

    /// <summary>The host was told where to look for others.</summary>
    internal bool HasSeeds => Seeds.Count > 0 || Discover || SeedSource is not null;

    /// <summary>
    /// Finds the nodes on the local network that have the same key and this option, by encrypted IPv4 multicast. Off by default. Such a
    /// node cannot know that it is the first, so it creates a list of voters only with <see cref="ExpectedHosts"/>.
    /// </summary>
    public bool Discover { get; set; }

    /// <summary>
    /// For hosts whose seeds do not name the hosts, as with <see cref="Discover"/> or a load balancer: how many must have met before they
    /// create the cluster's first list of voters. Use more than half of the hosts that you start with. It has no effect once a list
    /// exists. 0, the default: the seeds decide.
    /// </summary>
    public int ExpectedHosts { get; set; }

    /// <summary>
    /// Marks a host that is often off or cut off, such as a desktop or a shop. It never votes, and its absence costs nobody a majority.
    /// While it is cut off, it keeps its own pods and starts no others. It needs <see cref="Seeds"/> or <see cref="Discover"/> to join.
    /// </summary>
    public bool Guest { get; set; }

    /// <summary>
    /// The code from the health check's message about a lost majority, such as <c>v3-1a2b3c4d</c>. The host then does what
    /// <see cref="GossipNode.RecoverVotersAsync"/> does, once <see cref="ExpectedHosts"/> hosts are connected, or without that option
    /// as many as the lost majority. A code works only once, so it may be set on every host and stay in place.
    /// </summary>
    public string? RecoverVoters { get; set; }

    /// <summary>
    /// The addresses of pods, such as <c>10.48.0.0/12</c>, from /8 to /22. Each node takes a /23. The first node sets the range for the
    /// cluster's whole life, and a node that names another does not start. Null: the cluster's, or a default for a new cluster.
    /// </summary>
    public string? PodRange { get; set; }

    /// <summary>The addresses of Services, from /12 to /24; by default <c>10.96.0.0/16</c>. Works like <see cref="PodRange"/>.</summary>
    public string? ServiceRange { get; set; }

    /// <summary>
    /// The data directory of a host that is expected back after it stops. Null: a directory in systemd's state directory or the user's
    /// application data. Where neither lasts, as in a container, set this or <see cref="TemporaryData"/> to use jobs, instances or state.
    /// </summary>
    public string? DataFolder { get; set; }

    /// <summary>
    /// Keeps the data of a host without a <see cref="DataFolder"/> in a temporary directory. Jobs, instances and state then last only
    /// while some host runs. False by default.
    /// </summary>
    public bool TemporaryData { get; set; }

    /// <summary>Without its key, no later process could open a directory.</summary>
    internal bool HasTemporaryData => DataFolder is null && (TemporaryData || Keyring is { IsOnlyInMemory: true });

    /// <summary>What stands for the user's application data in tests.</summary>
    internal LastingStorage? Storage { get; set; }

    /// <summary>Set on the node of a <see cref="FolderDrain"/>: the id of its host's cluster, or 0 for none yet.</summary>
    internal ulong? StandInFor { get; set; }

    /// <summary>
    /// Gives up lost data instead of waiting for it. The node starts on a damaged <see cref="DataFolder"/> that no known node can repair,
    /// and durable state continues without its latest writes when no reachable host has them, even if this directory is intact.
    /// Set it for one start only: left on, it turns a later outage into a loss of acknowledged writes. Prefer
    /// <see cref="AcceptStateLoss"/>.
    /// </summary>
    public bool AcceptLoss { get; set; }

    /// <summary>
    /// The code of one loss of durable state, from the health check or a <see cref="StateException"/>. Those states continue with what is
    /// left. Set it on every host. It also takes the code that a node prints when it refuses a damaged <see cref="DataFolder"/>.
    /// It accepts no later loss, so it may stay in place.
    /// </summary>
    public string? AcceptStateLoss { get; set; }

    internal bool HasReadinessCheck { get; set; }

    /// <summary>What the node says of itself, for node selectors and affinities.</summary>
    public IDictionary<string, string> Labels { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>What keeps pods away that do not tolerate it.</summary>
    public IList<Taint> Taints { get; } = [];

    /// <summary>
    /// What pods may take. Default: all of the machine's cores and memory, nine tenths of the disk that <see cref="DataFolder"/> is on,
    /// 110 pods. As text <c>cpu=2,memory=4Gi,ephemeral-storage=20Gi,pods=50</c>.
    /// </summary>
    public Resources Resources { get; set; } = MachineFacts.Resources();

    /// <summary>By full name. They are kept apart from <see cref="Resources"/>, so that setting that does not drop them.</summary>
    internal SortedDictionary<string, long> Offers { get; } = new(StringComparer.Ordinal);

    /// <summary>Declares how much this host has of a resource of the app's own, which pods reserve with <c>Requests</c>.</summary>
    /// <param name="resource">Such as <c>licence</c>, which stands for <c>app.gossip.dev/licence</c>.</param>
    /// <exception cref="ArgumentException">The name or the amount is not valid.</exception>
    public GossipOptions Offer(string resource, long amount)
    {
        if (ResourceName.OfferError(resource, amount) is { } error) throw new ArgumentException($"Offer: {error}.");
        Offers[ResourceName.InFull(resource)] = amount;
        return this;
    }

    /// <summary>What the scores weigh when this node bids for pods, and the host app's own rules.</summary>
    public SchedulingOptions Scheduling { get; } = new();

    /// <summary>Periods and waits. What is set here is copied, so that no shared profile ever changes with it.</summary>
    public NodeTimings Timings
    {
        get => timings;
        set => timings = value with { };
    }

    /// <summary>Where the node's HTTP API answers, for others to know; empty without one.</summary>
    public string ApiUrl { get; set; } = "";

    /// <summary>
    /// Files and folders of this machine that no isolated pod of processes may see, such as the file that holds the key. The
    /// data folder is always hidden.
    /// </summary>
    public IList<string> HiddenFromPods { get; } = [];

    /// <summary>
    /// What runs pods besides this host app's own workloads: each is created when the node starts, and one that cannot run here
    /// notes why and is null. None by default. The packages Gossip.Runtimes.Processes and Gossip.Runtimes.Docker have some to add:
    /// <c>options.Runtimes.Add(ProcessRuntime.OnThisMachine())</c>, <c>options.Runtimes.Add(DockerRuntime.At(endpoint))</c>. Where two
    /// serve one runtime class, the first does.
    /// </summary>
    public IList<Func<RuntimeFacts, IPodRuntime?>> Runtimes { get; } = [];

    /// <summary>
    /// Runs process pods, like adding <c>ProcessRuntime.OnThisMachine()</c> to <see cref="Runtimes"/>. Needs the package
    /// Gossip.Runtimes.Processes. Off by default.
    /// </summary>
    public bool RunProcesses { get; set; }

    /// <summary>
    /// Runs pods on the Docker Engine at this address, like adding <c>DockerRuntime.At(address)</c> to <see cref="Runtimes"/>. Needs the
    /// package Gossip.Runtimes.Docker.
    /// </summary>
    public Uri? Docker { get; set; }

    /// <summary>
    /// Runs pods on Podman at this address, like adding <c>DockerRuntime.AtPodman(address)</c> to <see cref="Runtimes"/>. Needs the
    /// package Gossip.Runtimes.Docker.
    /// </summary>
    public Uri? Podman { get; set; }

    /// <summary>
    /// What makes services and their names reachable from this machine's pods; null for nothing. The package Gossip.Networking has one:
    /// <c>options.UseMachineNetwork()</c>.
    /// </summary>
    public Func<RuntimeFacts, IPodNetwork?>? Network { get; set; }

    /// <summary>
    /// Whether stopping the host leaves the cluster and stops the node's pods. If not, processes run on for the node's next
    /// start to adopt; workloads of the host app end either way, and others take them over. Null: only a node without a
    /// <see cref="DataFolder"/> leaves.
    /// </summary>
    public bool? LeaveOnStop { get; set; }

    /// <summary>The node stays a member and suspends its pods. As when it leaves, nothing of it stays in the machine's network.</summary>
    internal bool SuspendsOnStop { get; set; }

    internal bool LeavesOnStop => !SuspendsOnStop && (LeaveOnStop ?? DataFolder is null);

    /// <summary>
    /// How long stopping may take before what still runs here is killed, or given up where that is the host app's own code.
    /// Queue items that no other host has yet are handed over beyond it, until the host's shutdown timeout. Running jobs have until 5 s
    /// before that timeout, or a quarter of this if it is below its default of 10 s.
    /// </summary>
    public TimeSpan LeaveWithin { get; set; } = ShutdownTimeouts.DefaultLeaveWithin;

    /// <summary>
    /// How many jobs this host runs at a time, of all its queues together. Queues with waiting jobs share it evenly, each within its
    /// <see cref="QueueOptions.Concurrency"/>. Default: null, for no such limit.
    /// </summary>
    public int? MaxConcurrentJobs { get; set; }

    /// <summary>Bytes of log after which it is replaced by a snapshot.</summary>
    public long CompactAt { get; set; } = 16 << 20;

    /// <summary>
    /// The number of the deployment that this host belongs to, such as a build's: of two declarations of a workload the one with the
    /// greater number counts, whenever its host started. 0: the last started counts.
    /// </summary>
    public long Deployment { get; set; }

    /// <summary>
    /// Whether a singleton, shard, schedule or in-process workload is held back when hosts keep dying soon after they start it. True by
    /// default. Turn it off where hosts are killed on purpose again and again. It does not apply to queue items.
    /// </summary>
    public bool CountCrashes { get; set; } = true;

    /// <summary>What stands for <see cref="DefaultPort"/> in tests, which share a machine.</summary>
    internal int UsualPort { get; set; } = DefaultPort;

    /// <summary>How long a start waits for a data directory in use. IIS gives a new process 2 minutes, and the old one 90 s.</summary>
    internal TimeSpan DataFolderTimeout { get; set; } = TimeSpan.FromMinutes(5);

    /// <summary>How long that wait holds up the app's start. An old process that is stopping has usually ended by then.</summary>
    internal TimeSpan StartWithoutFolderAfter { get; set; } = TimeSpan.FromSeconds(5);

    /// <summary>Set by <c>UseLidgren</c>, together with <see cref="CreateTransport"/>.</summary>
    internal TransportKind Transport { get; set; } = TransportKind.Sockets;

    /// <summary>Takes the address to bind, the one to advertise, the cluster's label and its keys.</summary>
    internal Func<IPEndPoint, IPEndPoint?, string, Keyring, NetworkTransport> CreateTransport { get; set; } =
        (bind, advertise, cluster, keyring) => new SocketTransport(bind, advertise, cluster, keyring);

    /// <summary>Set by <c>gossip run --pod-security</c>.</summary>
    internal bool RestrictsPods { get; set; }

    /// <inheritdoc cref="Witness"/>
    internal bool IsWitness { get; set; }

    /// <summary>The program to run when this node takes a floating address; null for none.</summary>
    internal string? TakeoverCommand { get; set; }

    /// <summary>Set by a test cluster.</summary>
    internal ISandbox? Sandbox { get; set; }

    /// <summary>Set by <c>UseImages</c>.</summary>
    internal IImageSettings? Images { get; set; }

    /// <summary>Set by the executable.</summary>
    internal Func<RuntimeFacts, ClusterLink, IVolumeService>? Volumes { get; set; }

    /// <summary>What pods show to the API; whoever serves one with users sets it.</summary>
    internal IPodCredentials? Credentials { get; set; }

    /// <summary>Null on a node without an API server.</summary>
    internal Node.Scaling.MetricsApiReader? MetricsApi { get; set; }

    internal IDictionary<string, Workload> Workloads { get; } = new SortedDictionary<string, Workload>(StringComparer.Ordinal);

    internal SortedDictionary<string, Node.Singletons.Singleton> Singletons { get; } = new(StringComparer.Ordinal);

    internal SortedDictionary<string, Schedule> Schedules { get; } = new(StringComparer.Ordinal);

    internal List<Func<WorkContext, Func<Task>, CancellationToken, Task>> Middleware { get; } = [];

    internal QueueHandlers Queues { get; } = new();

    internal SortedDictionary<string, Node.Pods.DeclaredKind> PodKinds { get; } = new(StringComparer.Ordinal);

    internal SortedDictionary<string, ShardSet> ShardSets { get; } = new(StringComparer.Ordinal);

    /// <summary>What a configuration section said that cannot be.</summary>
    internal List<string> ConfigurationFaults { get; } = [];

    /// <summary>The app's settings that <see cref="IsolateInTests"/> has dropped, each as <c>NAME=VALUE</c>.</summary>
    internal IReadOnlyList<string> IgnoredInTest { get; set; } = [];

    /// <summary>
    /// Has the cluster keep <paramref name="copies"/> copies of a delegate running, on the hosts whose app registers the same name. The
    /// same name again takes the place of the earlier registration.
    /// </summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="run">As <see cref="IWorkload.RunAsync"/>.</param>
    public GossipOptions AddWorkload(
        string name, int copies, Func<WorkloadContext, CancellationToken, Task> run, Action<WorkloadOptions>? configure = null)
    {
        var options = new WorkloadOptions();
        configure?.Invoke(options);
        Workloads[name] = new Workload(name, copies, options, run);
        return this;
    }

    /// <summary>Keeps <paramref name="copies"/> replicas of a delegate running that needs no <see cref="WorkloadContext"/>.</summary>
    /// <param name="name">A DNS label.</param>
    /// <param name="work">Runs until its token is cancelled. If it returns or throws, it is restarted after a growing delay.</param>
    [OverloadResolutionPriority(-1)] // A method group that fits both overloads keeps binding to the one with a context.
    public GossipOptions AddWorkload(string name, int copies, Func<CancellationToken, Task> work) =>
        AddWorkload(name, copies, (_, stop) => work(stop));

    /// <summary>
    /// Has the cluster keep <paramref name="copies"/> copies of a class running, as <see cref="AddWorkload(string, int,
    /// Func{WorkloadContext, CancellationToken, Task}, Action{WorkloadOptions}?)"/> does.
    /// </summary>
    /// <param name="name">
    /// A DNS label; null for the class's name in lower case with hyphens: <c>MailSender</c> is <c>mail-sender</c>.
    /// </param>
    [SuppressMessage("ApiDesign", "RS0027", Justification = "T cannot be inferred, so no call fits both this and another overload.")]
    public GossipOptions AddWorkload<[DynamicallyAccessedMembers(DynamicallyAccessedMemberTypes.PublicConstructors)] T>(
        string? name = null, int copies = 1, Action<WorkloadOptions>? configure = null)
        where T : class, IWorkload =>
        AddWorkload(name ?? MachineFacts.ToLabel(NameOf(typeof(T))), copies,
            (context, stop) => HostApp.CallAsync<T>(context.Services, workload => workload.RunAsync(context, stop)), configure);

    /// <summary>A hyphen before each capital that begins a word.</summary>
    internal static string NameOf(Type type) => string.Concat(type.Name.Split('`')[0].Select((letter, at) =>
        at > 0 && char.IsUpper(letter)
            && (!char.IsUpper(type.Name[at - 1]) || at + 1 < type.Name.Length && char.IsLower(type.Name[at + 1])) ? $"-{letter}"
            : $"{letter}"));
}
