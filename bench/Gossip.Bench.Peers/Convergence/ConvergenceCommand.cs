using System.CommandLine;
using System.ComponentModel;
using System.Diagnostics;

namespace Gossip.Bench.Peers.Convergence;

/// <summary>The <c>convergence</c> command. It starts itself again in a network namespace of its own, and measures there.</summary>
static class ConvergenceCommand
{
    const string IsInside = "GOSSIP_BENCH_IN_NAMESPACE";

    // The nodes run without root, because a root node takes over its namespace's firewall, which sixteen cannot share.
    // The veth pair carries nothing: the Lidgren transport needs a device beside loopback.
    const string Setup = """
        PATH=$PATH:/usr/sbin:/sbin
        ip link set lo up && ip link add v0 type veth peer name v1 && ip addr add 10.99.0.1/24 dev v0 &&
        ip link set v0 up && ip link set v1 up && exec unshare --map-user=65534 --map-group=65534 "$@"
        """;

    public static bool IsInNamespace => Environment.GetEnvironmentVariable(IsInside) is not null;

    public static Task<int> RunAsync(string[] args)
    {
        var executable = new Option<FileInfo>("--gossip") { Description = "The gossip executable, as scripts/release builds it" };
        var flags = new Option<string>("--gossip-flags") { Description = "More options for 'gossip run', as --gossip-flags='--a b'" };
        var rows = Choice("--rows", "The measurements to take", ConvergenceRun.Rows);
        var systems = Choice("--systems", "The systems to measure", [Figures.Gossip, Figures.Serf, Figures.Akka]);
        var nodes = new Option<int>("--nodes") { Description = "Processes in a cluster, 2 to 200", DefaultValueFactory = _ => 16 };
        var quick = new Option<bool>("--quick") { Description = "Few samples and short waits, to check that the benchmark works" };
        var command = new Command("convergence", "Measure a cluster of real processes beside serf and Akka.DistributedData.")
        {
            executable.AcceptExistingOnly(), flags, rows, systems, nodes, quick,
        };
        command.SetAction(async (parsed, cancel) =>
        {
            if (parsed.GetValue(nodes) is < 2 or > 200) return Fail("--nodes must be from 2 to 200");
            if (parsed.GetValue(executable) is null && parsed.GetValue(systems)!.Contains(Figures.Gossip))
                return Fail("--gossip PATH is required. Build the executable with scripts/release");
            if (!IsInNamespace) return await EnterNamespaceAsync(args);
            var run = new ConvergenceRun(parsed.GetValue(nodes), parsed.GetValue(quick), parsed.GetValue(rows)!)
            {
                Executable = parsed.GetValue(executable)?.FullName ?? "",
                Flags = (parsed.GetValue(flags) ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries),
            };
            return await run.RunAsync(parsed.GetValue(systems)!, cancel) ? 0 : 1;
        });
        return new RootCommand { command }.Parse(args).InvokeAsync();
    }

    /// <summary>Starts this program again with the arguments, in namespaces of its own.</summary>
    public static async Task<int> EnterNamespaceAsync(string[] args)
    {
        // With a PID namespace too, the kernel ends every node when this program ends, however it does.
        var start = new ProcessStartInfo("unshare",
            ["--map-root-user", "--net", "--pid", "--kill-child", "--mount-proc", "sh", "-c", Setup, "sh", .. HostProcess.Self, .. args]);
        start.Environment[IsInside] = "1";
        // Inside, this user has another id. Its directories would be in the way of the user who really has that id.
        var temporary = Directory.CreateTempSubdirectory("gossip-convergence-");
        start.Environment["TMPDIR"] = temporary.FullName;
        try
        {
            using var inner = Process.Start(start)!;
            await inner.WaitForExitAsync();
            return inner.ExitCode;
        }
        catch (Win32Exception missing)
        {
            return Fail($"cannot run unshare: {missing.Message}. The benchmark needs Linux, util-linux and iproute2");
        }
        finally
        {
            temporary.Delete(recursive: true);
        }
    }

    public static Option<string[]> Choice(string name, string description, string[] all) => new Option<string[]>(name)
    {
        Description = description,
        AllowMultipleArgumentsPerToken = true,
        DefaultValueFactory = _ => all,
    }.AcceptOnlyFromAmong(all);

    static int Fail(string message)
    {
        Console.Error.WriteLine(message);
        return 2;
    }
}
