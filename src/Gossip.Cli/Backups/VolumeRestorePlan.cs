using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Cli.Storage;
using Gossip.Core.Kinds;
using Gossip.Core.Tables.Claims;
using Gossip.Formats;
using Gossip.Formats.Compose.Lookup;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Backups;

/// <summary>Decides what becomes of each volume of a backup, and then fills them. Their claims keep pods away until that is done.</summary>
/// <param name="existing">What to do with a claim that has a volume: keep, replace, or null if the user has not said.</param>
sealed class VolumeRestorePlan(NodeClient node, BackupClient client, BackupIndex index, string? existing)
{
    /// <param name="Document">The claim as it is to be.</param>
    /// <param name="Present">The claim that the cluster has, if it stays.</param>
    /// <param name="Saved">Null if the backup lacks the files.</param>
    sealed record Step(string Claim, JsonObject Document, JsonObject? Present, SavedVolume? Saved);

    /// <summary>Ends the mark of a claim that had files of its own, until they are replaced.</summary>
    const string Replacing = " replacing";

    readonly List<Step> steps = [];

    /// <summary>Claims of a node's path that the cluster has, and that the user sends to another node.</summary>
    readonly List<Step> movedPaths = [];

    /// <summary>Claims that have their files and are still marked, with their nodes.</summary>
    readonly List<(string Claim, string Node)> filled = [];

    /// <summary>Claims of nodes that are gone. They are deleted, and created again on another node.</summary>
    readonly List<string> stranded = [];

    /// <summary>The objects to write. Claims that the cluster has already are left out.</summary>
    public List<JsonObject> Documents { get; } = [];

    /// <summary>What was done with each volume, or would be.</summary>
    public JsonArray Outcomes { get; } = [];

    public List<string> Failures { get; } = [];

    /// <summary>The claims that it deletes and creates again itself.</summary>
    public IEnumerable<JsonObject> Recreated =>
        steps.Concat(movedPaths).Where(step => stranded.Contains(step.Claim)).Select(step => step.Document);

    /// <summary>The volumes that have yet to get their files.</summary>
    public IEnumerable<PlannedFill> Fills =>
        from step in steps
        where step.Saved is not null && !IsFilled(step)
        let uid = step.Present.Below("metadata", "uid").AsText()
        select new PlannedFill(
            step.Saved!, HasFiles(step.Present) ? (uid, ClaimDocuments.NodeOf(step.Present!)) : null, stranded.Contains(step.Claim));

    /// <summary>The claims that the cluster has.</summary>
    public static async Task<Dictionary<string, JsonObject>> PresentAsync(NodeClient node, CancellationToken cancel) =>
        (await node.GetAsync("api/v1/persistentvolumeclaims", cancel)).Items("items").OfType<JsonObject>()
            .DistinctBy(ClaimDocuments.NameOf).ToDictionary(ClaimDocuments.NameOf);

