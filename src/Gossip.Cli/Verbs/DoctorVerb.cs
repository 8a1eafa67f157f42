using System.CommandLine;
using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Doctor;
using Gossip.Cli.Setup;
using Gossip.Core.Ports;
using Gossip.Node.Store;

namespace Gossip.Cli.Verbs;

/// <summary>Checks this machine, or says what a data directory holds and what a node would do on it.</summary>
static class DoctorVerb
{
    /// <summary>The exit code for a folder of which something is missing or damaged.</summary>
    const int Damaged = 1;

    public static Command Create()
    {
        var data = new Option<string?>("--data") { Description = "Check this data directory of a stopped node instead of the machine" };
        var keyFile = new Option<string?>("--key-file")
        {
            Description = $"The key that decrypts the directory; default: ${ClusterKey.Variable}, then the installed or local key",
        };
        var json = ServerOption.Json();
        var command = new Command("doctor", """
            Check this machine, or a data directory.

            Checks the container engine, runc, cgroups, kernel features, forwarding,
            the firewall, address ranges, ports, the clock, free disk space, restic and
            your login, and prints a fix for each problem. It uses the options of the
            installed node, or else the defaults of 'gossip init'.
            It changes nothing, except that in a container on cgroup v2 it moves the
            root cgroup's processes into the group 'init', as a node does.
            Exit code: 1 if there is an error, else 0.
            It also shows the version of .NET that this executable runs on, which pods
            the cluster moves by itself, replicas that needlessly share one node, and
            nodes whose pods cannot reach each other.

            With --data it verifies the directory's format, its checksums and that its
            files belong together, and shows what the next start will do.
            Exit code: 0 if it is intact, 1 if data is damaged or missing, 2 if it
            cannot be read as a data directory.

            Examples:
              sudo gossip doctor
              gossip doctor --data /var/lib/gossip --json
            """) { data, keyFile, json };
        command.SetAction(async (parsed, cancel) =>
        {
            if (parsed.GetValue(data) is null)
                return parsed.GetValue(keyFile) is null
                    ? await CheckMachineAsync(parsed.GetValue(json), cancel)
                    : throw new CliFailure("--key-file decrypts a data directory: add --data DIR, or remove --key-file", 2);
            var key = ClusterKey.ReadOrFindKnown(parsed.GetValue(keyFile));
            var check = Look(parsed.GetValue(data)!, key?.Keyring);
            if (parsed.GetValue(json)) Output.Json(ToJson(check).ToJsonString(ResponseJson.Default.Options));
            else foreach (var line in Lines(check)) Output.Line(line);
            return check.Damage.Length > 0 ? Damaged : 0;
        });
        return command;
    }

    static async Task<int> CheckMachineAsync(bool asJson, CancellationToken cancel)
    {
        var paths = NodePaths.Current;
        var installed = InstalledNode.Load(paths) is { HasLeft: false } found ? found : null;
        var node = installed ?? new InstalledNode(RunFlags.None.With("--bind", "0.0.0.0"), ServiceKind.None, OwnsData: false);
        var isRunning = installed is not null && new NodeService(paths, installed).IsRunning;
        var network = isRunning && !node.IsWitness ? await ReadNetworkAsync(node, paths, cancel) : null;
        var findings = await MachineCheck.RunAsync(
            WithClusterRanges(node.AllFlags, network), checksPorts: !isRunning, network?.TunnelPort ?? NetworkStatus.DefaultPort, cancel);
        if (network?.Problems is { } problems) findings = [.. findings, .. NetworkCheck.OfPaths(problems)];
        if (!node.IsWitness) findings = [.. findings, await ResticCheck.RunAsync()];
        findings = [.. findings, DotnetCheck.Run()];
        if (isRunning && !node.IsWitness) findings = [.. findings, .. await CheckMovesAsync(node, paths, cancel)];
        findings = [.. findings, .. await KubeconfigCheck.RunAsync(installed)];
        var isHealthy = findings.All(finding => finding.Status != Severity.Error);
        if (asJson) Output.Json(new DoctorReport(isHealthy, findings), ReportJson.Default.DoctorReport);
        else
            foreach (var finding in findings)
            {
                Output.Line($"{finding.Status.ToString().ToLowerInvariant(),-8} {finding.Check,-11} {finding.Detail}");
                if (finding.Fix.Length > 0) Output.Line($"{"",-8} {"fix:",-11} {finding.Fix}");
            }
        return isHealthy ? 0 : 1;
    }

    static NodeClient Connect(InstalledNode node, NodePaths paths) =>
        new(node.ApiUrl.ToString(), credentials: ApiCredentials.Of(ClusterKey.ReadOrFindKnown(paths.KeyFile)!.Keyring));

