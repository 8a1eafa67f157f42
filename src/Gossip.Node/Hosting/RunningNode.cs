using System.Buffers.Binary;
using System.Collections.Immutable;
using System.Security.Cryptography;
using Gossip.Core;
using Gossip.Core.Membership;
using Gossip.Core.Pods.Access;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Node.Features;
using Gossip.Node.Loop;
using Gossip.Node.Metrics;
using Gossip.Node.Runtimes;
using Gossip.Node.Scaling;
using Gossip.Node.Store;
using Gossip.Node.Streams;
using Gossip.Node.Traffic;
using Gossip.Node.Transport;
using Gossip.Node.Work;
using Gossip.Node.Workloads;
using HostQuestion = Gossip.Core.Scheduling.HostQuestion;
using HostRules = Gossip.Node.Scheduling.HostRules;

namespace Gossip.Node;

/// <summary>The parts of a node between its start and its stop, joined; they come and go in the order of what needs what.</summary>
sealed class RunningNode
{
    readonly HostApp app;
    readonly DataFolder? folder;
    readonly IStore store;
    readonly NodeMeter meter;
    readonly GossipOptions options;
    readonly WorkloadSet workloads;
    readonly InProcessRuntime? inProcess;
    readonly RuntimeHost runtimes;
    readonly IPodNetwork? network;
    readonly NetworkDriver? driver;
    readonly HostRules host;
    readonly ClaimSweeper claims;
    readonly UsageHistory usage;
    readonly RangeOptions ranges;
    readonly Action<NodeNote> note;
    readonly AbandonedNodes abandoned;
    readonly ConditionPublisher conditions = new();
    readonly CancellationTokenSource stop = new();
    readonly List<Task> background = [];
    readonly ImmutableArray<NodeAddress> known; // where others were in an earlier life
    readonly ulong cluster;
    readonly Goodbye goodbye;
    readonly StartSeeds seeds;

    RunningNode(GossipOptions options, HostApp app, DataFolder? folder, Listening? listening, StartSeeds seeds)
    {
        this.folder = folder;
        this.seeds = seeds;
        (this.options, this.app, ranges) = (options, app, new RangeOptions(options));
        (Sockets, Name, IsClosed) = (listening?.Transport, listening?.Name ?? options.Name!, listening?.IsClosed ?? false);
        Transport = Sockets ?? app.Sandbox!.Transport;
        workloads = new WorkloadSet(options.Workloads.Values);
        var undo = new Stack<IDisposable>();
        try
        {
            Folder = folder?.Open(Name) ?? "(memory)"; // A node in a sandbox touches no file.
            var files = folder is null ? null : new FileStore(Folder, Name, options.Keyring) { IsTemporary = LastingFolder is null };
            undo.Push(store = files is null ? app.Sandbox!.Store : new SealedStore(files, Folder, options.Keyring!));
            var contents = store.Open();
            undo.Push(meter = new NodeMeter(Name));

            var notes = new NoteLog(app.Logger);
            note = one => notes.Write(one);
            if (files?.MigrationCopy is { } copy) notes.Write(MigrationNote.Of(Folder, copy));
            var facts = new RuntimeFacts(
                Folder, NodeId.Of(Name), Address, [Folder, .. options.HiddenFromPods], note)
            { EndpointAcrossNat = peer => Sockets?.EndpointAcrossNat(peer) };
            var runner = CreateRunner();
            var code = new WorkloadHost(workloads, Name, app, meter) { Runner = runner, Loop = () => Loop, Features = () => Features };
            if (workloads.All.Count > 0) inProcess = new InProcessRuntime(code, $"{Address.ToIPAddress()}");
            if (app.Sandbox is null && options.Images is { } images) undo.Push(Images = images.Create(facts, Link(new ImagesQuestion())));
            Volumes = options.Volumes?.Invoke(facts with { SetCondition = conditions.Set }, Link(new VolumesQuestion()));
            var own = Runtimes(options, facts with { SetCondition = conditions.Set, Images = Images }, inProcess);
            Traffic = new ServiceTraffic(() => Loop!, app.Time, note);
            network = options.Network?.Invoke(facts with { SetCondition = conditions.Set, TakeoverCommand = options.TakeoverCommand });
            abandoned = new AbandonedNodes(
                (path, dead) => Runtimes(options, facts with { Folder = path, Node = dead, Hidden = [path] }, inProcess: null), facts.Note);
            var config = seeds.ApplyTo(Config(own));
            var machine = new NodeMachine(config, contents, HostRules.Declare(options));
            CheckData(machine, config, contents.LossCode);
            known = [.. machine.KnownAddresses.Reverse()];
            cluster = machine.Voters.List?.Cluster ?? 0;
            Loop = new NodeLoop(
                machine, Transport, store, options.CompactAt, Perform, OnCall,
                meter, new RejectLog(app.Logger, from => listening?.MayBeOtherApp(options, from) == true), notes, app.Sandbox)
            {
                Health = new HealthSampler(meter, conditions.Set) { App = app, CheckNode = CheckHealth },
                Items = contents.Items,
                Gate = folder?.Gate,
            };
            Features = new(new FeatureContext(Name, options, app, Loop, meter, runner, Sockets ?? app.Sandbox!.Links, Traffic.Deaths));
            host = new HostRules(options, app, answer => Loop.Leave(NodeInput.HostAnswered(answer)), stop.Token);
            claims = new ClaimSweeper(Folder, Loop, facts.Note);
            driver = network is null ? null : new NetworkDriver(Loop, network, Traffic, options);
            var kills = new OomKills(Loop);
            runtimes = CreateRuntimeHost(own, kills);
            usage = new UsageHistory(own, runtimes.ExternalPods);
            Readings = new MetricReader(Loop, Traffic, new PodCalls(OpenSessionAsync), options.MetricsApi, note);
            var handler = CreateHandler(new NodeMetrics(Name, meter, own, kills, LookAsync));
            Sockets?.SessionHandler = handler.ServeAsync;
            Sockets?.Owner = new TransportOwner(NodeId.Of(Name), PeersAsync, to => Loop.Leave(NodeInput.AddressChanged(to)), note);
            Pods = new PodAccess(NodeId.Of(Name), LookAsync, handler, new PodCalls(OpenSessionAsync)) { Traffic = Traffic };
            AttachTraffic(facts);
        }
        catch
        {
            foreach (var part in undo) part.Dispose();
            throw;
        }
        goodbye = new Goodbye(this, options, inProcess, app);
    }