    /// <summary>Changes nothing.</summary>
    /// <param name="only">The claims to restore, without other objects; empty for everything.</param>
    /// <exception cref="CliFailure">A volume would be overwritten unasked, or no node can take it.</exception>
    public void Check(
        ClusterBackup backup, string[] only, Dictionary<string, JsonObject> present, TargetNode[] nodes,
        IReadOnlyDictionary<string, string> successors)
    {
        var saved = index.Volumes.ToDictionary(volume => volume.Claim);
        if (only.FirstOrDefault(claim => !saved.ContainsKey(claim)) is { } unknown)
            throw new CliFailure($"backup {index.Id} has no whole volume {unknown}. It has: {string.Join(", ", saved.Keys.Take(30))}", 2);
        var settled = present.Where(one => nodes.Any(live => live.Name == ClaimDocuments.NodeOf(one.Value)))
            .ToDictionary(one => one.Key, one => ClaimDocuments.NodeOf(one.Value));
        var oldNodes = new Dictionary<string, string>(StringComparer.Ordinal);
        List<string> live = [];
        foreach (var document in backup.Documents.Where(ClaimDocuments.IsClaim))
        {
            var claim = ClaimDocuments.NameOf(document);
            var (files, held) = (saved.GetValueOrDefault(claim), present.GetValueOrDefault(claim));
            if (only.Length > 0 ? !only.Contains(claim) : files is null && !index.MissingVolumes.Contains(claim)) continue;
            var hasVolume = held.Below("spec", "volumeName").AsText().Length > 0;
            if (hasVolume && WhyKept(held!, files, only.Length > 0) is { } why)
            {
                Add(claim, ClaimDocuments.NodeOf(held!), why);
                continue;
            }
            if (hasVolume && WhyNotReplaced(held!, existing) is { } obstacle)
                throw new CliFailure($"claim {claim} cannot be restored, and nothing was changed.", 2, obstacle);
            if (hasVolume && held!.Annotation(ClaimRestore.Unfinished).Length == 0 && existing is null) live.Add(claim);
            if (hasVolume && !settled.ContainsKey(claim)) stranded.Add(claim);
            if (!settled.ContainsKey(claim)) oldNodes[claim] = files?.Node ?? ClaimDocuments.NodeOf(document);
            else if (Array.Find(nodes, one => one.Name == settled[claim])!.Problem is { } problem) throw new CliFailure(problem, 2);
            steps.Add(new Step(claim, document, stranded.Contains(claim) ? null : held, files));
        }
        if (live.Count > 0)
            throw new CliFailure($"the cluster already has volumes for {string.Join(", ", live.Take(30))}. Nothing was changed.", 2,
                "Pass '--existing-volumes replace' to roll them back to the backup, or '--existing-volumes keep' to leave them.");
        if (only.Length > 0) WarnOfPins(backup, oldNodes.Keys, nodes);
        foreach (var others in Companions(backup.Documents, saved.Keys.Concat(index.MissingVolumes), only))
            Output.Note($"warning: pods use this volume together with {others}. If their data must match, pass --volume for those too");
        if (only.Length == 0) PlaceNodePaths(backup, present, settled, nodes, successors);
        EmptyDirectories.Prepare(backup.Documents, saved.Keys, present);
        var placement = new VolumePlacement(nodes, successors);
        foreach (var step in steps.Where(step => step.Present is null))
            if (placement.LimitRequest(step.Document, step.Saved?.Size ?? 0) is { } warning) Output.Note(warning);
        foreach (var kept in Outcomes) placement.Keep(kept.Text("node"));
        placement.Place(backup.Documents, oldNodes, settled);
        foreach (var step in movedPaths) ClaimDocuments.Bind(step.Document, settled[step.Claim]);
        foreach (var note in only.Length == 0 ? placement.Notes : []) Output.Note(note);
        foreach (var step in steps) Mark(step.Document);
        Documents.AddRange(backup.Documents.Where(document => ClaimDocuments.IsClaim(document)
            ? steps.Find(step => step.Document == document) is { } step
                ? step.Present is null && !stranded.Contains(step.Claim)
                : only.Length == 0 && !present.ContainsKey(ClaimDocuments.NameOf(document))
            : only.Length == 0 || IsNamespaceOf(document, only.Where(claim => !present.ContainsKey(claim)))));
    }

    /// <summary>Call it just before the first change: reading a backup takes long enough for a node to return.</summary>
    /// <exception cref="CliFailure">A claim that would be deleted has files on a running node.</exception>
    public async Task CheckStrandedAsync(CancellationToken cancel)
    {
        string[] claims = [.. steps.Select(step => step.Claim).Intersect(stranded)];
        if (claims.Length == 0) return;
        foreach (var volume in await VolumeInfo.ListAsync(node, null, null, cancel, measures: false) ?? [])
            if (claims.Contains(volume.ToString()) && WhyNotDeleted(volume) is { } why)
                throw new CliFailure($"claim {volume} cannot be restored now, and nothing was changed.", 2, why);
    }

