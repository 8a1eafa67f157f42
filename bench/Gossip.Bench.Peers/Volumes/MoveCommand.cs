using System.CommandLine;
using System.Diagnostics;

namespace Gossip.Bench.Peers.Volumes;

/// <summary>The <c>move</c> command. Its nodes run in namespaces of their own, whose end also ends their pods and mounts.</summary>
static class MoveCommand
{
    const string IsInside = "GOSSIP_BENCH_MOVE";

    public static Task<int> RunAsync(string[] args)
    {
        var gossip = new Option<FileInfo>("--gossip") { Description = "The executable that scripts/release builds", Required = true };
        var size = new Option<int>("--megabytes") { Description = "The data in the volume", DefaultValueFactory = _ => 2_000 };
        var links = new Option<int[]>("--mbit")
        {
            Description = "The link speeds to measure at; 0 for loopback without a limit",
            DefaultValueFactory = _ => [1_000, 0],
            AllowMultipleArgumentsPerToken = true,
        };
        var command = new Command("move", "Measure a pod's downtime in 'gossip volume move', beside stopping it, rsync and starting it.")
        {
            gossip.AcceptExistingOnly(), size, links,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            if (Environment.GetEnvironmentVariable(IsInside) is null) return await EnterNamespaceAsync(args, cancel);
            Console.WriteLine(Row.Header);
            foreach (var mbit in parsed.GetValue(links)!)
            {
                using var run = new BenchRun(new BenchOptions());
                var row = await new MoveBench(run, parsed.GetValue(gossip)!.FullName).RunAsync(parsed.GetValue(size), mbit);
                foreach (var line in row.Markdown()) Console.WriteLine(line);
            }
            return 0;
        });
        return new RootCommand { command }.Parse(args).InvokeAsync();
    }

    static async Task<int> EnterNamespaceAsync(string[] args, CancellationToken cancel)
    {
        if (!Environment.IsPrivilegedProcess)
        {
            Console.Error.WriteLine("Run this as root: it creates namespaces and mounts volumes.");
            return 2;
        }
        const string Setup = """PATH=$PATH:/usr/sbin:/sbin; ip link set lo up && "$@"; exit""";
        var start = new ProcessStartInfo(
            "unshare", ["--net", "--pid", "--kill-child", "--mount-proc", "bash", "-c", Setup, "bash", .. HostProcess.Self, .. args]);
        var temporary = Directory.CreateTempSubdirectory("gossip-move-");
        (start.Environment[IsInside], start.Environment["TMPDIR"]) = ("1", temporary.FullName);
        using var inner = Process.Start(start)!;
        using var interrupt = cancel.Register(inner.Kill);
        await inner.WaitForExitAsync(CancellationToken.None);
        temporary.Delete(recursive: true);
        return inner.ExitCode;
    }
}