    void AttachTraffic(RuntimeFacts facts)
    {
        Traffic.Nat.EndpointAcrossNat = facts.EndpointAcrossNat;
        Traffic.Nat.MayBeElsewhere = peer => Sockets?.MayBeElsewhere(peer) == true;
        Traffic.Nat.Pods = Pods;
        (network as IProxyingNetwork)?.Attach(Traffic, Pods);
    }

    IEnumerable<HealthProblem> CheckHealth() =>
        [.. Traffic.Nat.CheckHealth(network, runsPods: options.ApiUrl.Length > 0 && !options.IsWitness), .. Poll?.CheckHealth() ?? []];

    PodRequestHandler CreateHandler(NodeMetrics metrics) => new(runtimes.RuntimeOf, AddressOfAsync, network, Images)
    {
        Metrics = metrics,
        History = usage,
        LastLogs = runtimes.Logs?.Store,
        Readings = Readings,
        Volumes = Volumes,
        ApiUrl = async cancel => (await LookAsync(cancel).ConfigureAwait(false)).Nodes
            .First(node => node.Member.Name == Name).Member.Card.ApiUrl,
        Ask = (request, cancel) => Loop!.AskAsync(request, cancel),
    };

    RuntimeHost CreateRuntimeHost(List<IPodRuntime> own, IPodReports reports) =>
        new(own, reports, app.Logger, driver is null ? null : driver.IsolateAsync)
        {
            Time = app.Time,
            IsInSandbox = app.Sandbox is not null,
            Logs = folder is null ? null : new LogSaver(new LastLogs(Folder, app.Time), new PodCalls(OpenSessionAsync), app.Time, note),
        };

    WorkRunner CreateRunner() => new(Name, app, meter)
    {
        Middleware = [.. options.Middleware],
        Crashes = CrashGate.For(options, app, (request, cancel) => Loop.AskAsync(request, cancel)),
    };

