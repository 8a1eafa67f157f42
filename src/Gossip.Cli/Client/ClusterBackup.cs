using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Core.Backups;
using Gossip.Core.Kinds;
using Gossip.Core.Moves;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Core.Upgrades;
using Gossip.Formats;
using Gossip.Kubernetes.Bounds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Cli.Client;

/// <summary>
/// What a cluster is wanted to run, as documents that <c>apply</c> takes: everything that somebody wrote, without what the cluster
/// derives from it (see <see cref="DerivedObjects"/>) and without what belongs to this cluster alone (uids, versions).
/// Nodes are not in it: their labels, taints and cordons belong to machines. Nor are Leases, for who leads now may not lead there.
/// </summary>
sealed record ClusterBackup(IReadOnlyList<JsonObject> Documents)
{
    /// <summary>
    /// Add one when an earlier version would restore a backup wrongly. A file gets the lowest that fits, so more releases can read it.
    /// </summary>
    public const int FormatOfObjects = 1, FormatWithHostApps = 2;
    public const string FormatField = "formatVersion";

    static readonly string[] NotWanted = ["Event", "Lease", "Node"];
    internal static readonly string[] NeededFirst =
        ["Namespace", "CustomResourceDefinition", "StorageClass", "PersistentVolume", "PriorityClass"];
    static readonly string[] OfThisCluster =
        ["uid", "resourceVersion", "generation", "creationTimestamp", "selfLink", "managedFields", "ownerReferences"];

    /// <summary>Of a backup that was read: see <see cref="ObjectDetails"/>.</summary>
    public IReadOnlyList<JsonObject> Details { get; init; } = [];

    /// <summary>How many objects of each kind, in the order of the kinds' names.</summary>
    public IReadOnlyList<(string Kind, int Count)> Kinds =>
        [.. Documents.CountBy(document => document.Text("kind")).OrderBy(kind => kind.Key, StringComparer.Ordinal)
            .Select(kind => (kind.Key, kind.Value))];

    public bool HasSecrets => Documents.Any(IsSecret);

    /// <summary>By namespace, the Pod Security level that its label enforces.</summary>
    public Dictionary<string, string> PodSecurityLevels()
    {
        var levels = new Dictionary<string, string>(StringComparer.Ordinal);
        foreach (var space in Documents.Where(one => one["kind"].AsText() == "Namespace" && one["apiVersion"].AsText() == "v1"))
        {
            var level = space.Below("metadata", "labels", $"{PodSecurity.Prefix}enforce").AsText();
            if (SecurityStandards.Read(level) is not null) levels[space.Below("metadata", "name").AsText()] = level;
        }
        return levels;
    }

    /// <summary>One <c>List</c>. What others need comes first.</summary>
    /// <param name="keyring">Seals the Secrets; null leaves them readable.</param>
    public string ToJson(Keyring? keyring, int format = FormatOfObjects)
    {
        JsonArray items = [], details = [];
        foreach (var document in Documents)
        {
            var item = document.DeepClone().AsObject();
            if (ObjectDetails.Detach(item) is { } its) details.Add(Sealed(its));
            items.Add(Sealed(item));
        }
        var list = new JsonObject { ["apiVersion"] = "v1", ["kind"] = "List", [FormatField] = format, ["items"] = items };
        if (details.Count > 0) list[ObjectDetails.Field] = details;
        return list.ToJsonString(ResponseJson.Default.Options);

        JsonNode Sealed(JsonObject one) => keyring is not null && IsSecret(one) ? SealedSecrets.Close(one, keyring) : one;
    }

    /// <summary>Decrypts the Secrets of a <c>List</c>.</summary>
    /// <exception cref="CliFailure">The key does not decrypt them.</exception>
    public static ClusterBackup Of(JsonObject list, ClusterKey? key)
    {
        if (list["items"] is not JsonArray items) throw new JsonException("it has no list of items");
        if ((list[ObjectDetails.Field] ?? new JsonArray()) is not JsonArray details)
            throw new JsonException($"its {ObjectDetails.Field} are not a list");
        return new ClusterBackup(Open(items, "item")) { Details = Open(details, "detail") };

        JsonObject[] Open(JsonArray all, string noun) =>
        [
            .. all.Select((one, index) =>
                SealedSecrets.Open(one as JsonObject ?? throw new JsonException($"{noun} {index + 1} is not an object"), key)),
        ];
    }