    static async Task<IEnumerable<Finding>> CheckMovesAsync(InstalledNode node, NodePaths paths, CancellationToken cancel)
    {
        try
        {
            using var client = Connect(node, paths);
            return RebalanceCheck.Of(await new MoveClient(client).StatusAsync(cancel));
        }
        catch (CliFailure failure)
        {
            Output.Note($"warning: cannot check which pods move: {failure.Message}");
            return [];
        }
    }

    static async Task<NetworkInfo?> ReadNetworkAsync(InstalledNode node, NodePaths paths, CancellationToken cancel)
    {
        try
        {
            using var client = Connect(node, paths);
            return await NetworkInfo.ReadAsync(client, cancel);
        }
        catch (CliFailure failure)
        {
            Output.Note($"warning: assuming default address ranges, because the node does not respond: {failure.Message}");
            return null;
        }
    }

    /// <summary>The ranges are the cluster's, and may be in no option of this node.</summary>
    static RunFlags WithClusterRanges(RunFlags flags, NetworkInfo? network) => network is null
        ? flags
        : flags.With("--pod-range", network.PodRange ?? ClusterRanges.Legacy.Pods.ToString())
            .With("--service-range", network.ServiceRange ?? ClusterRanges.Legacy.Services.ToString());

    static FolderCheck Look(string folder, Keyring? keyring)
    {
        try
        {
            return FolderCheck.Of(folder, keyring);
        }
        catch (StoreFault unusable)
        {
            throw new CliFailure(unusable.Message, 2);
        }
    }

    static IEnumerable<string> Lines(FolderCheck check)
    {
        yield return $"directory   {check.Folder}";
        yield return $"format      {check.Format}";
        yield return "node        "
            + (check.Node ?? (check.Format == 1 ? "unknown: format 1 does not record it" : "unknown: the node file cannot be read"));
        yield return $"log         {Bytes(check.LogBytes)}, {Number(check.LogRecords)} records"
            + (check.TornBytes > 0 ? $"; an unfinished write of {Bytes(check.TornBytes)} at the end will be discarded" : "");
        yield return "snapshot    "
            + (check.SnapshotBytes is { } snapshot ? $"{Bytes(snapshot)}, generation {check.Generation}" : "none");
        var holds = check.Holds;
        yield return $"rows        {Number(holds.Objects)} objects, {Number(holds.Admissions)} admissions, {Number(holds.Slots)} slots, "
            + $"{Number(holds.Summaries)} summaries";
        yield return $"context     {Number(holds.Writers)} writers; "
            + (holds.Uncovered == 0 ? "it covers every row" : $"{Number(holds.Uncovered)} rows are not covered: please report it");
        if (check.Damage.Length == 0) yield return "damage      none";
        foreach (var damage in check.Damage) yield return $"damage      {damage}";
        foreach (var workload in check.RejectedWorkloads) yield return $"warning     this version will not run {workload}";
        var migration = $"migrates to format {StoreFormat.Version} and keeps a copy of the old files";
        yield return "next start  " + (check.Format != 1 ? Words(check.Next)
            : check.Damage.Length == 0 ? migration
            : $"{migration}, then {Words(check.Next)}");
    }

    static string Words(NextStart next) => next switch
    {
        NextStart.GoesOn => "continues where it stopped",
        NextStart.NewWriter => "continues from its last synced write: the node did not stop cleanly, or the directory is a copy",
        NextStart.Resyncs => "keeps the readable data and waits for another node to supply the rest",
        _ => "fails, unless you name a node that has the missing data (gossip run --join HOST:PORT) or accept the loss "
            + "(gossip run --accept-loss)",
    };

    static JsonObject ToJson(FolderCheck check) => new()
    {
        ["folder"] = check.Folder,
        ["format"] = check.Format,
        ["node"] = check.Node,
        ["generation"] = check.Generation,
        ["logBytes"] = check.LogBytes,
        ["logRecords"] = check.LogRecords,
        ["tornBytes"] = check.TornBytes,
        ["snapshotBytes"] = check.SnapshotBytes,
        ["rows"] = new JsonObject
        {
            ["objects"] = check.Holds.Objects,
            ["admissions"] = check.Holds.Admissions,
            ["slots"] = check.Holds.Slots,
            ["summaries"] = check.Holds.Summaries,
            ["uncovered"] = check.Holds.Uncovered,
        },
        ["writers"] = check.Holds.Writers,
        ["damage"] = new JsonArray([.. check.Damage.Select(damage => (JsonNode)damage)]),
        ["rejectedWorkloads"] = new JsonArray([.. check.RejectedWorkloads.Select(workload => (JsonNode)workload)]),
        ["nextStart"] = check.Next.ToString(),
    };

    static string Bytes(long count) => $"{Number(count)} bytes";

    static string Number(long count) => count.ToString("N0", CultureInfo.InvariantCulture);
}
