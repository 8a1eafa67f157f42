using System.Runtime.InteropServices;
using Gossip.Bench.Peers;
using Gossip.Bench.Peers.Convergence;
using Gossip.Bench.Peers.Deploys;
using Gossip.Bench.Peers.Floating;
using Gossip.Bench.Peers.Idle;
using Gossip.Bench.Peers.Instances;
using Gossip.Bench.Peers.Jobs;
using Gossip.Bench.Peers.Kubernetes;
using Gossip.Bench.Peers.Locks;
using Gossip.Bench.Peers.Pods;
using Gossip.Bench.Peers.Queues;
using Gossip.Bench.Peers.Schedules;
using Gossip.Bench.Peers.Singletons;
using Gossip.Bench.Peers.State;
using Gossip.Bench.Peers.Volumes;

// Each benchmark starts this program again as `host KIND ARGS`, once for each of its hosts.
Dictionary<string, Func<string[], Task>> hosts = new()
{
    ["gossip-queue"] = GossipQueueHost.RunAsync,
    ["hangfire"] = HangfireHost.RunAsync,
    [ReplicatedQueueBench.GossipHost] = given => ReplicatedQueueBench.RunGossipHostAsync(given, () => new()),
    [JobsBench.KeyedHost] = JobsBench.RunKeyedHostAsync,
    [JobsBench.Host] = JobsHost.RunAsync,
    [FaultyHostBench.Host] = FaultyHostBench.RunHostAsync,
    ["quartz"] = QuartzHost.RunAsync,
    ["rabbitmq"] = RabbitCluster.RunHostAsync,
    ["nats"] = NatsCluster.RunHostAsync,
    ["gossip-state"] = StateBench.RunGossipHostAsync,
    ["etcd"] = EtcdCluster.RunHostAsync,
    ["gossip-instances"] = InstanceBench.RunGossipHostAsync,
    ["orleans-grains"] = InstanceBench.RunOrleansHostAsync,
    [CounterHosts.Gossip] = CounterHosts.RunGossipAsync,
    [CounterHosts.Orleans] = CounterHosts.RunOrleansAsync,
    [PodHosts.Kind] = PodHosts.RunHostAsync,
    ["gossip-lock"] = LockBench.RunGossipHostAsync,
    ["peer-lock"] = LockBench.RunPeerHostAsync,
    ["gossip-singleton"] = SingletonBench.RunGossipHostAsync,
    ["akka-singleton"] = AkkaHost.RunAsync,
    ["peer-election"] = ElectionHost.RunAsync,
    ["akka-data"] = AkkaDataHost.RunAsync,
    ["gossip-schedule"] = ScheduleBench.RunHostAsync,
    [ProcessHosts.Kind] = ProcessHosts.RunHostAsync,
    ["idle-plain"] = IdleBench.RunPlainHostAsync,
    ["idle-gossip"] = IdleBench.RunGossipHostAsync,
    ["idle-orleans"] = IdleBench.RunOrleansHostAsync,
    ["idle-shards"] = IdleShardsBench.RunHostAsync,
};
Dictionary<string, Func<BenchRun, Task<Row[]>>> benchmarks = new()
{
    ["queue-throughput"] = QueueBench.ThroughputAsync,
    ["queue-latency"] = QueueBench.LatencyAsync,
    ["replicated-throughput"] = ReplicatedQueueBench.ThroughputAsync,
    ["replicated-latency"] = ReplicatedQueueBench.LatencyAsync,
    ["faulty-host"] = FaultyHostBench.RunAsync,
    ["queue-baseline"] = QueueBaselineBench.RunAsync,
    ["backlog"] = BacklogBench.RunAsync,
    ["job-throughput"] = JobsBench.ThroughputAsync,
    ["job-pages"] = JobsBench.PagesAsync,
    ["idle-schedules"] = JobsBench.IdleSchedulesAsync,
    ["schedule-burst"] = JobsBench.BurstAsync,
    ["state"] = StateBench.RunAsync,
    ["instances"] = InstanceBench.RunAsync,
    ["instance-calls"] = CallRateBench.RunAsync,
    ["instance-deploy"] = run => new DeployCallsBench(run).RunAsync(),
    ["handover"] = DeployBench.HandoverAsync,
    ["docker-stop"] = DeployBench.DockerStopAsync,
    ["matrix"] = DeployBench.MatrixAsync,
    ["dispatch"] = DispatchBench.RunAsync,
    ["dispatch-alone"] = DispatchBench.RunAloneAsync,
    ["bids"] = PodHosts.BidsAsync,
    ["claims"] = PodHosts.ClaimsAsync,
    ["lock"] = LockBench.RunAsync,
    ["singleton"] = SingletonBench.RunAsync,
    ["takeover"] = SingletonBench.RunTakeoversAsync,
    ["schedule"] = ScheduleBench.RunAsync,
    ["idle"] = IdleBench.RunAsync,
    ["idle-shards"] = IdleShardsBench.RunAsync,
};
string[] isolated = ["replicated-throughput", "replicated-latency", "idle-shards", "dispatch", "dispatch-alone", "bids", "claims"];

