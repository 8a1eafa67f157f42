using System.ComponentModel;
using System.Threading.Channels;
using Gossip.Core.Leases;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.View;
using Gossip.Node;
using Gossip.Node.Configuration;
using Gossip.Node.Instances;
using Gossip.Node.Links;
using Gossip.Node.Loop;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip;

/// <summary>
/// A node of a cluster, in this process. Starts and stops with the host, or by hand. Thread-safe; between
/// <see cref="StartAsync"/> and <see cref="StopAsync"/> everything may be called, outside of it the calls throw
/// <see cref="InvalidOperationException"/>. Host apps mostly want <see cref="IGossip"/>.
/// </summary>
public sealed partial class GossipNode : IHostedLifecycleService, IAsyncDisposable
{
    readonly GossipOptions options;
    readonly ILogger logger;
    readonly IHostApplicationLifetime? host;
    readonly HostWait hostWait;
    readonly NodeFailure failure;
    readonly Lock gate = new();

    /// <summary>Completes when the node or its host begins to start, or the node is stopped without a start.</summary>
    readonly TaskCompletionSource startAsked = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>See <see cref="HostApp.Ready"/>.</summary>
    readonly TaskCompletionSource ready = new(TaskCreationOptions.RunContinuationsAsynchronously);

    /// <summary>Set until the stop has ended, so that the app's code can use the node while it shuts down.</summary>
    volatile RunningNode? running;
    volatile Task? start;
    volatile Shutdown? shutdown;
    volatile Exception? startError;
    volatile FolderWait? folderWait;
    CancellationTokenSource stopAsked = new();
    bool startedEarly;

    /// <summary>A node that does not run yet.</summary>
    /// <param name="options">Checked when it starts.</param>
    /// <param name="loggers">For the node's own category, <c>Gossip.Node</c>, and one for each workload; null for no log.</param>
    /// <param name="services">Of the host app, for its workloads; null for none.</param>
    /// <param name="host">Stopped when the node cannot go on; null for a node on its own.</param>
    public GossipNode(
        IOptions<GossipOptions> options, ILoggerFactory? loggers = null, IServiceProvider? services = null,
            IHostApplicationLifetime? host = null)
    {
        this.options = options.Value;
        this.host = host;
        App = new HostApp(loggers, services) { Sandbox = this.options.Sandbox, Ready = ready.Task, Started = host?.ApplicationStarted };
        logger = App.Logger;
        hostWait = new HostWait(App);
        failure = new NodeFailure(App, host);
    }

    internal HostApp App { get; }
    internal TimeProvider ClusterTime => field ??= new ClusterTime(() => running?.Loop);
    internal GossipOptions Options => options;

    /// <summary>For calls that cannot wait for the start. Null before it and after the stop.</summary>
    internal RunningNode? Current => running;

    /// <summary>The node's name in the cluster: as set, or the one that it took when it started.</summary>
    public string Name => running?.Name ?? Node.DataFolder.NodeName(options) ?? MachineFacts.Name();

    /// <summary>The name's hash, by which the protocol knows the node.</summary>
    internal NodeId Id => NodeId.Of(Name);

    /// <summary>Where other nodes reach this one.</summary>
    internal NodeAddress Address => Running.Address;

    /// <summary>Looks into pods: logs, commands, files, what they use; wherever in the cluster they run.</summary>
    internal PodAccess Pods => Running.Pods;

    /// <summary>Its data directory.</summary>
    public string DataFolder => Running.Folder;

    /// <summary>Ends when the node does; faults when it could not go on, with what to do in the message.</summary>
    public Task Completion => Running.Completion;

    /// <summary>Whether it runs: started, and neither stopped nor ended by a fault.</summary>
    internal bool IsRunning => shutdown is null && running is { Completion.IsCompleted: false };

    /// <summary>Its tables are as good as its peers', or it stands alone.</summary>
    internal bool IsSynced => running is { Loop.IsSynced: true };

    /// <summary>An exception from a call may now stop the app's start.</summary>
    internal bool IsHostStarting => host is { ApplicationStarted.IsCancellationRequested: false };

