using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Units;
using Gossip.Kubernetes.Manifests;
using Gossip.Volumes.Backups;

namespace Gossip.Backups;

/// <summary>What a backup leaves out on purpose.</summary>
static class BackupScope
{
    static readonly string[] Dependencies =
        [AnnotationReader.AfterJobs, AnnotationReader.AfterStarted, PodRelations.RequiresKey, PodRelations.BindsToKey];

    /// <summary>Files that pods use and no backup covers.</summary>
    public static IEnumerable<string> Uncovered(ClusterView view) => view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind)
        .Where(claim => claim is { NameConflict: false, Deleting: false, Volume.Length: > 0 })
        .Select(claim => $"the files of claim {claim.Name.Namespace}/{claim.Name.Name}, which are in PersistentVolume {claim.Volume}")
        .Concat(HostPaths(view));

    /// <summary>The claims whose volumes the user leaves out, each with the reason.</summary>
    public static Dictionary<string, string> Excluded(IReadOnlyList<JsonObject> documents, VolumeExclusions exclusions)
    {
        const string HasLabel = $"has the label {VolumeExclusions.Label}";
        var labelled = documents.Where(one => one.Label(VolumeExclusions.Label) == "true").Select(NameOf).ToHashSet();
        return (
            from claim in documents.Where(ClaimDocuments.IsClaim)
            let name = NameOf(claim)
            let why = exclusions.Contains(ClaimDocuments.NameOf(claim)) ? "--exclude-volume names it"
                : exclusions.IgnoresLabel == true ? null
                : labelled.Contains(name) ? $"its claim {HasLabel}"
                : labelled.Contains(new ObjectName(NamespaceKind.Kind, "", name.Namespace)) ? $"its namespace {HasLabel}"
                : null
            where why is not null
            select (Claim: ClaimDocuments.NameOf(claim), why)).DistinctBy(one => one.Claim).ToDictionary();
    }

    /// <summary>A warning for each exclusion that matches no claim, as a misspelt one does.</summary>
    public static IEnumerable<string> Unmatched(VolumeExclusions exclusions, ClusterView view) =>
        from pattern in exclusions.Claims
        where !view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind)
            .Any(claim => new VolumeExclusions([pattern]).Contains($"{claim.Name.Namespace}/{claim.Name.Name}"))
        select $"--exclude-volume {pattern} matches no claim: 'gossip volume list' shows them";

    /// <summary>Leaves out the Jobs and bare pods with a <see cref="FinishedMark"/>, except for Jobs that others depend on.</summary>
    public static JsonObject[] WithoutFinished(IReadOnlyList<JsonObject> documents)
    {
        var dropped = documents.Where(one => one.Annotation(FinishedMark.Key) is FinishedMark.Complete or FinishedMark.Failed)
            .Where(one => (one["apiVersion"].AsText(), one["kind"].AsText()) is ("batch/v1", JobKind.Kind) or ("v1", PodKind.Kind))
            .Select(NameOf).ToHashSet();
        while (true)
        {
            JsonObject[] kept = [.. documents.Where(document => !dropped.Contains(NameOf(document)))];
            var awaited =
                from document in kept
                from key in Dependencies
                from name in ContainerAnnotations.Split(ClaimDocuments.TemplateOf(document)?.Annotation(key))
                select new ObjectName(JobKind.Kind, NameOf(document).Namespace, name);
            if (awaited.Count(dropped.Remove) == 0) return kept;
        }
    }

    /// <summary>The empty claims that keep Compose services on the node that has their path. Pods declare them and mount nothing.</summary>
    public static List<string> NodePathClaims(IReadOnlyList<JsonObject> documents)
    {
        var isMounted = (
            from document in documents
            let spec = ClaimDocuments.TemplateOf(document).Below("spec")
            from volume in spec.Below("volumes") as JsonArray ?? []
            select (Claim: $"{NameOf(document).Namespace}/{volume.Below("persistentVolumeClaim", "claimName").AsText()}",
                IsMounted: MountsOf(spec).Contains(volume.Below("name").AsText()))).ToLookup(one => one.Claim, one => one.IsMounted);
        return
        [
            .. from claim in documents
               where ClaimDocuments.IsClaim(claim) && claim.Annotation(ObjectMeta.BindMount) == "true"
               let name = ClaimDocuments.NameOf(claim)
               where isMounted.Contains(name) ? !isMounted[name].Contains(true) : claim.Annotation(ProjectFacts.FirstNode).Length > 0
               select name,
        ];

        static IEnumerable<string> MountsOf(JsonNode? spec) =>
            from list in (string[])["containers", "initContainers"]
            from container in spec.Below(list) as JsonArray ?? []
            from mount in container.Below("volumeMounts") as JsonArray ?? []
            select mount.Below("name").AsText();
    }

    /// <summary>
    /// Why a claim that cannot be saved has nothing to save; null if it may have. Its user wrote these annotations, and must not make
    /// the whole cluster's backups incomplete by that.
    /// </summary>
    /// <param name="isBackup">Whether the repository has a backup of that id, whose files the claim may have or await.</param>
    public static string? WhyEmpty(FilesState state, bool hasNode, string restoring, string restored, Func<string, bool> isBackup) =>
        state != FilesState.New || isBackup(restoring.Split(' ')[0]) || isBackup(restored) ? null
        : !hasNode ? "its node is not in the cluster"
        : restoring.Length > 0 ? $"its annotation {ClaimRestore.Unfinished} names no backup of this repository"
        : null;

    public static string Annotation(ObjectView claim, string key) =>
        (JsonTexts.TryParse(claim[Fields.Annotations] ?? default) is { } all ? JsonTexts.Text(all, key) : null) switch
        {
            null => "",
            "" => " ", // it is set, which is all that a mark needs
            var value => value,
        };

    public static ObjectName NameOf(JsonObject document) =>
        new(document["kind"].AsText(), document.Below("metadata", "namespace").AsText(), document.Below("metadata", "name").AsText());

    /// <summary>Those that may hold data: a pod writes there, and it is not one of the machine's own directories.</summary>
    static IEnumerable<string> HostPaths(ClusterView view) => (
        from pod in view.Pods.Concat(SleepingPods.All(view))
        from path in pod.Template.Labels[PodRelations.UnitLabel] is null ? WrittenPaths(pod) : UnitPaths(pod, view)
        select $"the node's path {path}, which {pod.Owner} mounts").Distinct();

    /// <summary>Every unit mounts the machine's usual directories, so its claim tells where in them its data is.</summary>
    static IEnumerable<string> UnitPaths(PodView pod, ClusterView view) => PodStorage.ClaimsOf(pod, view)
        .SelectMany(used => Annotation(used.Claim, ObjectMeta.DataPaths).Split(',', StringSplitOptions.RemoveEmptyEntries))
        .Concat(WrittenPaths(pod).Where(path => !ServiceFiles.IsUsual(path)));

    static IEnumerable<string> WrittenPaths(PodView pod) =>
        from host in pod.Template.Volumes.OfType<HostPathVolume>()
        where host.Path.Split('/') is not (["", "dev" or "proc" or "sys" or "run" or "tmp", ..] or ["", "var", "run" or "log", ..])
        where pod.Template.AllContainers.Any(container => container.Mounts.Any(mount => mount.Volume == host.Name && !mount.ReadOnly))
        select host.Path;
}