    ClusterLink Link(PodQuestion service) => new(
        Name, app.Time, (request, cancel) => Loop.AskAsync(request, cancel),
        (version, cancel) => Loop.ChangesSinceAsync(version, cancel, ViewScope.NoPods),
        () => Loop.HasCaughtUp, (to, cancel) => new PodCalls(OpenSessionAsync).OpenAsync(to, service, cancel));

    void CheckData(NodeMachine machine, NodeConfig config, string? lossCode)
    {
        var setting = lossCode is null ? "AcceptLoss" : $"AcceptStateLoss={lossCode}";
        if (machine.Refusal is { } refusal && !config.HasUnresolvedSeeds) // a name may be known in a moment
            throw new GossipStartException(nameof(GossipOptions.AcceptLoss),
                $"{Folder}: {refusal}. Add a node that has the data to Seeds, or set {setting} to continue with what could be read");
        if (ranges.Conflict(machine.Ranges.Stored(machine.Tables.Own, machine.IsDamaged)) is { } conflict) throw conflict;
    }

    public string Name { get; }
    public ITransport Transport { get; }

    /// <summary>The same as <see cref="Transport"/>; null in a sandbox.</summary>
    public NetworkTransport? Sockets { get; }

    public NodeLoop Loop { get; }
    public HostFeatures Features { get; }
    public System.Diagnostics.Metrics.Meter Meter => meter.Meter;
    public PodAccess Pods { get; }
    public MetricReader Readings { get; }
    public ServiceTraffic Traffic { get; }
    public IImageService? Images { get; }
    public IVolumeService? Volumes { get; }
    public Task Completion { get; private set; } = Task.CompletedTask;
    public NodeAddress Address => Transport.Address;
    public string Folder { get; }

    /// <summary>Null if the data directory is temporary.</summary>
    public string? LastingFolder => (folder is null ? !options.HasTemporaryData : folder.LastingPath is not null) ? Folder : null;

    public bool HasHandedOverData => goodbye.HasHandedOverData;
    public SeedWatch? Seeds { get; private set; }
    public SeedPoll? Poll { get; private set; }
    public bool IsClosed { get; }

    /// <inheritdoc cref="NameCheck.HasReachedPeer"/>
    public bool HasReachedPeer { get; private set; }

    /// <param name="folder">Null in a sandbox. The node disposes it.</param>
    public static async Task<RunningNode> StartAsync(GossipOptions options, HostApp app, DataFolder? folder, CancellationToken cancel)
    {
        var seeds = await StartSeeds.ResolveAsync(options, cancel).ConfigureAwait(false);
        var listening = folder is null ? null : Listening.Open(options, seeds.Fixed, folder);
        RunningNode? node = null;
        try
        {
            if (listening is not null) await seeds.FindNearbyAsync(listening, folder!, app.Logger, cancel).ConfigureAwait(false);
            node = new RunningNode(options, app, folder, listening, seeds);
            // Before this node's own pods start: what is left of another node may hold their addresses.
            if (app.Sandbox is null) await node.abandoned.EndAsync(TemporaryFolder.DefaultParent, cancel).ConfigureAwait(false);
            await node.CheckPeersAsync(cancel).ConfigureAwait(false);
        }
        catch
        {
            seeds.Dispose();
            if (node is not null) await node.AbandonAsync().ConfigureAwait(false);
            await (listening?.Transport ?? app.Sandbox!.Transport).DisposeAsync().ConfigureAwait(false);
            throw;
        }
        if (node.driver is not null) node.Loop.Signalled += node.driver.OnEvent;
        node.Completion = node.Loop.RunAsync();
        app.ReportServing(node.Loop); // The node bids only after the adoption.
        await node.runtimes.AdoptAsync(cancel).ConfigureAwait(false);
        if (node.ranges.AreGiven)
        {
            if (await node.ranges.ConflictAtJoinAsync(node.Loop, cancel).ConfigureAwait(false) is { } conflict)
            {
                await node.goodbye.StopAsync(leaves: true, CancellationToken.None).ConfigureAwait(false);
                throw conflict;
            }
            node.Begin(stop => node.ranges.WatchAsync(node.Loop, node.note, stop));
        }
        if (node.Sockets is { } sockets) node.WatchMachine(sockets);
        if (node.driver is { } driver)
            node.Begin(stop => Task.WhenAll(driver.RunAsync(stop), driver.PublishAsync(node.Name, stop)));
        node.Begin(stop => node.Traffic.RunAsync(node.network, stop));
        if (node.Images is { } images) node.Begin(images.RunAsync);
        if (node.Volumes is { } volumes) node.Begin(volumes.RunAsync);
        if (options.ApiUrl.Length > 0) node.conditions.Machine = MachineReport.Read();
        node.Begin(stop => node.conditions.RunAsync(node.Name, node.Loop, stop));
        if (node.inProcess is not null || options.PodKinds.Values.Any(kind => kind.Pool is not null))
            node.Begin(new WorkloadDeclarer(node.Loop, options, seeds.Exist, node.workloads, NodeId.Of(node.Name), app).RunAsync);
        node.Features.Start(node.Completion);
        return node;
    }

