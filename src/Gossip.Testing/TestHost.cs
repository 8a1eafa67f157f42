using System.Net;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Node.Transport;
using Gossip.Testing;
using Gossip.Testing.Driving;
using Gossip.Testing.Machines;
using Gossip.Testing.Pods;
using Microsoft.AspNetCore.Hosting.Server;
using Microsoft.AspNetCore.TestHost;
using Microsoft.Extensions.DependencyInjection;

namespace Gossip;

/// <summary>One machine of a <see cref="TestCluster"/>. It keeps its name, address and disk when its app is restarted.</summary>
public sealed class TestHost
{
    /// <summary>In fake time, for an app to start or stop.</summary>
    static readonly TimeSpan TransitionTimeout = TimeSpan.FromMinutes(5);

    readonly List<(AppProcess App, Sandbox Sandbox)> processes = [];
    MemoryDisk? disk;
    volatile AppProcess app = null!;
    volatile Sandbox sandbox = null!;
    volatile TestHostState state = TestHostState.Stopped;

    internal TestHost(TestCluster cluster, int index)
    {
        (Cluster, Index, Name) = (cluster, index, $"host-{index}");
        Address = new IPAddress([192, 0, 2, (byte)(index + 1)]); // Reserved for documentation, so it is no real machine's.
        Pods = new PodMachine(this, cluster.PodTime, cluster.Scripts);
    }

    /// <summary>Its position in <see cref="TestCluster.Hosts"/>, from 0.</summary>
    public int Index { get; }

    /// <summary>Its node's name: <c>host-0</c>, <c>host-1</c> and so on.</summary>
    public string Name { get; }

    /// <summary>Its address on the in-memory network.</summary>
    public IPAddress Address { get; }

    /// <summary>The state of its process.</summary>
    public TestHostState State => state == TestHostState.Running && app.Exit.IsCompleted ? TestHostState.Stopped : state;

    /// <summary>The services of the app. A restart creates new ones.</summary>
    /// <exception cref="InvalidOperationException">The host is stopped or killed.</exception>
    public IServiceProvider Services
    {
        get
        {
            // The caller is about to run the app's code, and is not followed yet if a fixture started the cluster.
            Driver.Pool.FollowCaller();
            return IsAlive && app.Host is { } host
                ? host.Services
                : throw new InvalidOperationException($"{Name} is not running. Restart it first.");
        }
    }

    /// <summary>
    /// The names of the workloads, singletons, shards, schedules and queues whose code is running here now, once for each run, sorted.
    /// </summary>
    public IReadOnlyList<string> Running => IsAlive ? [.. sandbox.Running.Select(run => run.Name).Order(StringComparer.Ordinal)] : [];

    internal TestCluster Cluster { get; }
    internal PodMachine Pods { get; }
    internal NodeAddress NodeAddress => Addresses.ToNodeAddress(Address, GossipOptions.DefaultPort);
    internal bool IsAlive => State is TestHostState.Running or TestHostState.Paused;
    internal TestServer? Server => IsAlive && app.HasStarted ? Services.GetService<IServer>() as TestServer : null;

    Driver Driver => Cluster.Driver;

    /// <summary>The indexes of the shards, or the ordinals of the workload's replicas, that are running here now, sorted.</summary>
    public IReadOnlyList<int> IndexesOf(string name) =>
        IsAlive ? [.. sandbox.Running.Where(run => run.Name == name).Select(run => run.Index).Order()] : [];

    /// <summary>A client for the ASP.NET app that is running here now. It uses no socket, and partitions do not affect it.</summary>
    /// <exception cref="InvalidOperationException">The host is not running, or is no ASP.NET app.</exception>
    public HttpClient CreateClient() =>
        Server?.CreateClient() ?? throw new InvalidOperationException($"{Name} has no web server: it is {State}, or no ASP.NET app.");

    /// <summary>Like <c>kill -9</c>: its port closes and its timers never fire. No token is cancelled, and no cleanup runs.</summary>
    /// <remarks>Its containers and processes end with it, as when its machine is lost.</remarks>
    public Task KillAsync() => ChangeAsync(() =>
    {
        Require(IsAlive, "kill");
        Kill();
    });

    /// <summary>Like SIGTERM: shuts the app down, and advances the clock until that has ended.</summary>
    public Task StopAsync() => ChangeAsync(() =>
    {
        Require(State == TestHostState.Running, "stop");
        Stop();
    });

    /// <summary>Like SIGSTOP, or a long garbage collection: its node and its timers stand still, while messages queue up.</summary>
    public Task PauseAsync() => ChangeAsync(() =>
    {
        Require(State == TestHostState.Running, "pause");
        (state, sandbox.IsFrozen) = (TestHostState.Paused, true);
    });

    /// <summary>Like SIGCONT: its overdue timers fire, and it handles the messages that queued up.</summary>
    public Task ResumeAsync() => ChangeAsync(() =>
    {
        Require(State == TestHostState.Paused, "resume");
        (state, sandbox.IsFrozen) = (TestHostState.Running, false);
    });

