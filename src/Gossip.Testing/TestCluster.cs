using System.Collections.Immutable;
using System.Diagnostics.CodeAnalysis;
using System.Runtime.CompilerServices;
using System.Security.Cryptography;
using Gossip.Core.Primitives;
using Gossip.Testing.Driving;
using Gossip.Testing.Machines;
using Gossip.Testing.Pods;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Gossip;

/// <summary>
/// Several hosts of an app in one process, on an in-memory network, with in-memory disks and a fake clock. The clock moves only when the
/// test says so, and only after the hosts' code has come to rest. Await each call before making the next.
/// </summary>
[SuppressMessage("ApiDesign", "RS0026", Justification = "The overloads differ in their required parameters.")]
public sealed class TestCluster : IAsyncDisposable
{
    const int MaxHosts = 250;

    /// <summary>With the default timings, enough to elect the voters and for them to grant leases.</summary>
    static readonly TimeSpan FormingTime = TimeSpan.FromSeconds(30);

    static readonly TimeSpan DefaultTimeout = TimeSpan.FromMinutes(10);

    readonly Func<TestHost, Task> runApp;
    volatile ImmutableList<TestHost> hosts = [];
    int isDisposed;

    TestCluster(Func<TestHost, Task> runApp, TestClusterOptions options)
    {
        (this.runApp, Options) = (runApp, options);
        Driver = new Driver(options.StartTime);
        Timekeeper = new Timekeeper(Driver, options.SkipIdleTime);

        // Pods go on while their host's app is stopped or paused, so their timers belong to no host.
        var pods = new Sandbox(Driver.Clock, Driver.Network, NodeAddress.None, Driver.Wake);
        Driver.Sandboxes.Add(pods);
        PodTime = pods.AppTime;
    }

    /// <summary>Every host that was ever added, whatever its state.</summary>
    public IReadOnlyList<TestHost> Hosts => hosts;

    /// <summary>The time that every host's <see cref="TimeProvider"/> shows.</summary>
    public DateTimeOffset Now => Driver.Clock.UtcNow;

    /// <summary>The containers and processes that are running now, on all hosts, by name.</summary>
    public IReadOnlyList<TestPod> Pods =>
        [.. hosts.SelectMany(host => host.Pods.Running).OrderBy(pod => pod.PodName, StringComparer.Ordinal)];

    internal TimeProvider PodTime { get; }
    internal PodScripts Scripts { get; } = new();
    internal Driver Driver { get; }
    internal Timekeeper Timekeeper { get; }
    internal TestClusterOptions Options { get; }
    internal Keyring Keyring { get; } = Keyring.Parse(Keyring.Generate().Reveal());

    /// <summary>The host with this name.</summary>
    /// <exception cref="KeyNotFoundException">There is none.</exception>
    public TestHost this[string name] => hosts.Find(host => host.Name == name)
        ?? throw new KeyNotFoundException($"There is no host '{name}'. The hosts are {string.Join(", ", hosts)}.");

    /// <summary>Starts generic hosts with these services, and advances the clock by 30 s, in which they form a cluster.</summary>
    /// <param name="hosts">From 1 to 250.</param>
    /// <param name="configure">Calls <c>AddGossip</c>. It runs at each start of a host.</param>
    public static Task<TestCluster> StartAsync(
        int hosts, Action<TestHost, IServiceCollection> configure, TestClusterOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(configure);
        return StartAsync(hosts, host =>
        {
            var builder = Host.CreateEmptyApplicationBuilder(null);
            configure(host, builder.Services);
            return builder.Build();
        }, options);
    }

    /// <summary>Starts hosts that a function builds, and advances the clock by 30 s, in which they form a cluster.</summary>
    /// <param name="hosts">From 1 to 250.</param>
    /// <param name="build">Builds a new generic host or web application, and does not start it.</param>
    public static Task<TestCluster> StartAsync(int hosts, Func<TestHost, IHost> build, TestClusterOptions? options = null)
    {
        ArgumentNullException.ThrowIfNull(build);
        return Start(hosts, host => build(host).RunAsync(), options ?? new());
    }

