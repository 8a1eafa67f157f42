using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.View;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Security;
using Served = Gossip.Kubernetes.Kinds;

namespace Gossip.Kubernetes.Webhooks;

/// <summary>
/// Admission of the deletions that a request causes. Kubernetes' controllers delete contents and dependents through the API, so policies
/// and webhooks bind them. Here the nodes delete them, so each is reviewed beforehand, and a denial rejects the request itself.
/// </summary>
/// <param name="remedy">Ends the message of a rejection.</param>
sealed class CascadeAdmission(ClusterAccess node, ClusterIndex cluster, bool dryRun, string remedy)
{
    /// <summary>Policies may exempt the controllers, so they see the users that they would see in Kubernetes.</summary>
    static readonly Caller Collector = Controller("generic-garbage-collector"), NamespaceController = Controller("namespace-controller");

    readonly Queue<(ObjectName Name, Caller By)> pending = new();
    readonly HashSet<ObjectName> seen = [];
    readonly HashSet<string> goneOwners = new(StringComparer.Ordinal);

    /// <summary>The object that the request creates, which is not stored yet.</summary>
    (ObjectName Name, Func<JsonObject> Show)? created;

    /// <param name="orphans">Its dependents stay. Its contents still go.</param>
    /// <exception cref="RequestRejected"/>
    public static async Task ReviewDeleteAsync(
        ClusterAccess node, Served.ServedKind kind, Found found, bool orphans, bool dryRun, CancellationToken ct)
    {
        var (cluster, name) = (found.Cluster, found.Shown.Name);
        if (!IsNeeded(node, cluster)) return;
        var cascade = new CascadeAdmission(node, cluster, dryRun, "Delete that first, or keep a dependent with --cascade=orphan");
        cascade.seen.Add(name);
        cascade.AddContents(name);
        foreach (var other in kind.DeletedWith(name, cluster)) cascade.Add(other, Collector);
        if (!orphans) cascade.AddDependents(found.Shown.Uid, found.Held);
        await cascade.ReviewAsync(ct);
    }

    /// <summary>
    /// A write deletes too, if it names only owners that are gone or that expire, or if it scales a workload. What it only lets the nodes
    /// delete later, by an autoscaler or a Job's time to live, is reviewed as a dry run.
    /// </summary>
    /// <param name="result">Makes the object as it would be stored.</param>
    /// <param name="present">Null for a create.</param>
    /// <exception cref="RequestRejected"/>
    public static async Task ReviewWriteAsync(
        ClusterAccess node, Submission write, Func<JsonObject> result, JsonObject? present, ClusterIndex cluster, CancellationToken ct)
    {
        if (write.OfStatus || !IsNeeded(node, cluster)) return;
        var wanted = write.Root;
        if (await LosesOwnersAsync(node, write, wanted, present, cluster, ct))
        {
            const string Remedy = "Its owners are gone or will expire: remove them from metadata.ownerReferences";
            var owners = wanted.Below("metadata", "ownerReferences")!.AsArray();
            var isLater = present is null || owners.Any(owner => Expires(owner.Below("uid").AsText(), cluster));
            var cascade = new CascadeAdmission(node, cluster, write.DryRun || isLater, Remedy);
            if (present is null) cascade.created = (write.Name, result);
            cascade.Add(write.Name, Collector);
            await cascade.ReviewAsync(ct);
        }
        if (write.Kind is Served.HorizontalPodAutoscalerKind) await ReviewAutoscalerAsync(node, write, present, cluster, ct);
        if (present is null) return;
        if (write.Kind is Served.StatefulSetKind)
        {
            await ReviewClaimsAsync(node, ScaledAwayClaims(write.Name, wanted, present, cluster), write.DryRun, cluster, ct);
            if (DeletesScaledClaims(wanted) && !DeletesScaledClaims(present))
                foreach (var autoscaler in AutoscalersOf(write.Name, cluster))
                    await ReviewScaleDownAsync(node, write.Name, wanted, MinOf(autoscaler), cluster, ct);
        }
        if (cluster.Find(write.Name) is not { } held) return;
        var expires = write.Kind is Served.JobKind && HasTimeToLive(wanted) && !HasTimeToLive(present);
        var stopsPods = wanted.Below("spec", "replicas").AsInteger() == 0 && present.Below("spec", "replicas").AsInteger() > 0;
        if (!expires && !stopsPods) return;
        var owned = new CascadeAdmission(node, cluster, write.DryRun || expires, "To keep it, remove its metadata.ownerReferences");
        if (expires) owned.AddDependents(held.ShownUid, null);
        foreach (var pod in owned.PodNames(cluster.PodsOf(held.Uid).Where(pod => pod.Ownership is null))) owned.AddDependentsOfPod(pod);
        await owned.ReviewAsync(ct);
    }