    /// <summary>Deleting a claim erases its copies on running nodes before the new files are anywhere. Null if it has none.</summary>
    public static string? WhyNotDeleted(VolumeInfo volume) =>
        volume.Json.Text("status") is "Bound" or "Degraded" ? $"It is on node {volume.Node}, which runs: run the restore again."
        : volume.Replica.Length > 0 ? $"Node {volume.Replica} has a current copy. Run the restore again when that node has taken over."
        : null;

    /// <summary>Why a claim that has a volume cannot be filled, with the remedy; null if it can.</summary>
    public static string? WhyNotReplaced(JsonObject held, string? existing) =>
        held.Below("spec", "volumeName").AsText() is var volume && volume != LocalVolumes.Prefix + held.Below("metadata", "uid").AsText()
            ? $"It uses your PersistentVolume {volume}. Pass '--existing-volumes keep', or delete the claim first."
        : held.Annotation(ClaimRestore.Unfinished).EndsWith(Replacing, StringComparison.Ordinal) && existing != "replace"
            ? "An interrupted restore was replacing its files. Pass '--existing-volumes replace' to finish that. To keep what it has "
                + $"now, which in a replicated volume may be only a part, remove its annotation {ClaimRestore.Unfinished}."
        : (held.Below("status", "conditions") as JsonArray ?? []).Any(one => one.Below("type").AsText() == "Replicated"
            && one.Below("message").AsText().Contains("gossip volume promote", StringComparison.Ordinal))
            ? "Its node has no usable copy: see 'kubectl describe pvc'. If no copy will return, delete the claim and restore again."
        : null;

    /// <summary>For each group of claims that pods use together and that is restored only in part, the rest.</summary>
    public static IEnumerable<string> Companions(IReadOnlyList<JsonObject> documents, IEnumerable<string> volumes, string[] only)
    {
        string[] all = [.. volumes];
        return VolumeGroups.Of(all, documents.SelectMany(document => ClaimDocuments.UsesOf(document, all)).Select(use => use.Claims))
            .Where(group => group.Any(only.Contains) && !group.All(only.Contains)).Select(group => string.Join(", ", group.Except(only)));
    }

    /// <summary>For a dry run.</summary>
    public void Describe(Action<string> report)
    {
        foreach (var step in steps.Where(step => step.Saved is not null))
            Add(step.Claim,
                ClaimDocuments.NodeOf(step.Present is { } held && ClaimDocuments.NodeOf(held).Length > 0 ? held : step.Document),
                "can be restored");
        foreach (var outcome in Outcomes) report(Line(outcome!));
    }

    /// <summary>Call it once the new claims exist. A volume that fails does not stop the others.</summary>
    public async Task PerformAsync(Action<string> report, CancellationToken cancel)
    {
        foreach (var outcome in Outcomes) report(Line(outcome!));
        // All are marked first, so that no pod starts with one old volume and one restored.
        foreach (var step in steps.Where(step => step.Present is not null && !IsFilled(step)))
            await AnnotateAsync(step.Claim, ClaimDocuments.NodeOf(step.Present!).Length > 0
                ? new() { [ClaimRestore.Unfinished] = MarkOf(step.Present!), [ClaimRestore.Finished] = null }
                : step.Document.Below("metadata", "annotations")!.DeepClone().AsObject(), cancel);
        foreach (var alike in steps.Concat(movedPaths).GroupBy(step => step.Claim.Split('/')[0]))
            await RecreateAsync(alike.Key, alike, cancel);
        foreach (var step in steps)
            try
            {
                if (step.Saved is not null)
                {
                    filled.Add((step.Claim, IsFilled(step) ? ClaimDocuments.NodeOf(step.Present!) : await FillAsync(step, cancel)));
                    report(Line(Add(step.Claim, filled[^1].Node, IsFilled(step) ? "restored earlier" : "restored")));
                }
                else
                    Failures.Add($"{step.Claim}: the backup lacks its files. Take them from another with "
                        + $"'gossip restore --volume {step.Claim}'. "
                        + $"To start empty, remove its annotation {ClaimRestore.Unfinished}.");
            }
            catch (CliFailure failed)
            {
                Failures.Add($"{step.Claim}: {failed.Message}");
            }
    }

