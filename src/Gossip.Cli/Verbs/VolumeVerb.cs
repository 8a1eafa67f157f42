using System.CommandLine;
using System.Diagnostics;
using System.Text.Json.Nodes;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Storage;
using Gossip.Kubernetes.Draining;
using Gossip.Kubernetes.Kinds.Showing;

namespace Gossip.Cli.Verbs;

/// <summary>The volumes of PersistentVolumeClaims.</summary>
static class VolumeVerb
{
    static readonly TimeSpan ProgressGap = TimeSpan.FromMilliseconds(100);

    public static Command Create()
    {
        var (server, json) = (ServerOption.Create(), ServerOption.Json());
        var ns = new Option<string?>("--namespace", "-n") { Description = "The namespace; default: any" };
        server.Recursive = json.Recursive = ns.Recursive = true;
        var list = new Command("list", """
            List the claims with their size, use, node, pods and last backup.

            SURVIVES LOSS names the machines without which the volume's pods would not
            run. The reasons, and each volume's problems, follow the table.
            """);
        var command = new Command("volume", """
            List volumes, copy files in and out, and move them.

            Examples:
              gossip volume list
              gossip volume cp data-db-0:/ ./data
              gossip volume move data-db-0 node-2
            """) { ns, server, json, list, Copy(ns, server, json), Move(ns, server, json), VolumePromoteVerb.Create(ns, server, json) };
        command.SetAction(ListAsync);
        list.SetAction(ListAsync);
        return command;

        async Task<int> ListAsync(ParseResult parsed, CancellationToken cancel)
        {
            using var client = server.Connect(parsed);
            var volumes = await VolumeInfo.ListAsync(client, parsed.GetValue(ns), null, cancel) ?? throw VolumeInfo.NotServed(client);
            if (parsed.GetValue(json)) Print(new JsonArray([.. volumes.Select(volume => volume.Json.DeepClone())]));
            else if (volumes.Length == 0) Output.Note("no volumes: a PersistentVolumeClaim or a Compose volume creates one");
            else Show(volumes);
            return 0;
        }
    }

    static Command Copy(Option<string?> ns, Option<string> server, Option<bool> json)
    {
        var source = new Argument<string>("SOURCE") { Description = "CLAIM:PATH, a local path, or - for a tar archive on standard input" };
        var target = new Argument<string>("TARGET") { Description = "A local path, CLAIM:PATH, or - for a tar archive on standard output" };
        var node = new Option<string?>("--node") { Description = "Where to create the volume of a claim that has none yet" };
        var command = new Command("cp", """
            Copy a file or directory into or out of a volume.

            Needs no pod. Keeps modes, times and links, and owners where it runs as root.
            If TARGET is a directory, the copy is put into it. A SOURCE that ends in /.
            stands for the directory's contents.

            Examples:
              gossip volume cp data-db-0:/ ./data
              gossip volume cp ./site/. shop/uploads:/
              gossip volume cp uploads:/images - | gzip >images.tar.gz
            """) { source, target, node };
        command.SetAction(async (parsed, cancel) =>
        {
            var (from, to) = (parsed.GetValue(source)!, parsed.GetValue(target)!);
            var (isOut, isJson) = (InVolume(from) is not null, parsed.GetValue(json));
            if (isOut == InVolume(to) is not null || from.Length == 0 || to.Length == 0)
                throw new CliFailure("one of SOURCE and TARGET must be CLAIM:PATH, and the other a local path, such as ./data", 2);
            if (isOut && parsed.GetValue(node) is not null) throw new CliFailure("--node is only for copying into a volume", 2);
            if (to == VolumeCopy.Standard && (isJson || !Output.IsRedirected))
                throw new CliFailure("- writes a tar archive: send it to a file or a pipe, and leave out --json", 2);
            var (name, path) = InVolume(isOut ? from : to)!.Value;
            using var client = server.Connect(parsed, Timeout.InfiniteTimeSpan);
            var claim = await VolumeInfo.FindAsync(client, name, parsed.GetValue(ns), cancel);
            var result = await StatusLine.ShowAsync(show =>
            {
                var clock = Stopwatch.StartNew();
                var copy = new VolumeCopy(client, claim, path, isOut ? to : from, bytes =>
                {
                    if (clock.Elapsed < ProgressGap) return;
                    clock.Restart();
                    show($"copying: {VolumeMove.Size(bytes)}");
                });
                return isOut ? copy.DownloadAsync(cancel) : copy.UploadAsync(parsed.GetValue(node), cancel);
            }, isJson);
            foreach (var skipped in result.Texts("skipped")) Output.Note($"warning: {skipped} is a device or pipe: skipped");
            var (files, size) = ((long)result["files"]!, VolumeMove.Size((long)result["bytes"]!));
            if (isJson) Print(result);
            else if (to != VolumeCopy.Standard) Output.Line($"{files} {(files == 1 ? "file" : "files")} ({size}) copied to {to}");
            return 0;
        });
        return command;
    }

