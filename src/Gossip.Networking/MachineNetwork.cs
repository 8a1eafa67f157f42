using System.Collections.Immutable;
using System.Diagnostics;
using System.Net;
using System.Net.Sockets;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Networking.Floating;
using Gossip.Networking.Machine;
using Gossip.Networking.Names;
using Gossip.Networking.Paths;
using Gossip.Networking.Proxies;
using Gossip.Networking.Rules;
using Gossip.Networking.Tracking;
using Gossip.Node;
using Gossip.Node.Traffic;

namespace Gossip.Networking;

/// <summary>
/// The network of a machine whose node is root: the kernel sends connections to services on to pods (nftables), and the node answers DNS
/// for the pods. One owner, a loop, compares what the machine has with the plan when that changes, and every 30 s without a reason.
/// </summary>
/// <remarks>
/// Of several nodes on one machine one does it for all: who holds the address at which names are answered. Rules stay when the node's
/// process ends, so that a restart is no gap.
/// </remarks>
public sealed class MachineNetwork : IPodNetwork, IProxyingNetwork
{
    /// <summary>Between two looks at whether somebody changed the rules by hand.</summary>
    static readonly TimeSpan CheckEvery = TimeSpan.FromSeconds(30);

    /// <summary>Between two tries at what failed, and at taking over from another node of this machine.</summary>
    static readonly TimeSpan TryAgain = TimeSpan.FromSeconds(1);

    const string Mended = "the node repairs this within 30 s";

    static readonly NetworkPlan Nothing = new([], [], [], []);

    readonly SystemTool nft;
    readonly RuleWriter writer;
    readonly RuleGeneration generation;
    readonly Connections connections = new();
    readonly SystemTool? conntrack;
    readonly MachineLinks links;
    readonly PathMonitor paths;
    readonly Forwarding forwarding;
    readonly FirewallWatch firewall;
    readonly Hairpins hairpins;
    readonly ServiceProxies loopback;
    readonly WakeListener wakes;
    readonly ConnectionCounter counter = new(Conntrack.List, new VanishedCallers(KeepAliveProbe.FindSilentAsync, TimeProvider.System));
    readonly AddressHolder floating;
    readonly Ipv4 firstAddress;
    readonly NetworkTerms terms;
    readonly Action<NodeNote> note;
    readonly SemaphoreSlim news = new(0), looks = new(0);
    readonly CancellationTokenSource stop = new();
    readonly Task running;
    volatile Order? wanted;
    volatile NetworkPlan applied = Nothing;
    RuleSet? rules; // null while the machine's may be others
    string ipv6Rules = "", fallbackProblem = "";
    NameServer? names;
    UnansweredConnections? unanswered;
    volatile Action<PodsUnanswered>? onUnanswered;
    ClusterRanges? served; // by the name server
    volatile string told = "";
    IReadOnlyList<string> overlaps = [];
    volatile Ipv4[] dnsServers = [];

    /// <param name="Done">The machine is so.</param>
    sealed record Order(NetworkPlan Plan, TaskCompletionSource Done);

    MachineNetwork(SystemTool ip, SystemTool nft, WireGuard? encrypted, RuntimeFacts facts)
    {
        Upstream.InitializeClient();
        this.nft = nft;
        writer = new RuleWriter(nft);
        generation = new RuleGeneration(nft);
        note = facts.Note;
        conntrack = SystemTool.Find("conntrack");
        firstAddress = Ipv4.TryParse(facts.Address.Host) ?? default;
        links = new MachineLinks(ip, SystemTool.Find("iptables"));
        paths = new PathMonitor(ip, encrypted, facts);
        paths.Changed += () => news.Release(); // the rules open WireGuard's port
        forwarding = new Forwarding(ip, nft, generation);
        firewall = new FirewallWatch(ip, links);
        hairpins = new Hairpins(ip);
        floating = new AddressHolder(facts.TakeoverCommand, note);
        loopback = new ServiceProxies(note) { LeavesTakenPorts = true };
        wakes = new WakeListener(loopback.Forwarder);
        terms = new NetworkTerms(AddressPlan.Services, AddressPlan.Resolver) { IsolatesPods = true, TunnelKey = encrypted?.Key ?? "" };
        if (conntrack is null)
            note(new NodeNote(NoteLevel.Warning, "ConnectionsNotCut", "conntrack",
                "it is not installed, so connections to deleted pods hang until the client times out"));
        running = Task.WhenAll(Task.Run(RunAsync), Task.Run(WatchAsync), Task.Run(() => paths.RunAsync(stop.Token)));
    }