    /// <summary>Lets pods use the filled volumes. Call it once all <see cref="Documents"/> are written.</summary>
    public async Task ReleaseAsync(CancellationToken cancel)
    {
        var rollback = new WorkloadRollback(node, client, Documents);
        foreach (var claims in filled.GroupBy(one => one.Node, one => one.Claim))
            try
            {
                await rollback.PerformAsync(claims.Key, [.. claims], cancel);
                foreach (var claim in claims) await AnnotateAsync(claim, new() { [ClaimRestore.Unfinished] = null }, cancel);
            }
            catch (CliFailure failed)
            {
                Failures.Add($"{string.Join(", ", claims)}: {failed.Message}");
            }
    }

    /// <summary>No backup has the files of a node's path, so only the user can say that another node has them.</summary>
    void PlaceNodePaths(
        ClusterBackup backup, Dictionary<string, JsonObject> present, Dictionary<string, string> settled, TargetNode[] nodes,
        IReadOnlyDictionary<string, string> successors)
    {
        foreach (var document in backup.Documents.Where(ClaimDocuments.IsClaim))
        {
            var claim = ClaimDocuments.NameOf(document);
            var held = present.GetValueOrDefault(claim);
            if (!index.NodePathClaims.Contains(claim) || settled.ContainsKey(claim)) continue;
            if (ClaimDocuments.NodeOf(held ?? document) is not { Length: > 0 } old) continue;
            if ((successors.GetValueOrDefault(old) ?? Array.Find(nodes, one => one.Name == old)?.Name) is not { } next)
            {
                var problem = $"claim {claim} keeps a service on node {old}, for a path whose files are in no backup";
                var remedy = $"That node is gone. Put the files on another, and pass '--node {old}=NODE'.";
                if (held is null) throw new CliFailure($"{problem}. Nothing was changed.", 2, remedy);
                Output.Note($"warning: {problem}, so the service waits. {remedy}");
                continue;
            }
            settled[claim] = next;
            Output.Note($"warning: the service of claim {claim} starts with the files that its path has on node {next}");
            if (held is null) continue;
            stranded.Add(claim);
            movedPaths.Add(new Step(claim, document, null, null));
        }
    }

    /// <summary>A claim that an interrupted restore created has none yet.</summary>
    bool HasFiles(JsonObject? held) => held is not null && ClaimDocuments.NodeOf(held).Length > 0
        && (existing == "replace" || MarkOf(held) != index.Id);

    /// <summary>By an interrupted restore of this backup. No pod has started since.</summary>
    bool IsFilled(Step step) => existing != "replace"
        && step.Present?.Annotation(ClaimRestore.Unfinished) == index.Id && step.Present.Annotation(ClaimRestore.Finished) == index.Id;

    string MarkOf(JsonObject held) =>
        held.Annotation(ClaimRestore.Unfinished) is var mark && (mark.Length == 0 || mark.EndsWith(Replacing, StringComparison.Ordinal))
            ? index.Id + Replacing
            : index.Id;

    /// <summary>A restore of single volumes changes no workload.</summary>
    static void WarnOfPins(ClusterBackup backup, IReadOnlyCollection<string> claims, TargetNode[] nodes)
    {
        foreach (var document in backup.Documents)
            if (NodePins.Of(document).ToArray() is [var first, ..] pins && !nodes.Any(one => pins.Contains(one.Name))
                && ClaimDocuments.UsesOf(document, claims).Any(use => use.Claims.Any(claims.Contains)))
                Output.Note($"warning: {new BackupItem(0, document)} required node {first}, which is gone: apply it with the new node");
    }

    /// <param name="isNamed">The user asked for this volume, and not for the rest of an interrupted restore.</param>
    string? WhyKept(JsonObject held, SavedVolume? files, bool isNamed) =>
        held.Annotation(ClaimRestore.Unfinished).Length > 0 ? null
        : files is null || existing == "keep" ? "kept"
        : existing is null && !isNamed && held.Annotation(ClaimRestore.Finished) == index.Id ? "restored earlier, and kept"
        : null;