    /// <param name="stated">Null in a backup of 0.1.0, which has format 1.</param>
    public static void CheckFormat(string path, JsonNode? stated)
    {
        if (stated is null) return;
        if (stated.AsInteger() is not (>= 1 and var format)) throw new JsonException($"its {FormatField} is not a positive whole number");
        if (format > FormatWithHostApps)
            throw new CliFailure(
                $"{path} has backup format {format}, and Gossip {Releases.Current} reads formats up to {FormatWithHostApps}. "
                + "Nothing was changed. Restore it with a newer version.", 2);
    }

    /// <summary>A restored claim gets a new uid. With the old one, its volume would count as released, or be deleted.</summary>
    public void ForgetClaimUids()
    {
        var bound = Documents.Where(one => one["kind"].AsText() == PersistentVolumeClaimKind.Kind)
            .Select(claim => BindingOf(claim["metadata"], claim.Below("spec", "volumeName"))).ToHashSet();
        foreach (var volume in Documents.Where(one => one["kind"].AsText() == PersistentVolumeKind.Kind))
            if (volume.Below("spec", "claimRef") is JsonObject claim && bound.Contains(BindingOf(claim, volume.Below("metadata", "name"))))
                claim.Remove("uid");

        static (string, string, string) BindingOf(JsonNode? claim, JsonNode? volume) =>
            (claim.Below("namespace").AsText(), claim.Below("name").AsText(), volume.AsText());
    }

    /// <summary>A Job was saved with the selector and labels that were generated from its uid. A restored one gets its own.</summary>
    public void ForgetJobUids()
    {
        foreach (var job in Documents.Where(one => one["kind"].AsText() == JobKind.Kind && one["apiVersion"].AsText() == "batch/v1"))
        {
            var uid = job.Below("spec", "selector", "matchLabels", JobKind.UidLabel);
            if (uid is null || job["metadata"] is not JsonObject metadata || job.Below("spec", "manualSelector")?.ToJsonString() == "true")
                continue;
            metadata["uid"] = uid.DeepClone();
            JobLabels.Remove(job);
            metadata.Remove("uid");
            job["spec"]!.AsObject().Remove("selector");
        }
    }

    static bool IsSecret(JsonObject document) => document.Text("kind") == "Secret";

    public static async Task<ClusterBackup> OfAsync(NodeClient node, CancellationToken cancel) =>
        new(Gossip.Backups.BackupScope.WithoutFinished(await ListAsync(node, cancel)));

    /// <summary>With the finished work, which has a <see cref="FinishedMark"/>.</summary>
    public static async Task<IReadOnlyList<JsonObject>> ListAsync(NodeClient node, CancellationToken cancel)
    {
        List<JsonObject> documents = [];
        var finished = new FinishedWork();
        var pinned = await PinnedPodsAsync(node, cancel);
        HashSet<(string Group, string Plural)> saved = [];
        foreach (var (apiVersion, root) in await RootsAsync(node, cancel))
        {
            var resources = (await node.GetAsync(root, cancel)).Items("resources").ToArray();
            foreach (var resource in resources)
            {
                var (kind, plural) = (resource.Text("kind"), resource.Text("name"));
                var isCustom = Kubernetes.Kinds.ServedKinds.Find(apiVersion, kind) is null;
                if (!isCustom && NotWanted.Contains(kind) || plural.Contains('/')) continue;
                if (!resource.Texts("verbs").Contains("create") || !resource.Texts("verbs").Contains("list")) continue;
                if (!saved.Add((apiVersion[..(apiVersion.IndexOf('/') + 1)], plural))) continue; // in a more preferred version
                // In a custom kind without that subresource, the status is a field like others.
                var isStatusData = isCustom && resources.All(other => other.Text("name") != $"{plural}/status");
                foreach (var item in (await node.GetAsync($"{root}/{plural}", cancel)).Items("items"))
                {
                    var document = Wanted(item.Fields(), apiVersion, kind, pinned);
                    if (!isCustom) finished.Mark(kind, item.Fields(), document);
                    if (document is null) continue;
                    if (isStatusData && item.Below("status") is { } status) document["status"] = status.DeepClone();
                    ObjectDetails.Attach(document, item.Fields(), hasStatus: isCustom && !isStatusData);
                    documents.Add(document);
                }
            }
        }
        return [.. documents.OrderByDescending(document => NeededFirst.Contains(document.Text("kind")))];
    }