    /// <summary>Runs an app's <c>Main</c> for each host, and advances the clock by 30 s, in which they form a cluster.</summary>
    /// <typeparam name="TProgram">Any type of the app's assembly, usually <c>Program</c>.</typeparam>
    /// <param name="hosts">From 1 to 250.</param>
    public static Task<TestCluster> StartAsync<TProgram>(int hosts, TestClusterOptions? options = null)
    {
        var app = typeof(TProgram).Assembly;
        options ??= new();
        string[] args =
        [
            $"--applicationName={app.GetName().Name}", $"--contentRoot={AppContext.BaseDirectory}", "--environment=Development",
            "--hostBuilder:reloadConfigOnChange=false",
            // So that an app which parses its key does not fail. The cluster then replaces it with its own.
            $"--GOSSIP_KEY={Convert.ToBase64String(RandomNumberGenerator.GetBytes(32))}", .. options.Args,
        ];
        return Start(hosts, _ => AppProcess.RunMainAsync(app, args), options);
    }

    /// <summary>Starts one more host. It has joined a few seconds later.</summary>
    public async Task<TestHost> AddHostAsync()
    {
        TestHost added = null!;
        await Driver.RunAsync(() =>
        {
            (added = Launch()).AwaitStart();
            Timekeeper.OnFault();
        });
        return added;
    }

    /// <summary>
    /// The hosts that are running the code of a workload, singleton, shard set, schedule or queue now, once for each run. This is what
    /// really runs, not what a node believes. A paused host counts.
    /// </summary>
    public IReadOnlyList<TestHost> HostsRunning(string name) =>
        [.. hosts.SelectMany(host => host.Running.Where(running => running == name).Select(_ => host))];

    /// <summary>
    /// Says what the pods of a kind do in place of their program, from now on. Those that run without a script, as warm ones may, begin
    /// it now. Without a script, a pod runs until it is stopped.
    /// </summary>
    /// <param name="script">
    /// Returns the exit code. Its token is cancelled in place of SIGTERM. An exception goes to the pod's log, with exit code 1.
    /// </param>
    public void ScriptPods<T>(PodKind<T> kind, Func<T, TestPod, CancellationToken, Task<int>> script)
    {
        ArgumentNullException.ThrowIfNull(kind);
        ArgumentNullException.ThrowIfNull(script);
        Driver.Pool.FollowCaller();
        Scripts.Set(kind, script);
        foreach (var pod in Pods) Scripts.Run(pod, pod.Host.Pods.Json);
    }

    /// <summary>The running pod that a handle follows.</summary>
    /// <exception cref="InvalidOperationException">It is not running.</exception>
    public TestPod PodOf(PodHandle handle)
    {
        ArgumentNullException.ThrowIfNull(handle);
        return Pods.FirstOrDefault(pod => pod.PodName == handle.Info.PodName) ?? throw new InvalidOperationException(
            $"The pod {handle.Id} is not running. If it has just been started, first await RunAsync(handle.WaitUntilReadyAsync()).");
    }

    /// <summary>Cuts these hosts off from all others. They still reach each other. A further call makes a further side.</summary>
    public Task PartitionAsync(params IEnumerable<TestHost> side)
    {
        TestHost[] members = [.. side];
        if (members.Length == 0 || members.Any(host => host.Cluster != this))
            throw new ArgumentException("Name at least one host, and only hosts of this cluster.", nameof(side));
        return Driver.RunAsync(() =>
        {
            Driver.Network.Partition(members.Select(host => host.NodeAddress));
            Timekeeper.OnFault();
        });
    }

    /// <summary>Ends every partition.</summary>
    public Task HealAsync() => Driver.RunAsync(() =>
    {
        Driver.Network.Heal();
        Timekeeper.OnFault();
    });