    /// <summary>
    /// For <c>GossipOptions.Network</c>: services, their addresses and names for every pod of this machine. Needs Linux, root, and the
    /// programs <c>nft</c> and <c>ip</c>; without them the node notes what is missing, and has no network.
    /// </summary>
    /// <param name="encrypted">
    /// What pods say to those of other machines is encrypted, with machines that do so too (WireGuard). Needs the program <c>wg</c>, and
    /// the kernel's WireGuard or <c>wireguard-go</c>. Without this, only traffic that leaves a private network is encrypted.
    /// </param>
    public static Func<RuntimeFacts, IPodNetwork?> OnThisMachine(bool encrypted = false) => facts =>
    {
        var (ip, nft) = (SystemTool.Find("ip"), SystemTool.Find("nft"));
        var missing = !OperatingSystem.IsLinux() ? "this is not Linux"
            : !Environment.IsPrivilegedProcess ? "the node is not root"
            : ip is null ? "'ip' is not installed (package iproute2)"
            : nft is null ? "'nft' is not installed (package nftables)"
            : null;
        WireGuard? tunnel = null;
        if (missing is null && encrypted) (tunnel, missing) = WireGuard.OpenAsync(ip!).GetAwaiter().GetResult(); // its key is on the card
        if (string.IsNullOrEmpty(missing)) return new MachineNetwork(ip!, nft!, tunnel, facts);
        facts.Note(new NodeNote(
            NoteLevel.Warning, "NoNetwork", "services", $"{missing}; service addresses and DNS names do not work on this node"));
        return null;
    };

    NetworkTerms IPodNetwork.Terms => terms;

    string IPodNetwork.Trouble => told.Length > 0 ? told : firewall.Problem;

    NetworkStatus? IPodNetwork.Status => paths.Status;

    void IPodNetwork.WatchStatus(Action changed) => paths.Changed += changed;

    IReadOnlyList<Ipv4Range> IPodNetwork.Routes() => MachineRoutes.Destinations();

    void IProxyingNetwork.Attach(ServiceTraffic traffic, PodAccess pods) => loopback.Forwarder.Attach(traffic, pods);