    /// <summary>The data directory that an old process still has, while the app already runs; otherwise null.</summary>
    internal string? AwaitedFolder =>
        start is { IsCompleted: false } && folderWait?.Lasts is { IsCompleted: true } lasts ? lasts.Result : null;

    /// <exception cref="OptionsValidationException">Names each option that cannot be.</exception>
    /// <exception cref="GossipStartException">
    /// The port is taken, the address is not this machine's; names the option that mends it.
    /// </exception>
    /// <exception cref="IOException">The data folder cannot be used.</exception>
    public async Task StartAsync(CancellationToken cancellationToken)
    {
        Task started;
        lock (gate)
        {
            if (start is { IsCompleted: true } && running is null && ready.Task.IsCompleted) start = null; // a restart, or a second try
            Check.That(start is null || !ready.Task.IsCompleted);
            started = Start(cancellationToken);
            ready.TrySetResult();
        }

        // The old process may be stopped only once this app responds. Calls wait for the node meanwhile.
        var unblocked = host is null || folderWait is null ? started : Task.WhenAny(started, folderWait.Lasts);
        await unblocked.WaitAsync(startedEarly ? cancellationToken : CancellationToken.None).ConfigureAwait(false);
        if (started.IsCompleted) await started.ConfigureAwait(false);
        else _ = failure.WatchAsync(Name, started);
    }

    /// <summary>Begins the start unless it has begun. Called within the lock.</summary>
    Task Start(CancellationToken cancel)
    {
        if (start is not null) return start;
        shutdown = null;
        startError = null;
        stopAsked = new CancellationTokenSource();
        start = StartNodeAsync(cancel);
        startAsked.TrySetResult();
        return start;
    }

    async Task StartNodeAsync(CancellationToken cancel)
    {
        RunningNode started;
        DataFolder? folder = null;
        try
        {
            if (App.Sandbox is null) PlatformAddress.Apply(options, Environment.GetEnvironmentVariable);
            var verdict = new GossipOptionsCheck().Validate(null, options);
            if (verdict.Failed) throw new OptionsValidationException(nameof(GossipOptions), typeof(GossipOptions), verdict.Failures);
            if (App.Sandbox is null)
            {
                using var either = CancellationTokenSource.CreateLinkedTokenSource(cancel, stopAsked.Token);
                folderWait = new FolderWait(options, logger);
                folder = await Node.DataFolder.ChooseAsync(options, App, folderWait, either.Token).ConfigureAwait(false);
                folder.Gate?.CheckDeclared(options);
                OwnKey.Apply(options, logger);
            }
            started = running = await RunningNode.StartAsync(options, App, folder, cancel).ConfigureAwait(false);
        }
        catch (Exception error)
        {
            folder?.Dispose();
            startError = error;
            throw;
        }
        StartLog.Write(logger, started, options);
        _ = WatchAsync(started);
    }

    /// <summary>
    /// Ends the host app's workloads and, if it leaves (<see cref="GossipOptions.LeaveOnStop"/>), all its pods; then the node.
    /// A call during a stop waits for that stop.
    /// </summary>
    /// <param name="cancellationToken">There is no time left: what runs has a second to end.</param>
    /// <exception cref="InvalidOperationException">The node has failed, and that is why its host stops.</exception>
    public async Task StopAsync(CancellationToken cancellationToken)
    {
        await StopOnceAsync(cancellationToken).ConfigureAwait(false);
        failure.ThrowOnce();
    }

    /// <summary>A web server that stops closes its idle connections, which would lose the requests that are on their way.</summary>
    async Task IHostedLifecycleService.StoppingAsync(CancellationToken cancellationToken)
    {
        if (running is not { } node) return;
        if (node.Features.Get<LocalInstances>() is { IsEmpty: false } instances)
        {
            node.BeginStop();
            await instances.StopAsync(cancellationToken).ConfigureAwait(false);
        }

        // Like direct requests, forwarded ones end before the app's hosted services stop.
        if (node.Features.Get<IncomingLinks>() is not { HasRequests: true } links) return;
        // They may be waiting for ApplicationStopping, which IHost.StopAsync signals only after this method.
        host?.StopApplication();
        await links.FinishRequestsAsync(cancellationToken).ConfigureAwait(false);
    }

