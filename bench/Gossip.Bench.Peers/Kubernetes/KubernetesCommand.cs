using System.CommandLine;
using System.Diagnostics;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>The <c>kubernetes</c> command. It runs each system in turn, in namespaces without a way out.</summary>
static class KubernetesCommand
{
    const string Gossip = "gossip", Kubernetes = "kubernetes", IsInside = "GOSSIP_BENCH_HAS_BRIDGE";

    const string Setup = """
        PATH=$PATH:/usr/sbin:/sbin
        ip link set lo up && ip link add bridge0 address 02:00:00:00:00:fe type bridge && ip address add 10.0.0.254/24 dev bridge0 &&
        ip link set bridge0 up && "$@"; exit
        """;

    public static Task<int> RunAsync(string[] args)
    {
        var gossip = new Option<FileInfo>("--gossip") { Description = "The executable that scripts/release builds", Required = true };
        var programs = new Option<DirectoryInfo>("--kubernetes")
        {
            Description = "The directory with etcd, kubelet and the kube-* programs",
            DefaultValueFactory = _ => new("/opt/gossip-tools/kubernetes/bin"),
        };
        var rows = Convergence.ConvergenceCommand.Choice("--rows", "The measurements to take", Measurements.Rows);
        var systems = Convergence.ConvergenceCommand.Choice("--systems", "The systems to measure", [Gossip, Kubernetes]);
        var runs = new Option<int>("--runs") { Description = "New clusters for each row and system", DefaultValueFactory = _ => 1 };
        var quick = new Option<bool>("--quick") { Description = "A tenth of the nodes and pods, to check that the benchmark works" };
        var command = new Command(Kubernetes, "Measure placement, pod starts, a rollout, idle cost and failover beside Kubernetes.")
        {
            gossip.AcceptExistingOnly(), programs.AcceptExistingOnly(), rows, systems, runs, quick,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            if (!HasBridge) return await EnterNamespaceAsync(args, cancel);
            List<(string What, string Unit, string System, double Value)> samples = [];
            foreach (var row in parsed.GetValue(rows)!)
                foreach (var system in Enumerable.Repeat(parsed.GetValue(systems)!, parsed.GetValue(runs)).SelectMany(all => all))
                {
                    var path = system == Gossip ? parsed.GetValue(gossip)!.FullName : parsed.GetValue(programs)!.FullName;
                    Console.Error.WriteLine($"running {row} on {system}");
                    await new Measurements(system, path, parsed.GetValue(quick), (what, unit, value) =>
                    {
                        samples.Add((what, unit, system, value));
                        Console.Error.WriteLine($"{what}\t{system}\t{value:0.###} {unit}");
                    }).TakeAsync(row);
                }
            Print(samples);
            return 0;
        });
        return new RootCommand { command }.Parse(args).InvokeAsync();
    }

    static void Print(List<(string What, string Unit, string System, double Value)> samples)
    {
        Console.WriteLine(Row.Header);
        foreach (var group in samples.GroupBy(sample => (sample.What, sample.Unit)))
        {
            var medians = group.GroupBy(sample => sample.System, sample => sample.Value)
                .ToDictionary(its => its.Key, its => Row.Percentile(its, 50));
            Result[] peers = medians.TryGetValue(Kubernetes, out var theirs) ? [new("Kubernetes", theirs)] : [];
            if (!medians.TryGetValue(Gossip, out var ours)) continue;
            foreach (var line in new Row(group.Key.What, group.Key.Unit, ours, peers).Markdown()) Console.WriteLine(line);
        }
    }

    public static bool HasBridge => Environment.GetEnvironmentVariable(IsInside) is not null;

    public static async Task<int> EnterNamespaceAsync(string[] args, CancellationToken cancel)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            Console.Error.WriteLine("Run this as root: it creates network namespaces and containers.");
            return 2;
        }
        var start = new ProcessStartInfo(
            "unshare", ["--net", "--pid", "--kill-child", "--mount-proc", "bash", "-c", Setup, "bash", .. HostProcess.Self, .. args]);
        start.Environment[IsInside] = "1";
        using var inner = Process.Start(start)!;
        using var interrupt = cancel.Register(inner.Kill);
        await inner.WaitForExitAsync(CancellationToken.None);
        return inner.ExitCode;
    }
}