    /// <summary>The pods that belong to their node, by name or as a DaemonSet's, as <c>NAMESPACE/NAME</c>.</summary>
    static async Task<HashSet<string>> PinnedPodsAsync(NodeClient node, CancellationToken cancel) =>
    [
        .. from pod in (await node.GetAsync("gossip/v1/placements", cancel)).Items("pods")
           where pod.Below("namesNode")?.ToJsonString() == "true" || pod.Below("isDaemon")?.ToJsonString() == "true"
           select $"{pod.Text("namespace")}/{pod.Text("name")}",
    ];

    static async Task<IReadOnlyList<(string ApiVersion, string Root)>> RootsAsync(NodeClient node, CancellationToken cancel)
    {
        var groups = (await node.GetAsync("apis", cancel)).Items("groups");
        // An extension API server keeps its own data, and is not there when a backup is restored.
        var remote = ((await node.FindAsync("apis/apiregistration.k8s.io/v1/apiservices", cancel)).Below("items") as JsonArray ?? [])
            .Where(one => one.Below("spec", "service") is not null).Select(one => one.Below("spec", "group").AsText()).ToHashSet();
        return
        [
            ("v1", "api/v1"),
            .. groups.Where(group => !remote.Contains(group.Text("name")))
                // Not every kind of a group is served in its preferred version.
                .SelectMany(group => group.Items("versions").Prepend(group.Part("preferredVersion")))
                .Select(version => version.Text("groupVersion")).Distinct().Select(version => (version, $"apis/{version}")),
        ];
    }

    /// <summary>Null for what the cluster made by itself.</summary>
    static JsonObject? Wanted(JsonObject shown, string apiVersion, string kind, HashSet<string> pinned)
    {
        var metadata = shown.Part("metadata").Fields();
        if (metadata["deletionTimestamp"] is not null || DerivedObjects.Includes(shown, apiVersion, kind)) return null;
        var isWarmPod = (apiVersion, kind) is ("v1", PodKind.Kind) && metadata.Below("annotations", KindPod.PoolAnnotation) is not null;
        if (isWarmPod) return null; // its pool makes another
        // A copy of the cluster must not write to the original's repository, and age its backups out.
        var name = new ObjectName(kind, metadata.TextOrNone("namespace"), metadata.TextOrNone("name"));
        if (name == BackupSchedule.Settings || name == BackupStatus.Name) return null;
        if (name == MoveSettings.Request) return null; // a running command owns it
        if (metadata["creationTimestamp"] is null) return null; // every cluster has it, as the namespace default
        if (kind == "PriorityClass" && metadata.Text("name").StartsWith("system-", StringComparison.Ordinal)) return null; // likewise
        var service = kind is "Service" or "Endpoints"
            ? metadata.Text("name")
            : metadata.Below("labels", "kubernetes.io/service-name").AsText();
        if ((metadata.TextOrNone("namespace"), service) is ("default", "kubernetes") or ("kube-system", "kube-dns")) return null;
        if (metadata.Below("annotations", LocalVolumes.ProvisionedBy).AsText() == StorageClassKind.LocalProvisioner) return null;
        var wanted = shown.DeepClone().AsObject();
        (wanted["apiVersion"], wanted["kind"]) = (apiVersion, kind);
        wanted.Remove("status");
        foreach (var field in OfThisCluster) wanted["metadata"]!.AsObject().Remove(field);
        if ((apiVersion, kind) is ("v1", "Pod") && wanted["spec"] is JsonObject spec)
        {
            if (!pinned.Contains($"{name.Namespace}/{name.Name}")) spec.Remove("nodeName"); // where the auction placed it
            spec.Remove("priority"); // follows from its class
        }
        return wanted;
    }
}