    Task IHostedLifecycleService.StartingAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    Task IHostedLifecycleService.StartedAsync(CancellationToken cancellationToken) => VoterWait.RunAsync(this, cancellationToken);

    Task IHostedLifecycleService.StoppedAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    async Task StopOnceAsync(CancellationToken hurry)
    {
        Shutdown current;
        bool isFirst;
        lock (gate)
        {
            isFirst = shutdown is null;
            current = shutdown ??= new Shutdown(new(), new(TaskCreationOptions.RunContinuationsAsynchronously));
        }
        using var link = hurry.Register(current.Hurry.Cancel);
        if (!isFirst)
        {
            // A host that is stopped during Run stops twice, and disposes its services when either call returns.
            await current.Ended.Task.ConfigureAwait(false);
            return;
        }
        startAsked.TrySetResult();
        await stopAsked.CancelAsync().ConfigureAwait(false);
        try
        {
            if (start is { } starting) await starting.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (running is not { } stopping) return;
            // If the host failed to start, code that was held back never runs, and there is nothing to wait for.
            ready.TrySetCanceled(CancellationToken.None);
            await stopping.StopAsync(current.Hurry.Token).ConfigureAwait(false);
            Stopped(stopping.Name);
        }
        finally
        {
            running = null;
            current.Ended.SetResult();
        }
    }

    /// <summary>Shared by all callers of one stop. Any of them can cut it short.</summary>
    sealed record Shutdown(CancellationTokenSource Hurry, TaskCompletionSource Ended);

    /// <summary>Stops it at once, if it runs.</summary>
    public async ValueTask DisposeAsync() => await StopOnceAsync(new CancellationToken(canceled: true)).ConfigureAwait(false);

    /// <summary>Asks this node. A write is answered when it is durable here; refused Unavailable when the node stops first.</summary>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public Task<Reply> AskAsync(Request request, CancellationToken cancel = default) => Running.Loop.AskAsync(request, cancel);

    /// <summary>Everything this node knows, as of now.</summary>
    /// <exception cref="InvalidOperationException">The node has stopped.</exception>
    [EditorBrowsable(EditorBrowsableState.Never)]
    public async Task<ClusterView> LookAsync(CancellationToken cancel = default) =>
        await AskAsync(Look.Around, cancel).ConfigureAwait(false) is Seen seen ? Show(seen.View) : throw NotRunning();

    /// <summary>
    /// Makes the live hosts the voters after a majority was lost for good, so that locks, singletons and schedules work again. It first
    /// tries the old voters for a lease term, and keeps them if they respond. Otherwise their Leases are lost. Call it only when the
    /// missing hosts are not running: behind a partition they would keep granting the same locks.
    /// If the live hosts are no majority of all hosts, the missing ones stop counting in either case.
    /// </summary>
    /// <returns>The names of the voters, once a majority of them responds.</returns>
    /// <exception cref="InvalidOperationException">The node has stopped, cannot write, or knows no voters; or no host can vote.</exception>
    public async Task<IReadOnlyList<string>> RecoverVotersAsync(CancellationToken cancel = default)
    {
        var reply = await AskAsync(new RecoverVoters(), cancel).ConfigureAwait(false);
        return reply is VotersAre voters ? voters.Names : throw new InvalidOperationException(((Refused)reply).Message);
    }

    /// <summary>The version of the last view that the app was given. A cached view must be no older.</summary>
    internal ulong ShownVersion => Volatile.Read(ref shownVersion);

    ulong shownVersion;

    ClusterView Show(ClusterView view)
    {
        Volatile.Write(ref shownVersion, view.Version);
        return view;
    }

    /// <summary>
    /// The next view whose version is greater than <paramref name="version"/>, at once when there is one. Views come at most
    /// every 50 ms: what happens in between is in the next.
    /// </summary>
    /// <exception cref="InvalidOperationException">The node has stopped.</exception>
    internal async Task<ClusterView> ChangesSinceAsync(ulong version, CancellationToken cancel = default)
    {
        try
        {
            return Show(await Running.Loop.ChangesSinceAsync(version, cancel).ConfigureAwait(false));
        }
        catch (ChannelClosedException)
        {
            throw NotRunning();
        }
    }

