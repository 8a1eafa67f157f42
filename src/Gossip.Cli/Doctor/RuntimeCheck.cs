using Gossip.Cli.Setup;
using Gossip.Runtimes.Docker;
using Gossip.Runtimes.Oci;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Volumes.Replication;

namespace Gossip.Cli.Doctor;

/// <summary>Whether pods can run: containers on an engine, and isolated processes.</summary>
static class RuntimeCheck
{
    public static async Task<IReadOnlyList<Finding>> EnginesAsync(IReadOnlyList<Uri> endpoints, CancellationToken cancel)
    {
        List<Finding> findings = [];
        foreach (var endpoint in endpoints)
        {
            var report = await EngineCheck.RunAsync(endpoint, cancel);
            if (report.Name.Length > 0) findings.Add(Finding.Ok("engine", $"{report.Name} {report.Version}, API {report.ApiVersion}"));
            findings.AddRange(report.Problems.Select(one =>
                new Finding("engine", one.IsFatal ? Severity.Error : Severity.Warning, one.Problem, one.Fix)));
        }
        return findings;
    }

    /// <param name="isRequired">The user asked for it, so its lack is an error.</param>
    public static IReadOnlyList<Finding> Oci(string data, bool isRequired) => OciSupport.Check(data, IsolationTools.Runc) is { } problem
        ? [new("images", isRequired ? Severity.Error : Severity.Warning, $"the OCI runtime cannot run: {problem.Cause}", problem.Fix)]
        : [Finding.Ok("images", "run on runc and overlayfs, without an engine")];

    public static Finding ReplicatedVolumes()
    {
        if (ReplicaPrograms.Missing() is [_, ..] missing)
            return Finding.Warning(
                "volumes", $"replicated volumes need {string.Join(", ", missing)}", $"{ReplicaPrograms.Install}. Then restart the node.");
        try
        {
            return ErrorTrap.IsSupported() ? Finding.Ok("volumes", "can be replicated") : Finding.Warning("volumes", ErrorTrap.Missing);
        }
        catch (IOException failed)
        {
            return Finding.Warning("volumes", $"replicated volumes need QEMU, which does not run: {failed.Message}", "Install it again.");
        }
    }

    public static async Task<IReadOnlyList<Finding>> IsolationAsync()
    {
        if (!OperatingSystem.IsLinux())
            return [Finding.Warning("runc", "process pods run on Linux only", "Add a Linux node to the cluster for them.")];
        var (support, runc) = (IsolationTools.Support, await RuncVersionAsync());
        if (support.Problem is { } problem)
        {
            var detail = $"no process pods can run{(runc is null ? "" : $" with {runc}")}: {problem}";
            return [Finding.Error("runc", detail, support.Advice + ".")];
        }
        var cgroups = IsolationTools.FindGroups("/") is { IsUnified: true } ? "v2" : "v1";
        return
        [
            Finding.Ok("runc", $"{runc} ran an isolated test container"),
            support.LimitsProblem is { } missing
                ? Finding.Warning("cgroups", missing)
                : Finding.Ok("cgroups", $"{cgroups} with cpu, memory and pids"),
        ];
    }

    static async Task<string?> RuncVersionAsync()
    {
        if (IsolationTools.Runc is not { } runc) return null;
        try
        {
            return (await SystemCommand.RunAsync(runc, "--version")).Split('\n')[0].Replace(" version", "", StringComparison.Ordinal);
        }
        catch (CliFailure)
        {
            return runc; // the test container's error says more
        }
    }
}
