using Gossip.Cli.Display;
using Gossip.Cli.Setup;
using Gossip.Core.Ports;
using Gossip.Node;
using Gossip.Node.Store;

namespace Gossip.Cli.Doctor;

/// <summary>Whether a node with certain options would work on this machine. It leaves nothing behind.</summary>
static class MachineCheck
{
    static readonly Finding NotLinux = Finding.Warning(
        "system", "not Linux, so a node has no pod network; kernel and firewall are not checked",
        "Run nodes that need Services on Linux, for example in WSL 2 or a virtual machine.");

    /// <param name="checksPorts">False where the node runs already and holds them.</param>
    public static async Task<IReadOnlyList<Finding>> RunAsync(RunFlags flags, bool checksPorts, int tunnelPort, CancellationToken cancel)
    {
        var node = SetupPlan.Validate(flags.Words);
        var ports = checksPorts ? PortCheck.Run(node) : [Finding.Ok("ports", "in use by this machine's node")];
        var data = flags["--data"] ?? NodePaths.Current.DefaultData;
        if (node.Options.IsWitness)
            return [Finding.Ok("witness", "needs no runtime and no pod network"), .. ports, ClockCheck.Run(), DiskCheck.Run(data)];
        var isRoot = OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess;
        var hasKernelNetwork = isRoot && flags["--network"] is (null or "auto" or "kernel");
        Task<IReadOnlyList<Finding>>[] checks =
        [
            RuntimeCheck.EnginesAsync(node.Engines, cancel),
            node.UsesOci
                ? Task.Run(() => RuntimeCheck.Oci(data, flags["--oci"] == "on"), cancel)
                : Task.FromResult<IReadOnlyList<Finding>>([]),
            flags["--process-isolation"] == "none"
                ? Task.FromResult<IReadOnlyList<Finding>>([Finding.Ok("runc", "not used for process pods: --process-isolation none")])
                : Task.Run(RuntimeCheck.IsolationAsync, cancel),
            hasKernelNetwork ? NetworkAsync(flags, node, tunnelPort) : Task.FromResult<IReadOnlyList<Finding>>([]),
        ];
        List<Finding> findings = isRoot ? [] : !OperatingSystem.IsLinux() ? [NotLinux] :
        [
            Finding.Warning(
                "user", "not root on Linux, so a node has no pod network between machines; kernel and firewall are not checked",
                "Run this with sudo."),
        ];
        if (node is { Engines.Count: 0, UsesOci: false })
            findings.Add(flags["--docker"] == "none"
                ? Finding.Ok("engine", "not used: --docker none")
                : Finding.Warning("engine", "none found, so pods with images cannot run", "Remove --oci off, or install Docker."));
        findings.AddRange((await Task.WhenAll(checks)).SelectMany(found => found));
        findings.AddRange(ports);
        findings.Add(ClockCheck.Run());
        findings.Add(DiskCheck.Run(data));
        if (isRoot) findings.Add(RuntimeCheck.ReplicatedVolumes());
        if (NodeService.Detect() == ServiceKind.Systemd) findings.AddRange(VpnCheck.Run(BootNeeds.Of(flags, LocalAddress.All())));
        findings.Add(SqliteItemStore.SelfTest() is { } problem
            ? Finding.Warning("queues", $"large backlogs cannot be stored on disk: {problem}")
            : Finding.Ok("queues", "SQLite works, so large backlogs are stored on disk"));
        return findings;
    }

    /// <summary>Before a node is installed. Its plan has checked the ports, and it starts despite any other problem.</summary>
    public static async Task WarnAsync(RunFlags flags, CancellationToken cancel)
    {
        var findings = await RunAsync(flags, checksPorts: false, NetworkStatus.DefaultPort, cancel);
        foreach (var problem in findings.Where(finding => finding.Status != Severity.Ok))
        {
            Output.Note($"warning: {problem.Check}: {problem.Detail}");
            Output.Note($"  {problem.Fix}");
        }
    }

    static async Task<IReadOnlyList<Finding>> NetworkAsync(RunFlags flags, NodeHost.Settings node, int tunnelPort)
    {
        var needsWireGuard = await NetworkCheck.NeedsWireGuardAsync(node.Options, NetworkCheck.ResolveAsync);
        return
        [
            .. await KernelCheck.RunAsync(flags.Has("--encrypt"), needsWireGuard),
            KernelCheck.Forwarding(),
            .. await NetworkCheck.RunAsync(flags, node, needsWireGuard, tunnelPort),
        ];
    }
}