    /// <summary>For the Ingress, which needs no pods without an address.</summary>
    internal Task<ClusterView> EndpointChangesSinceAsync(ulong version, CancellationToken cancel) =>
        ChangesSinceAsync(version, ViewScope.NetworkPods, cancel);

    internal async Task<ClusterView> ChangesSinceAsync(ulong version, ViewScope scope, CancellationToken cancel)
    {
        try
        {
            return await Running.Loop.ChangesSinceAsync(version, cancel, scope).ConfigureAwait(false);
        }
        catch (ChannelClosedException)
        {
            throw NotRunning();
        }
    }

    /// <summary>
    /// Seals with another primary key, and opens with every key of the ring, from now on. See <see cref="Keyring"/> for rotation.
    /// </summary>
    public void Use(Keyring keyring)
    {
        Running.Use(keyring);
        options.Keyring = keyring;
        _ = AskAsync(new RenewCredentials());
    }

    /// <summary>The keys that it uses now; before it started, those that it will.</summary>
    internal Keyring Keyring => running?.Sockets?.Keyring ?? options.Keyring!;

    /// <summary>The host is about to start its services, this node among them.</summary>
    internal GossipNode OnHostStarting()
    {
        startAsked.TrySetResult();
        return this;
    }

    /// <summary>
    /// Waits until the host starts, and then for the node. If it is not the node's turn yet, this starts it: the caller may be an earlier
    /// hosted service, which the host is waiting for.
    /// </summary>
    /// <exception cref="InvalidOperationException">The start failed, or the node has stopped.</exception>
    internal async ValueTask<RunningNode> StartedAsync(CancellationToken cancel)
    {
        if (running is { } started) return started;
        await hostWait.RunAsync(startAsked.Task, cancel).ConfigureAwait(false);
        Task starting;
        lock (gate)
        {
            startedEarly |= start is null;
            starting = start ?? (shutdown is null ? Start(CancellationToken.None) : Task.CompletedTask);
        }
        await starting.WaitAsync(cancel).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        cancel.ThrowIfCancellationRequested();
        return running ?? throw (startError is { } error ? new($"the node failed to start: {error.Message}", error) : NotRunning());
    }

    /// <summary>Does not wait for the host either, because apps set their schedules and enqueue between Build and Run.</summary>
    internal ValueTask<RunningNode> StartNowAsync(CancellationToken cancel)
    {
        if (host is not null) startAsked.TrySetResult();
        return StartedAsync(cancel);
    }

    /// <summary>Also waits until the node has heard from its peers. Before that, it would take the cluster for empty.</summary>
    internal async ValueTask<RunningNode> SyncedAsync(CancellationToken cancel)
    {
        var node = await StartNowAsync(cancel).ConfigureAwait(false);
        while (!node.Loop.IsSynced && !node.Completion.IsCompleted)
            await Task.Delay(TimeSpan.FromMilliseconds(20), App.Time, cancel).ConfigureAwait(false);
        return node;
    }

    /// <summary>For a caller that reads all rows of a kind, and would silently miss some.</summary>
    internal async ValueTask CaughtUpAsync(CancellationToken cancel)
    {
        var node = await SyncedAsync(cancel).ConfigureAwait(false);
        while (!node.Loop.HasCaughtUp && !node.Completion.IsCompleted)
            await Task.Delay(TimeSpan.FromMilliseconds(100), App.Time, cancel).ConfigureAwait(false);
    }

    RunningNode Running => running ?? throw NotRunning();

    static InvalidOperationException NotRunning() => new("the node is not running");

    async Task WatchAsync(RunningNode started)
    {
        // The web server stops before this service does, and one open response makes it use up the whole shutdown timeout.
        using var stopping = host?.ApplicationStopping.Register(started.BeginStop);
        if (host is not null) _ = failure.WatchAsync(started.Name, BalancerCheck.RunAsync(started, options));
        await failure.WatchAsync(started.Name, started.Completion).ConfigureAwait(false);
    }

    [LoggerMessage(31, LogLevel.Information, "node {Name} has stopped")]
    partial void Stopped(string name);
}