    static Command Move(Option<string?> ns, Option<string> server, Option<bool> json)
    {
        var claim = new Argument<string>("CLAIM") { Description = "The claim, as NAME or NAMESPACE/NAME" };
        var node = new Argument<string>("NODE") { Description = "The node that is to have it" };
        var deleteFiles = DrainVerb.DeleteFilesOption();
        var command = new Command("move", """
            Move a volume and its pods to another node.

            Copies it while the pods run, and stops them only for the last changes. Claims
            that a pod mounts together move together. If it is interrupted, the volume is
            whole on one of the two nodes.

            Examples:
              gossip volume move data-db-0 node-2
              gossip volume move shop/uploads node-3 --json
            """) { claim, node, deleteFiles };
        command.SetAction(async (parsed, cancel) =>
        {
            var (name, target) = (parsed.GetValue(claim)!, parsed.GetValue(node)!);
            if (target.Length == 0) throw new CliFailure("NODE is empty: name one of 'gossip members'", 2);
            using var client = server.Connect(parsed, Timeout.InfiniteTimeSpan);
            var path = await VolumeInfo.FindAsync(client, name, parsed.GetValue(ns), cancel);
            if (!parsed.GetValue(deleteFiles)) await EmptyDirCheck.BeforeMoveAsync(client.Api, path, target, cancel);
            var results = await VolumeMover.MoveAsync(client, path, $"node={Uri.EscapeDataString(target)}", parsed.GetValue(json), cancel);
            if (parsed.GetValue(json)) Print(results);
            else if (results.Count == 0) Output.Line($"volume/{name} is already on {target}");
            else
                foreach (var result in results)
                    foreach (var moved in result.Texts("claims"))
                        Output.Line($"volume/{moved} moved from {result.Text("from")} to {target}");
            return 0;
        });
        return command;
    }

    /// <summary>Null for a local path: one that starts with a dot, a slash or a Windows drive, or has no colon.</summary>
    static (string Claim, string Path)? InVolume(string text) =>
        text.Split(':', 2) is [[not ('.' or '/' or '\\'), ..] claim, var path] && !(OperatingSystem.IsWindows() && claim.Length == 1)
            ? (claim, path)
            : null;

    static void Print(JsonNode json) => Output.Json(json.ToJsonString(ResponseJson.Default.Options));

    static void Show(VolumeInfo[] volumes)
    {
        Screen.Draw(Table(volumes).Draw());
        foreach (var volume in volumes)
            foreach (var problem in SurvivalInfo.ProblemsOf(volume.Json))
                Output.Note($"warning: {volume}: {problem.Message}");
        // That a local volume is lost with its node needs no line.
        var replicated = volumes.Where(volume => volume.IsReplicated);
        foreach (var line in SurvivalInfo.Explain(replicated.Select(volume => (volume.ToString(), SurvivalInfo.RisksOf(volume.Json)))))
            Output.Note(line);
    }

    static TextTable Table(VolumeInfo[] volumes)
    {
        var table = new TextTable(
            "NAMESPACE", "NAME", "STATUS", "SIZE", "USED", "NODE", "REPLICA", "PODS", "LAST BACKUP", "FULL", "SURVIVES LOSS");
        foreach (var volume in volumes)
        {
            var json = volume.Json;
            table.Add(
                volume.Namespace, volume.Name, StatusOf(json),
                (long?)json["size"] is > 0 and var size ? VolumeMove.Size(size) : "-",
                (long?)json["used"] is { } used ? VolumeMove.Size(used) : "-",
                (string?)json["node"] ?? "-", (string?)json["replica"] ?? "-",
                volume.Pods.Length > 0 ? string.Join(",", volume.Pods) : "-",
                json["lastBackup"] is { } time ? $"{Ages.Since(time, DateTimeOffset.UtcNow)} ago" : "never",
                json["usedPercent"] is { } percent ? $"{percent}%" : "-",
                SurvivalInfo.CellOf((bool?)json["survivesNodeLoss"], SurvivalInfo.RisksOf(json)));
        }
        return table;
    }

    /// <summary>With the problems that the status itself does not imply.</summary>
    static Cell StatusOf(JsonNode volume)
    {
        var further = SurvivalInfo.ProblemsOf(volume).Select(problem => problem.Reason).Except(["ReplicaDown", "NotInSync", "NodeDown"]);
        var words = further.Prepend(volume.Text("status")).Distinct().ToList();
        // The API keeps Bound, from which a restore and 'gossip leave' learn that the claim is on a running node.
        if (words.Contains("Restoring")) words.Remove("Bound");
        var text = string.Join(",", words);
        return new Cell(text, text == "Bound" ? Tone.Good : volume.Text("status") is "Lost" or "NodeDown" ? Tone.Bad : Tone.Waiting);
    }
}