if (args is ["host", var kind, .. var rest])
{
    await hosts[kind](rest);
    return Environment.ExitCode;
}
if (args is ["convergence", ..]) return await ConvergenceCommand.RunAsync(args);
if (args is ["kubernetes", ..]) return await KubernetesCommand.RunAsync(args);
if (args is ["move", ..]) return await MoveCommand.RunAsync(args);
if (args is ["replicated-volume", ..]) return await ReplicatedVolumeCommand.RunAsync(args);
if (args is ["floating-address", ..]) return await FloatingAddressCommand.RunAsync(args);
if (BenchOptions.Parse(args) is not { } options) return 2;
var (names, asTsv) = (options.Names, options.AsTsv);
if (!names.All(benchmarks.ContainsKey))
{
    Console.Error.WriteLine("Usage: Gossip.Bench.Peers [--quick] [--tsv] [OPTION N]... [NAME...]");
    Console.Error.WriteLine($"Names: {string.Join(", ", benchmarks.Keys)}. Default: all.");
    Console.Error.WriteLine("--quick uses small counts, to check that a benchmark works. --tsv prints tab-separated values.");
    foreach (var line in BenchOptions.Help) Console.Error.WriteLine(line);
    Console.Error.WriteLine("For the gossip executable beside serf and Akka.DistributedData: Gossip.Bench.Peers convergence --help");
    Console.Error.WriteLine("Beside Kubernetes: Gossip.Bench.Peers kubernetes --help");
    Console.Error.WriteLine("A volume's move beside rsync: Gossip.Bench.Peers move --help");
    Console.Error.WriteLine("Beside GlusterFS and a local volume: Gossip.Bench.Peers replicated-volume --help");
    Console.Error.WriteLine("Beside keepalived: Gossip.Bench.Peers floating-address --help");
    return names is ["--help"] ? 0 : 2;
}

if (names.Count == 0) names.AddRange(benchmarks.Keys);
// While it boots, Erlang binds sockets to every address, whatever its settings. And idle-shards counts all traffic on loopback.
// Pods would outlive their hosts, and Nomad and Ray must reach no other machine.
if (!ConvergenceCommand.IsInNamespace && names.Intersect(isolated).Any()) return await ConvergenceCommand.EnterNamespaceAsync(args);

var failed = false;
if (!asTsv) Console.WriteLine(Row.Header);
foreach (var name in names)
{
    Console.Error.WriteLine($"running {name}");
    using var run = new BenchRun(options);
    using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, _ => Abort(run, 130));
    using var terminate = PosixSignalRegistration.Create(PosixSignal.SIGTERM, _ => Abort(run, 143));
    try
    {
        foreach (var line in (await benchmarks[name](run)).SelectMany(row => asTsv ? row.Tsv() : row.Markdown())) Console.WriteLine(line);
    }
    catch (Exception error) when (error is IOException or TimeoutException)
    {
        Console.Error.WriteLine($"{name} failed: {error.Message}");
        failed = true;
    }
}
return failed ? 1 : 0;

// A signal alone does not end the first process of a PID namespace.
static void Abort(BenchRun run, int exitCode)
{
    run.Dispose();
    Environment.Exit(exitCode);
}