    async Task CheckPeersAsync(CancellationToken cancel)
    {
        seeds.CheckVoters(cluster);
        if (Sockets is not null && options.SeedSource is { } source) Poll = new SeedPoll(source, this, options, app.Logger);
        if (Poll is not null) await Poll.StartAsync(hasVoters: cluster != 0, cancel).ConfigureAwait(false);
        NodeAddress[] peers = [.. seeds.Addresses, .. Poll?.Current.Addresses ?? [], .. known];
        HasReachedPeer = await PeerCheck.RunAsync(this, peers, cluster, app.Time, cancel).ConfigureAwait(false);
    }

    void WatchMachine(NetworkTransport sockets)
    {
        Begin(claims.RunAsync);
        Begin(stop => usage.RunAsync(Loop, conditions.Set, stop));
        var drain = new FolderDrain(folder!.Siblings, this, options, abandoned, app);
        var watch = Seeds = new SeedWatch(seeds, Name, sockets, Loop, options, app.Logger, Poll) { Siblings = drain.HasMetAll };
        var followed = options.BindAddress is null && sockets.IsDualStack ? watch : null;
        Begin(new AddressWatch(sockets, options.Advertise is not null, Loop, note) { FollowsSeeds = followed }.RunAsync);
        if (seeds.Discovery is { } discovery) Begin(stop => discovery.RunAsync(() => Loop.LiveMembers, watch.OnDiscovered, stop));
        if (seeds.Exist) Begin(watch.RunAsync);
        Poll?.Begin(watch.ReportChanges);
        Begin(drain.RunAsync);
    }

    void Perform(PodCommand command)
    {
        inProcess?.CancelAhead(command);
        runtimes.Perform(command);
    }

    void OnCall(HostCall call)
    {
        if (call is UsageCall usage) _ = Task.Run(() => Readings.MeasureAsync(usage, Pods, stop.Token));
        else host.Ask((HostQuestion)call);
    }

    Task<SealedConnection> OpenSessionAsync(NodeAddress to, CancellationToken cancel) =>
        Sockets?.OpenSessionAsync(to, cancel) ?? throw new PodAccessException("a test cluster has no streams to pods");

    /// <summary>Another ring of keys, for what is said and for what lies in the data folder.</summary>
    public void Use(Keyring keyring)
    {
        (store as SealedStore)?.Use(keyring);
        Sockets?.Use(keyring);
    }

    /// <summary>It never began: nothing runs, and nothing is to be said to anybody.</summary>
    async Task AbandonAsync()
    {
        await runtimes.DisposeAsync().ConfigureAwait(false);
        if (network is not null) await network.DisposeAsync().ConfigureAwait(false);
        Images?.Dispose();
        store.Dispose();
        meter.Dispose();
        if (Poll is not null) await Poll.StopAsync(removes: cluster == 0).ConfigureAwait(false);
    }

    void Begin(Func<CancellationToken, Task> work) => background.Add(Task.Run(() => work(stop.Token), CancellationToken.None));

    /// <summary>Begins to hand over the vote, queue items and declared code. The node keeps serving the app's calls.</summary>
    public void BeginStop() => goodbye.BeginStop();

    public Task StopAsync(CancellationToken hurry) => goodbye.StopAsync(options.LeavesOnStop, hurry);

    public async Task StopBackgroundAsync()
    {
        await stop.CancelAsync().ConfigureAwait(false);
        await Task.WhenAll(background).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        seeds.Dispose();
    }