    static async Task ReviewAutoscalerAsync(
        ClusterAccess node, Submission write, JsonObject? present, ClusterIndex cluster, CancellationToken ct)
    {
        var target = write.Root.Below("spec", "scaleTargetRef");
        var isAsBefore = JsonNode.DeepEquals(target, present.Below("spec", "scaleTargetRef")) && MinOf(write.Root) >= MinOf(present);
        if (isAsBefore || target.Below("kind").AsText() != "StatefulSet") return;
        var name = Served.StatefulSetKind.Instance.Name(write.Name.Namespace, target.Below("name").AsText());
        if (cluster.Find(name) is not { } set) return;
        await ReviewScaleDownAsync(node, name, ManifestMapper.ToJson(set), MinOf(write.Root), cluster, ct);
    }

    static Task ReviewScaleDownAsync(
        ClusterAccess node, ObjectName name, JsonObject set, long replicas, ClusterIndex cluster, CancellationToken ct)
    {
        var smallest = set.DeepClone().AsObject();
        smallest["spec"]!["replicas"] = replicas;
        return ReviewClaimsAsync(node, ScaledAwayClaims(name, smallest, set, cluster), dryRun: true, cluster, ct);
    }

    static IEnumerable<JsonObject> AutoscalersOf(ObjectName set, ClusterIndex cluster) =>
        from held in cluster.View.ObjectIndex.OfKind(HorizontalPodAutoscalerKind.Kind, set.Namespace)
        let autoscaler = ManifestMapper.ToJson(held)
        let target = autoscaler.Below("spec", "scaleTargetRef")
        where target.Below("kind").AsText() == set.Kind && target.Below("name").AsText() == set.Name
        select autoscaler;

    static bool DeletesScaledClaims(JsonObject set) =>
        set.Below("spec", "persistentVolumeClaimRetentionPolicy", "whenScaled").AsText() == "Delete";

    static Task ReviewClaimsAsync(
        ClusterAccess node, IEnumerable<ObjectName> claims, bool dryRun, ClusterIndex cluster, CancellationToken ct)
    {
        var cascade = new CascadeAdmission(node, cluster, dryRun, "To keep it, set whenScaled: Retain");
        foreach (var claim in claims) cascade.Add(claim, Collector);
        return cascade.ReviewAsync(ct);
    }

    static long MinOf(JsonObject? autoscaler) => autoscaler.Below("spec", "minReplicas").AsInteger() ?? 1;

    static bool HasTimeToLive(JsonObject job) => job.Below("spec", "ttlSecondsAfterFinished") is not null;

    static bool IsNeeded(ClusterAccess node, ClusterIndex cluster) =>
        node.Admission.Requester is not null && AdmissionChain.HasValidation(cluster);

    static async Task<bool> LosesOwnersAsync(
        ClusterAccess node, Submission update, JsonObject wanted, JsonObject? present, ClusterIndex cluster, CancellationToken ct)
    {
        if (wanted.Below("metadata", "ownerReferences") is not JsonArray { Count: > 0 } owners) return false;
        if (JsonNode.DeepEquals(owners, present.Below("metadata", "ownerReferences"))) return false;
        foreach (var owner in owners)
        {
            var uid = owner.Below("uid").AsText();
            if (Expires(uid, cluster)) continue;
            if (IsStored(uid, cluster)) return false;
            var kind = node.KindsOf(cluster).Find(owner.Below("apiVersion").AsText(), owner.Below("kind").AsText());
            // The nodes do not collect for an owner that an extension server holds.
            if (kind is null) return false;
            var found = await node.FindAsync(kind, update.Name.Namespace, owner.Below("name").AsText(), ct);
            if (found is { Held: not { Deleting: true } } && found.Shown.Uid == uid) return false;
        }
        return true;
    }