    /// <summary>Builds and starts the app again, a second later. A running host is stopped first, and a paused one is killed.</summary>
    /// <param name="loseDisk">Starts with an empty data directory, as a host with <c>TemporaryData</c> always does.</param>
    public Task RestartAsync(bool loseDisk = false) => ChangeAsync(() =>
    {
        if (State == TestHostState.Running) Stop();
        else if (State == TestHostState.Paused) Kill();
        if (loseDisk) disk = null;
        if (loseDisk) Pods.PowerOff();
        Cluster.Timekeeper.Advance(TimeSpan.FromSeconds(1), () => false);
        Launch();
        AwaitStart();
    });

    /// <summary>The host's name.</summary>
    public override string ToString() => Name;

    /// <summary>Builds the app and begins its start. That may not end before other hosts have started.</summary>
    internal void Launch()
    {
        string[] seeds = [.. Cluster.Hosts.Where(other => other.IsAlive).Take(8).Select(other => other.NodeAddress.ToString())];
        sandbox = new Sandbox(Driver.Clock, Driver.Network, NodeAddress, Driver.Wake)
        {
            RandomSeed = StableHash.Mix((ulong)Cluster.Options.Seed, ((ulong)Index << 32) + (ulong)processes.Count),
            ReadLogs = ReadLogsAsync,
        };
        var setup = new HostSetup(this, sandbox, Cluster.Keyring, seeds, disk ??= NewDisk(), NewDisk());
        app = new AppProcess(services =>
        {
            Cluster.Options.ConfigureServices?.Invoke(this, services);
            setup.Apply(services);
        });
        processes.Add((app, sandbox));
        Driver.Sandboxes.Add(sandbox);
        state = TestHostState.Running;
        var own = sandbox;
        app.Exit.ContinueWith(_ => own.OnExit(), default, TaskContinuationOptions.ExecuteSynchronously, TaskScheduler.Default);
        app.Start(Driver.Pool, () => Cluster.RunAppAsync(this));
        // Until its node starts, the app may be waiting for real I/O, and the clock must not run away from it.
        Driver.WaitUntil(() => sandbox.IsListening || app.Exit.IsCompleted || (app.Host is not null && HasTimers), Driver.RestTimeout);
    }

    internal void AwaitStart()
    {
        Await(() => app.HasStarted || app.Exit.IsCompleted, "start");
        if (!app.Exit.IsCompleted) return;
        app.Exit.GetAwaiter().GetResult();
        if (!app.HasStarted) throw new InvalidOperationException($"{Name} ended without starting a host.");
    }

    /// <summary>Shuts down every process that it ever had. Killed ones resume for that, without a network.</summary>
    internal Task ShutDownAll()
    {
        foreach (var (process, _) in processes) process.Stop();
        Pods.PowerOff();
        Driver.Settle();
        foreach (var (_, box) in processes) box.IsFrozen = false;
        if (state == TestHostState.Paused) state = TestHostState.Running;
        return Task.WhenAll(processes.Select(process => process.App.Exit));
    }

    bool HasTimers => sandbox.WallTimers.Next != long.MaxValue;

    MemoryDisk NewDisk() => new(Cluster.Timekeeper.OnActivity, () => (uint)sandbox.RandomSeed);

    void Kill()
    {
        (state, sandbox.IsFrozen) = (TestHostState.Killed, true);
        sandbox.Disconnect();
        Pods.PowerOff();
    }

    async Task ReadLogsAsync(NodeAddress address, PodRun run, bool follow, Stream output, CancellationToken cancel)
    {
        var peer = Cluster.Hosts.First(host => host.NodeAddress == address);
        CheckReach();
        var pod = peer.Pods.PodsOf(run).FirstOrDefault() ?? throw new PodAccessException("the log has been removed");
        try
        {
            await pod.Program.Log.CopyToAsync(output, follow, CheckReach, cancel).ConfigureAwait(false);
        }
        catch (PodAccessException) when (peer.State == TestHostState.Stopped)
        {
            // A real host that stops in order ends its streams too.
        }

        void CheckReach()
        {
            var isInReach = peer.State == TestHostState.Running && Driver.Network.Connects(NodeAddress, address);
            if (!isInReach) throw new PodAccessException($"{peer} is out of reach");
        }
    }

    void Stop()
    {
        app.Stop();
        Await(() => app.Exit.IsCompleted, "stop");
        (state, sandbox.IsFrozen) = (TestHostState.Stopped, true);
        app.Exit.GetAwaiter().GetResult();
    }

    void Await(Func<bool> condition, string transition)
    {
        if (!Cluster.Timekeeper.Advance(TransitionTimeout, condition) && !Driver.WaitUntil(condition, Driver.RestTimeout))
            throw new TimeoutException($"{Name} did not {transition} in {TransitionTimeout}. Check what its hosted services wait for.");
    }

    void Require(bool isPossible, string action)
    {
        if (!isPossible) throw new InvalidOperationException($"Cannot {action} {Name}: its state is {State}.");
    }

    Task ChangeAsync(Action change) => Driver.RunAsync(() =>
    {
        change();
        Cluster.Timekeeper.OnFault();
    });
}