    public Task WithdrawConditionsAsync(CancellationToken hurry) => conditions.WithdrawAsync(Name, Loop, hurry);

    /// <summary>Ends the pods unless they are suspended for the next start, and removes the pod network.</summary>
    public async Task RemovePodsAsync()
    {
        inProcess?.EndGraces();
        if (!options.SuspendsOnStop) await runtimes.StopAllAsync().ConfigureAwait(false);
        if (network is not null) await network.RemoveAsync().ConfigureAwait(false);
    }

    /// <summary>After the shutdown's last stage.</summary>
    public async Task EndAsync()
    {
        if (Poll is not null) await Poll.StopAsync(removes: await Poll.IsHostGoneAsync().ConfigureAwait(false)).ConfigureAwait(false);
        Loop.Stop();
        await Completion.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing); // its fault was told when it happened
        await runtimes.DisposeAsync().ConfigureAwait(false);
        if (network is not null) await network.DisposeAsync().ConfigureAwait(false);
        await Transport.DisposeAsync().ConfigureAwait(false);
        Images?.Dispose();
        store.Dispose();
        meter.Dispose();
        folder?.Dispose();
    }

    Task<ClusterView> LookAsync(CancellationToken cancel) => LookAsync(Look.Around, cancel);

    async Task<ClusterView> LookAsync(Look look, CancellationToken cancel) =>
        await Loop.AskAsync(look, cancel).ConfigureAwait(false) is Seen seen
            ? seen.View
            : throw new PodAccessException("the node has stopped");

    async Task<Member[]> PeersAsync(CancellationToken cancel) =>
        await Loop.AskAsync(Look.WithoutPods, cancel).ConfigureAwait(false) is Seen { View: var view }
        ? [.. view.Nodes.Where(node => node.Member.IsLive && node.Member.Id != view.Self).Select(node => node.Member)]
        : [];

    /// <inheritdoc cref="ImageLookup.DescribeAsync"/>
    public async Task<ImageDescription> DescribeImageAsync(ImageQuery query, CancellationToken cancel) => await ImageLookup.DescribeAsync(
        query, await LookAsync(cancel).ConfigureAwait(false), Images, runtimes.RuntimeOf(RuntimeNames.Containers) as IEngineImages, cancel)
        .ConfigureAwait(false);

    async Task<string> AddressOfAsync(PodRun run, CancellationToken cancel) =>
        (await LookAsync(cancel).ConfigureAwait(false)).PodIndex.Placed.FirstOrDefault(pod => pod.Standing?.Run == run)
            is { Ip.Length: > 0 } found
            ? found.Ip
            : throw new PodAccessException("the pod has no address: it is not running");

    NodeConfig Config(IEnumerable<IPodRuntime> own)
    {
        var resources = folder is null ? options.Resources : MachineFacts.WithDisk(options.Resources, Folder);
        foreach (var (resource, amount) in options.Offers) resources = resources.WithCount(resource, amount);
        var card = OwnCard.Create(this, options, resources, own, network, note);
        Span<byte> randomSeed = stackalloc byte[8];
        RandomNumberGenerator.Fill(randomSeed);
        return new NodeConfig(
            WorkloadCheck.Fit(card, options), [], options.Timings,
            app.Sandbox?.RandomSeed ?? BinaryPrimitives.ReadUInt64LittleEndian(randomSeed),
            (ulong)app.Time.GetUtcNow().ToUnixTimeSeconds())
        {
            AcceptsLoss = options.AcceptLoss,
            AcceptedStateLoss = options.AcceptStateLoss ?? "",
            HasReadinessCheck = options.HasReadinessCheck,
            KeepsVoters = true,
            ExpectedHosts = options.ExpectedHosts,
            RecoverVoters = options.RecoverVoters ?? "",
            Network = network?.Terms,
            Ranges = ranges.Propose(network),
            Credentials = options.Credentials,
        };
    }

    static List<IPodRuntime> Runtimes(GossipOptions options, RuntimeFacts facts, InProcessRuntime? inProcess)
    {
        var runtimes = options.Runtimes.Select(create => create(facts)).OfType<IPodRuntime>().ToList();
        OptionalRuntimes.AddTo(runtimes, options, facts);
        if (inProcess is not null) runtimes.Add(inProcess);
        return runtimes;
    }
}