    static IEnumerable<ObjectName> ScaledAwayClaims(ObjectName set, JsonObject wanted, JsonObject present, ClusterIndex cluster)
    {
        if (!DeletesScaledClaims(wanted)) return [];
        return from template in present.Below("spec", "volumeClaimTemplates") as JsonArray ?? []
               let prefix = $"{template.Below("metadata", "name").AsText()}-{set.Name}-"
               from claim in cluster.View.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind, set.Namespace)
               where claim.Name.Name.StartsWith(prefix, StringComparison.Ordinal)
               where long.TryParse(claim.Name.Name[prefix.Length..], NumberStyles.None, CultureInfo.InvariantCulture, out var ordinal)
                   && HasOrdinal(present, ordinal) && !HasOrdinal(wanted, ordinal)
               select claim.Name;
    }

    static bool HasOrdinal(JsonObject set, long ordinal)
    {
        var first = set.Below("spec", "ordinals", "start").AsInteger() ?? 0;
        return ordinal >= first && ordinal < first + (set.Below("spec", "replicas").AsInteger() ?? 1);
    }

    static bool IsStored(string uid, ClusterIndex cluster) => Uid.TryParse(uid) is { } row && cluster.Object(row) is { Deleting: false };

    static bool Expires(string uid, ClusterIndex cluster) =>
        Uid.TryParse(uid) is { } row && cluster.Object(row) is { Name.Kind: "Job" } job && HasTimeToLive(ManifestMapper.ToJson(job));

    static Caller Controller(string account) => new(
        $"system:serviceaccount:kube-system:{account}",
        ["system:serviceaccounts", "system:serviceaccounts:kube-system", Caller.Authenticated]);

    void Add(ObjectName name, Caller by)
    {
        if (seen.Add(name)) pending.Enqueue((name, by));
    }

    /// <summary>Of a namespace or a definition.</summary>
    void AddContents(ObjectName name)
    {
        if (cluster.Find(name) is not { } held) return;
        if (ObjectKinds.Of(name).ContentsOf(name, path => held[path] ?? default) is not { } contains) return;
        var by = name.Kind == NamespaceKind.Kind ? NamespaceController : Collector;
        foreach (var inside in cluster.View.Objects.Select(one => one.Name).Where(one => contains(one))) Add(inside, by);
        foreach (var pod in PodNames(cluster.View.PodIndex.All).Where(one => contains(one))) Add(pod, by);
    }

    void AddDependents(string uid, ObjectView? held)
    {
        goneOwners.Add(ClusterIndex.KeyOf(uid));
        foreach (var dependent in cluster.DependentsOf(uid))
            if (ClusterIndex.OwnersOf(dependent).All(owner => goneOwners.Contains(owner) || !IsStored(owner, cluster)))
                Add(dependent.Name, Collector);
        if (held is null) return;
        // A pod with a record of its own owners has been released by its workload.
        foreach (var pod in PodNames(cluster.PodsOf(held.Uid).Where(pod => pod.Ownership is null))) Add(pod, Collector);
    }

    void AddDependentsOfPod(ObjectName name)
    {
        if (node.Read(cluster).Look(Served.PodKind.Instance, name.Namespace, name.Name) is { } pod) AddDependents(pod.Uid, null);
    }

    IEnumerable<ObjectName> PodNames(IEnumerable<PodView> pods) =>
        PodInstances.Of(pods, cluster).Select(pod => Served.PodKind.Instance.Name(pod.Namespace, pod.Name));

    async Task ReviewAsync(CancellationToken ct)
    {
        var requester = node.Admission.Requester!;
        var versions = node.KindsOf(cluster).All.ToLookup(kind => kind.TableKind);
        while (pending.TryDequeue(out var next))
        {
            var (name, held) = (next.Name, cluster.Find(next.Name));
            node.Admission.Requester = requester.As(next.By); // The change ends with this method, because the value is async-local.
            AddContents(name);
            if (held is not null) AddDependents(held.ShownUid, held);
            else if (name.Kind == PodKind.Kind) AddDependentsOfPod(name);
            if (held is { Deleting: true }) continue;
            var requests = versions[name.Kind].Select(kind => new AdmissionRequest(cluster, Operation.Delete, kind, name));
            if (requests.FirstOrDefault(node.Admission.Intercepts) is { } request) await ReviewAsync(request, ct);
        }
    }

    async Task ReviewAsync(AdmissionRequest request, CancellationToken ct)
    {
        var (kind, name) = (request.Kind, request.Name);
        var shown = node.Read(cluster).Look(kind, name.Namespace, name.Name) is { } stored
            ? (await node.ShowAsync(kind, stored, ct)).Parse()
            : created?.Name == name ? created.Value.Show() : null;
        if (shown is null) return;
        try
        {
            await node.Admission.ReviewAsync(request with { OldObject = shown, DryRun = dryRun }, ct);
        }
        catch (RequestRejected rejected)
        {
            var called = $"{name.Namespace}/{name.Name}".TrimStart('/');
            var message = $"this would also delete {kind.Kind} {called}: {rejected.Message.TrimEnd('.')}. {remedy}";
            // Clients take a 404 for a deletion that has succeeded, and kubectl prints only the causes of a 422.
            var answer = rejected.Answer.Code >= 500 ? Statuses.InternalError(message) : Statuses.Forbidden(kind, name.Name, message);
            answer.Body["message"] = message;
            throw new RequestRejected(answer);
        }
    }
}