    async Task<string> FillAsync(Step step, CancellationToken cancel)
    {
        var claim = (await node.GetAsync(ClaimDocuments.PathOf(step.Claim), cancel)).Fields();
        var request = new JsonObject
        {
            ["node"] = ClaimDocuments.NodeOf(claim),
            ["claim"] = claim.Below("metadata", "uid").AsText(),
            ["volume"] = VolumeStaging.ToJson(step.Saved!),
            ["replace"] = existing == "replace",
        };
        if ((bool?)await client.CallAsync("restore", request, cancel) == false)
            Output.Note($"warning: sparse files in {step.Claim} may now take their full size, because restic is older than 0.15");
        var annotations = new JsonObject { [ClaimRestore.Unfinished] = index.Id, [ClaimRestore.Finished] = index.Id };

        // The record of a Compose project's directories describes the files, so it goes back with them.
        if (step.Document.Annotation(CopyRecord.Annotation) is { Length: > 0 } copied) annotations[CopyRecord.Annotation] = copied;
        await AnnotateAsync(step.Claim, annotations, cancel);
        return ClaimDocuments.NodeOf(claim);
    }

    /// <summary>Should a stranded claim's node return, it lists the old files as a released volume.</summary>
    async Task RecreateAsync(string space, IEnumerable<Step> own, CancellationToken cancel)
    {
        var path = $"api/v1/namespaces/{Uri.EscapeDataString(space)}";
        foreach (var step in own.Where(step => stranded.Contains(step.Claim)))
        {
            await PatchAsync(path, new() { [ClaimRestore.Unfinished] = index.Id }, cancel);
            var claim = ClaimDocuments.PathOf(step.Claim);
            await node.DeleteAsync(claim, cancel);
            for (var attempt = 0; await node.FindAsync(claim, cancel) is not null; attempt++)
                await (attempt < 300 ? Task.Delay(200, cancel) : throw new CliFailure(
                    $"claim {step.Claim} is still being deleted: remove its finalizers, and run the restore again"));
            await node.PostAsync($"{path}/persistentvolumeclaims", step.Document, cancel);
        }
        // An earlier attempt may have left it.
        if ((await node.GetAsync(path, cancel)).Fields().Annotation(ClaimRestore.Unfinished).Length > 0)
            await PatchAsync(path, new() { [ClaimRestore.Unfinished] = null }, cancel);
    }

    Task<JsonNode> AnnotateAsync(string claim, JsonObject annotations, CancellationToken cancel) =>
        PatchAsync(ClaimDocuments.PathOf(claim), annotations, cancel);

    Task<JsonNode> PatchAsync(string path, JsonObject annotations, CancellationToken cancel) =>
        node.PatchAsync(path, new JsonObject { ["metadata"] = new JsonObject { ["annotations"] = annotations } }, cancel);

    void Mark(JsonObject claim)
    {
        claim.WithAnnotation(ClaimRestore.Unfinished, index.Id).Below("metadata", "annotations")!.AsObject().Remove(ClaimRestore.Finished);
        // It was bound between the save of the objects and that of the volumes.
        if (claim.Annotation(ClaimBinding.ReclaimAnnotation).Length == 0) claim.WithAnnotation(ClaimBinding.ReclaimAnnotation, "Delete");
    }

    JsonObject Add(string claim, string at, string outcome)
    {
        var added = new JsonObject { ["claim"] = claim, ["node"] = at, ["outcome"] = outcome };
        Outcomes.Add((JsonNode)added);
        return added;
    }

    static string Line(JsonNode outcome) => $"volume {outcome.Text("claim")} on node {outcome.Text("node")} {outcome.Text("outcome")}";

    static bool IsNamespaceOf(JsonObject document, IEnumerable<string> claims) => document["kind"].AsText() == NamespaceKind.Kind
        && claims.Any(claim => claim.Split('/')[0] == document.Below("metadata", "name").AsText());
}