    Task IPodNetwork.Apply(NetworkPlan plan)
    {
        var order = wanted = new Order(plan, new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        news.Release();
        return order.Done.Task;
    }

    void IPodNetwork.Watch(Action<PodsUnanswered> report) => onUnanswered = report;

    void IPodNetwork.Hold(HoldAddresses order, Action<PodReport> report) => floating.Hold(order, report);

    /// <summary>Of several nodes on one machine, the one that writes the rules counts.</summary>
    Dictionary<ObjectName, int> IPodNetwork.CountConnections(Predicate<ObjectName> maySleep, Action<ObjectName, Ipv4>? onCaller) =>
        applied.Balancers.IsEmpty ? [] : counter.Count(applied, maySleep, onCaller);

    async Task<ImmutableArray<NetworkFinding>> IPodNetwork.CheckAsync(CancellationToken cancel)
    {
        var plan = wanted?.Plan ?? Nothing;
        var fromPod = firewall.LookAsync(plan, isFullCheck: true, repairs: names is not null, cancel);
        var probed = paths.CheckAsync(cancel);
        var tried = (await NetworkCheck.RunAsync(plan, paths.MayCrossNat, cancel).ConfigureAwait(false))
            .AddRange(await fromPod.ConfigureAwait(false)).InsertRange(0, await probed.ConfigureAwait(false));
        if (names is null) return tried; // another node of this machine sees to the rest
        plan = wanted?.Plan ?? plan; // The tests may have taken seconds.
        var began = Stopwatch.GetTimestamp();
        var (json, _) = await nft.RunAsync(["-j", "list", "table", "ip", "gossip"]).ConfigureAwait(false);
        var areSame = ReadRules.Match(json, RuleSet.Of(plan, null, dnsServers, paths.TunnelPort));
        var found = new NetworkFinding(
            "rules", Stopwatch.GetElapsedTime(began), areSame ? "" : $"differ from the cluster's state; {Mended}");
        began = Stopwatch.GetTimestamp();
        var others = await paths.DifferencesAsync().ConfigureAwait(false);
        return
        [
            .. tried, found, new NetworkFinding(
                "routes", Stopwatch.GetElapsedTime(began),
                others.Count == 0 ? "" : $"differ from the cluster's state for {string.Join(", ", others)}; {Mended}"),
        ];
    }

    async Task IPodNetwork.RemoveAsync()
    {
        await DisposeAsync().ConfigureAwait(false);
        if (rules is null) return; // another node of this machine does it
        await nft.RunAsync(["delete", "table", "ip", "gossip"]).ConfigureAwait(false);
        await nft.RunAsync(["-f", "-"], Ipv6HostPorts.Script(Nothing)).ConfigureAwait(false);
        await nft.RunAsync(["-f", "-"], UnansweredConnections.RemoveScript).ConfigureAwait(false);
        await nft.RunAsync(["-f", "-"], FallbackRules.RemoveScript).ConfigureAwait(false);
        await forwarding.RemoveAsync().ConfigureAwait(false);
        await paths.RemoveAsync().ConfigureAwait(false);
        await links.RemoveAsync().ConfigureAwait(false);
    }

    /// <summary>Stops following plans. What the machine has goes on, but for its names.</summary>
    public async ValueTask DisposeAsync()
    {
        if (stop.IsCancellationRequested) return;
        await stop.CancelAsync().ConfigureAwait(false);
        await running.ConfigureAwait(false);
        paths.Close();
        floating.Dispose();
        names?.Dispose();
        unanswered?.Dispose();
        loopback.Dispose();
        wakes.Dispose();
        writer.Dispose();
    }

    async Task RunAsync()
    {
        var (pause, checkedAt) = (CheckEvery, Stopwatch.GetTimestamp());
        while (!stop.IsCancellationRequested)
            try
            {
                var isNews = await news.WaitAsync(pause, stop.Token).ConfigureAwait(false);
                while (news.Wait(0, CancellationToken.None)) { } // only the last plan counts
                var order = wanted;
                var isCheck = !isNews || Stopwatch.GetElapsedTime(checkedAt) >= CheckEvery; // also where news never stop
                if (isCheck) checkedAt = Stopwatch.GetTimestamp();
                var isSo = order is null || await TakeAsync(order.Plan, isCheck).ConfigureAwait(false);
                if (isSo || names is null) order?.Done.TrySetResult();
                pause = isSo && CheckEvery - Stopwatch.GetElapsedTime(checkedAt) is var left && left > TryAgain ? left : TryAgain;
            }
            catch (OperationCanceledException)
            {
                // The node ends.
            }
            catch (Exception fault) when (fault is IOException or UnauthorizedAccessException or SocketException)
            {
                Tell("machine", fault.Message); // a device that went away while it was looked at
                pause = TryAgain;
            }
    }

    /// <returns>False when it is to be tried again soon.</returns>
    async Task<bool> TakeAsync(NetworkPlan plan, bool isCheck)
    {
        if (served is { } former && former.Resolver != plan.Ranges.Resolver)
        {
            names!.Dispose();
            (names, served) = (null, null);
            await links.ForgetAsync(former).ConfigureAwait(false);
        }
        if (rules?.Ranges != plan.Ranges) rules = null;
        var (self, isFresh) = (plan.Self ?? firstAddress, rules is null || plan.Self != applied.Self);
        if ((names is null || isCheck) && await links.RaiseAsync(plan.Ranges).ConfigureAwait(false) is { Length: > 0 } problem)
            return Tell("links", problem);
        if (names is null && !TryServeNames(plan.Ranges)) return false;
        var unopened = !isCheck && !isFresh && told.Length == 0 ? ""
            : await forwarding.EnableAsync(plan.Ranges, self).ConfigureAwait(false)
                + await links.OpenAsync(plan.Ranges).ConfigureAwait(false);
        var havePathsChanged = plan.Home != applied.Home || plan.Paths != applied.Paths || !plan.Claimed.SequenceEqual(applied.Claimed);
        if (isCheck || isFresh || havePathsChanged || told.Length > 0) await paths.ApplyAsync(plan, isCheck).ConfigureAwait(false);
        if (paths.RouteProblem is { Length: > 0 } unrouted) return Tell("routes", unrouted);
        if (plan.HasPolicies && (isCheck || !applied.HasPolicies)) await MachineLinks.JudgeBridgesAsync().ConfigureAwait(false);
        if (isFresh || plan.Names != applied.Names || plan.DockerPeers != applied.DockerPeers)
        {
            var table = new NameTable(plan.Names, plan.Ranges.Services);
            names!.Use(table, new DockerNames(table, plan.Names, plan.DockerPeers));
        }
        if (isCheck || plan.Running != applied.Running) await hairpins.EnableAsync(plan, isCheck).ConfigureAwait(false);
        loopback.Serve(LoopbackPortsOf(plan));
        unopened += wakes.Use(plan) + paths.PortProblem;
        FindDnsServers(plan);
        var next = RuleSet.Of(plan, rules, dnsServers, paths.TunnelPort);
        var mayBeChanged = isCheck && rules is not null && generation.TakeChanged();
        if (await WriteAsync(next, mayBeChanged).ConfigureAwait(false) is { Length: > 0 } refused) return Tell("rules", refused);
        paths.OnRulesWritten();
        var mayLackWatch = isFresh || mayBeChanged || applied.Routes.IsEmpty;
        if (!plan.Routes.IsEmpty && mayLackWatch) await WatchConnectionsAsync(plan).ConfigureAwait(false);
        var mayRulesDiffer = isCheck || plan.Home != applied.Home || plan.DockerPeers != applied.DockerPeers;
        if (isFresh || plan.Fallbacks != applied.Fallbacks || mayRulesDiffer && !plan.Fallbacks.IsEmpty)
            await WriteFallbacksAsync(plan).ConfigureAwait(false);
        if (Ipv6HostPorts.Script(plan) is var script && (script != ipv6Rules || isCheck && !plan.HostPorts.IsEmpty))
            await generation.WriteOtherTableAsync(ipv6Rules = script).ConfigureAwait(false); // fails on a kernel without IPv6
        if (conntrack is not null)
            foreach (var words in connections.Outdated(applied, plan)) await conntrack.RunAsync(words).ConfigureAwait(false);
        foreach (var rejected in plan.RejectedAddresses.Except(applied.RejectedAddresses))
            note(new NodeNote(NoteLevel.Warning, "ServiceNotOpened", rejected,
                "this belongs to a node, a pod or another Service; choose another port, or other externalIPs"));
        var isWorthALook = isCheck || isFresh || plan.Home != applied.Home;
        applied = plan;
        if (isWorthALook) looks.Release();
        return Tell("links", unopened);
    }

    /// <summary>A failure is only reported, because the network works without these rules while the node runs.</summary>
    async Task WriteFallbacksAsync(NetworkPlan plan)
    {
        var problem = await generation.WriteOtherTableAsync(FallbackRules.Script(plan)).ConfigureAwait(false);
        if (problem.Length > 0 && fallbackProblem.Length == 0)
            note(new NodeNote(NoteLevel.Warning, "NoFallback", "nftables",
                $"pods will have no API and no DNS while this node is stopped; update nftables or the kernel. {problem}"));
        fallbackProblem = problem;
    }

    /// <summary>Failures are ignored: the failure detector finds a dead machine anyway, a second or two later.</summary>
    async Task WatchConnectionsAsync(NetworkPlan plan)
    {
        unanswered ??= UnansweredConnections.Listen(pod =>
        {
            foreach (var route in applied.Routes.Where(route => route.To.Contains(pod))) onUnanswered?.Invoke(new(route.Via));
            paths.OnTraffic(pod);
        }, paths.OnTraffic);
        if (unanswered is not null)
            await generation.WriteOtherTableAsync(UnansweredConnections.Script(plan.Ranges.Pods)).ConfigureAwait(false);
    }

    /// <summary>
    /// The kernel could forward these only with <c>route_localnet</c>, which would open the machine's loopback ports to its neighbours.
    /// An API that is about to start must find its port free.
    /// </summary>
    static IEnumerable<(Balancer, IPEndPoint)> LoopbackPortsOf(NetworkPlan plan) =>
        from balancer in plan.Balancers
        where balancer.IsOnLoopback
        from at in balancer.IsOnLoopbackOnly ? [new Frontend(null, balancer.ServicePort)] : balancer.At
        where at.Address is null && !(balancer.Protocol == PortProtocol.Tcp && plan.LocalApiPorts.Contains(at.Port))
        select (balancer, new IPEndPoint(IPAddress.Loopback, at.Port));

    /// <summary>Looks at what others run on the machine: its resolver, routes and firewall. No plan waits for this.</summary>
    async Task WatchAsync()
    {
        var (advised, blocked) = (false, "");
        try
        {
            while (true)
            {
                await looks.WaitAsync(stop.Token).ConfigureAwait(false);
                while (looks.Wait(0, CancellationToken.None)) { }
                var plan = applied;
                if (await MachineResolver.LeadHereAsync(plan.Ranges.Resolver).ConfigureAwait(false) is { Length: > 0 } advice && !advised)
                    note(new NodeNote(NoteLevel.Information, "NamesOnlyForPods", "resolver", advice));
                advised = true;
                var found = MachineRoutes.Overlaps(plan.Ranges, await MachineRoutes.ReadAsync().ConfigureAwait(false));
                foreach (var overlap in found.Except(overlaps)) note(new NodeNote(NoteLevel.Warning, "RangeOverlaps", "routes", overlap));
                overlaps = found;
                await firewall.LookAsync(plan, isFullCheck: false, repairs: true, stop.Token).ConfigureAwait(false);
                if (firewall.Problem is { Length: > 0 } problem && problem != blocked)
                    note(new NodeNote(NoteLevel.Warning, "NetworkIncomplete", "firewall", problem));
                blocked = firewall.Problem;
            }
        }
        catch (OperationCanceledException)
        {
            // The node ends.
        }
    }

    void FindDnsServers(NetworkPlan plan)
    {
        var found = LocalDnsServers.Of(plan);
        foreach (var address in found.Except(dnsServers).Where(address => address != plan.Ranges.Resolver))
            note(new NodeNote(
                NoteLevel.Warning, "ServiceNotOpened", "port 53", $"another program listens at {address}:53, so no LoadBalancer does"));
        dnsServers = found;
    }

    bool TryServeNames(ClusterRanges ranges)
    {
        try
        {
            names = new NameServer(new IPEndPoint(IPAddress.Parse(ranges.Resolver.ToString()), 53), Resolvers.OfThisMachine);
            served = ranges;
            return true;
        }
        catch (SocketException taken)
        {
            if (taken.SocketErrorCode != SocketError.AddressAlreadyInUse) return Tell("names", taken.Message);
            paths.StandBy();
            return false;
        }
    }

    /// <returns>What went wrong; empty when nothing did.</returns>
    async Task<string> WriteAsync(RuleSet next, bool mayBeChanged)
    {
        if (mayBeChanged && rules is not null)
        {
            var (json, _) = await nft.RunAsync(["-j", "list", "table", "ip", "gossip"]).ConfigureAwait(false);
            if (!ReadRules.Match(json, rules))
            {
                note(new NodeNote(
                    NoteLevel.Warning, "RulesMended", "nftables", "another program changed the table gossip; it has been restored"));
                rules = null;
            }
        }
        // All of it in one transaction, so that there is no moment without rules, also where an earlier life of the node left some.
        var problem = await (rules is null ? writer.ReplaceAsync(next) : writer.ChangeAsync(next.Since(rules))).ConfigureAwait(false);
        rules = problem.Length == 0 ? next : null;
        return problem;
    }

    /// <summary>Tells of a problem once, as long as it is the same.</summary>
    /// <returns>Whether there is none.</returns>
    bool Tell(string what, string problem)
    {
        if (problem.Length > 0 && problem != told) note(new NodeNote(NoteLevel.Warning, "NetworkIncomplete", what, problem));
        told = problem;
        return problem.Length == 0;
    }
}
