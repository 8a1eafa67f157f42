using System.CommandLine;
using System.Diagnostics;

namespace Gossip.Bench.Peers.Kubernetes;

/// <summary>The <c>kubernetes</c> command. It runs each system in turn, in namespaces without a way out.</summary>
static class KubernetesCommand
{
    const string IsInside = "GOSSIP_BENCH_HAS_BRIDGE";

    const string Setup = """
        PATH=$PATH:/usr/sbin:/sbin
        ip link set lo up && ip link add bridge0 address 02:00:00:00:00:fe type bridge && ip address add 10.0.0.254/24 dev bridge0 &&
        ip link set bridge0 up && "$@"; exit
        """;

    public static Task<int> RunAsync(string[] args)
    {
        var options = new KubernetesOptions();
        var command = options.Command();
        command.SetAction(async (parsed, cancel) =>
        {
            if (options.Problem(parsed) is { } problem)
            {
                Console.Error.WriteLine(problem);
                return 2;
            }
            if (!HasBridge) return await EnterNamespaceAsync(args, cancel);
            var comparison = new Comparison(options.Systems(parsed), parsed.GetValue(options.Runs));
            foreach (var row in parsed.GetValue(options.Rows)!)
                await comparison.MeasureAsync(row, options.NodesOf(row, parsed), options.PodsOf(parsed));
            comparison.Print();
            return comparison.HasFailed ? 1 : 0;
        });
        return new RootCommand { command }.Parse(args).InvokeAsync();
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