    /// <summary>Advances the clock, and runs everything that becomes due, in order. Zero only waits for the hosts to rest.</summary>
    public Task AdvanceAsync(TimeSpan duration)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(duration, TimeSpan.Zero);
        return Driver.RunAsync(() => Timekeeper.Advance(duration, () => false));
    }

    /// <summary>Advances the clock to a time that is not in the past.</summary>
    public Task AdvanceToAsync(DateTimeOffset time)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(time, Now);
        return AdvanceAsync(time - Now);
    }

    /// <summary>Advances the clock until a condition holds.</summary>
    /// <param name="condition">Called whenever the hosts are at rest. It must not block or wait for the cluster.</param>
    /// <param name="timeout">In fake time. Default: 10 minutes.</param>
    /// <param name="description">For the error message.</param>
    /// <exception cref="TimeoutException">It did not hold in time. The message shows what runs where.</exception>
    public Task AdvanceUntilAsync(
        Func<bool> condition, TimeSpan? timeout = null, [CallerArgumentExpression(nameof(condition))] string? description = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        var limit = timeout ?? DefaultTimeout;
        ArgumentOutOfRangeException.ThrowIfLessThan(limit, TimeSpan.Zero, nameof(timeout));
        return Driver.RunAsync(() =>
        {
            if (!Timekeeper.Advance(limit, condition)) throw TimedOut(description, $"{limit} of fake time");
        });
    }

    /// <summary>Advances the clock until a task has completed, such as a call that waits for a lock or a result.</summary>
    /// <param name="timeout">In fake time. Default: 10 minutes.</param>
    /// <exception cref="TimeoutException">It did not complete in time.</exception>
    public Task RunAsync(Task task, TimeSpan? timeout = null)
    {
        ArgumentNullException.ThrowIfNull(task);
        // This method is not async, so that PoolWork.FollowCaller reaches the test.
        return ThenAsync(AdvanceUntilAsync(() => task.IsCompleted, timeout, "the task"));

        async Task ThenAsync(Task advance)
        {
            await advance;
            await task;
        }
    }

    /// <inheritdoc cref="RunAsync(Task, TimeSpan?)"/>
    public Task<T> RunAsync<T>(Task<T> task, TimeSpan? timeout = null)
    {
        return ResultAsync(RunAsync((Task)task, timeout));

        async Task<T> ResultAsync(Task run)
        {
            await run;
            return await task;
        }
    }

    /// <summary>Waits in real time, with the clock standing still. For code that the cluster cannot follow, such as real I/O.</summary>
    /// <param name="timeout">In real time. Default: one minute.</param>
    /// <param name="description">For the error message.</param>
    /// <exception cref="TimeoutException">The condition did not hold in time.</exception>
    public Task WaitUntilAsync(
        Func<bool> condition, TimeSpan? timeout = null, [CallerArgumentExpression(nameof(condition))] string? description = null)
    {
        ArgumentNullException.ThrowIfNull(condition);
        var limit = timeout ?? Driver.RestTimeout;
        return Driver.RunAsync(() =>
        {
            if (!Driver.WaitUntil(condition, limit)) throw TimedOut(description, $"{limit} of real time");
        });
    }

    /// <summary>Shuts down every host, killed ones too.</summary>
    public async ValueTask DisposeAsync()
    {
        if (Interlocked.Exchange(ref isDisposed, 1) == 1) return;
        await Driver.RunAsync(() =>
        {
            var exits = Task.WhenAll(hosts.Select(host => host.ShutDownAll()));
            if (!Timekeeper.Advance(DefaultTimeout, () => exits.IsCompleted)) Driver.WaitUntil(() => exits.IsCompleted, Driver.RestTimeout);
            _ = exits.Exception; // A failed start or stop was reported by the call that caused it.
        }, isLast: true);
    }

    internal Task RunAppAsync(TestHost host) => runApp(host);

    /// <summary>Not async, so that <see cref="PoolWork.FollowCaller"/> reaches the test.</summary>
    static Task<TestCluster> Start(int hosts, Func<TestHost, Task> runApp, TestClusterOptions options)
    {
        ArgumentOutOfRangeException.ThrowIfLessThan(hosts, 1);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(hosts, MaxHosts);
        var cluster = new TestCluster(runApp, options);
        cluster.Driver.Pool.FollowCaller();
        return cluster.FormAsync(hosts);
    }

    async Task<TestCluster> FormAsync(int count)
    {
        try
        {
            await Driver.RunAsync(() =>
            {
                for (var i = 0; i < count; i++) Launch();
                foreach (var host in hosts) host.AwaitStart();
                if (Options.StartTime + FormingTime - Now is { Ticks: > 0 } rest) Timekeeper.Advance(rest, () => false);
            });
            return this;
        }
        catch
        {
            await DisposeAsync();
            throw;
        }
    }

    TestHost Launch()
    {
        if (hosts.Count == MaxHosts) throw new InvalidOperationException($"A test cluster has at most {MaxHosts} hosts.");
        var host = new TestHost(this, hosts.Count);
        hosts = hosts.Add(host);
        host.Launch();
        return host;
    }

    TimeoutException TimedOut(string? what, string limit) => new(
        $"Waited {limit} for {what}. It is now {Now:u}."
        + string.Concat(hosts.Select(host => $"{Environment.NewLine}  {host.Name} ({host.State}) runs: "
            + string.Join(", ", host.Running.CountBy(name => name).Select(run => $"{run.Key} x{run.Value}").DefaultIfEmpty("nothing")))));
}
