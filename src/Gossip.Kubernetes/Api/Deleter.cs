using System.Text.Json.Nodes;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Requests;
using Gossip.Kubernetes.Api.Http;
using Gossip.Kubernetes.Kinds;
using Gossip.Kubernetes.Kinds.Showing;
using Gossip.Kubernetes.Manifests;
using Gossip.Kubernetes.Webhooks;
using ObjectField = Gossip.Core.Kinds.ObjectField;

namespace Gossip.Kubernetes.Api;

/// <summary>Performs DELETE: of one object with what goes before it, and of a collection.</summary>
sealed class Deleter(ClusterAccess node)
{
    /// <summary>The usual grace of a pod, and some.</summary>
    public static readonly TimeSpan DependentsWithin = TimeSpan.FromSeconds(40);

    public static async Task<ApiAnswer?> AnswerAsync(ApiCall call)
    {
        var path = call.Path;
        var (body, refused) = await Body.ReadAsync(call.Request);
        if (refused is not null) return refused;
        (var options, refused) = DeleteOptions.Read(body.Span, call.Query);
        if (options is null) return refused;
        var deleter = new Deleter(call.Cluster);
        if (path.Name.Length > 0) return await deleter.DeleteAsync(path, options, call.Gone);
        if (path.Kind.Namespaced && path.Namespace.Length == 0) return Statuses.NotAllowed("delete collections by namespace");
        (var choice, refused) = Choice.Read(path, call.Query);
        return refused ?? await deleter.DeleteManyAsync(path.Kind, choice!, options, call.Gone);
    }

    public async Task<ApiAnswer> DeleteAsync(ResourcePath path, DeleteOptions options, CancellationToken ct)
    {
        var kind = path.Kind;
        var name = kind.Name(path.Namespace, path.Name);
        if (await node.FindAsync(kind, path.Namespace, path.Name, ct) is not { } found) return Statuses.NotFound(kind, path.Name);
        var (cluster, shown) = (found.Cluster, found.Shown.Parse());
        var uid = shown.Below("metadata", "uid").AsText();
        if (options.Uid.Length > 0 && options.Uid != uid)
            return Statuses.Conflict(
                kind, path.Name,
                $"the UID in the precondition ({options.Uid}) does not match the UID in record ({uid}). "
                + "The object might have been deleted and then recreated");
        if (options.Version.Length > 0 && !found.IsAt(options.Version))
            return Statuses.Conflict(kind, path.Name);
        if (kind.WhyNotDeleted(path.Name) is { } kept) return Statuses.Forbidden(kind, path.Name, kept);
        if (kind is NodeKind && NodeKind.IsRunning(path.Name, cluster)) return Statuses.NotAllowed(kind.WhyNotWritten(path.Name, shown));
        // Kubernetes would create it again at once. Without a uid in the response, kubectl does not wait for it to disappear.
        if (found.Held is null && !kind.DeletesDerived && !IsOrphanedSet(kind, name, cluster))
            return Statuses.Success(kind, path.Name, "") with { Warnings = [$"it will stay: {kind.WhyNotWritten(path.Name, shown)}"] };
        var orphans = options.Orphans || Terminating.FinalizersOf(shown).Contains("orphan");
        var review = new AdmissionRequest(cluster, Operation.Delete, kind, name) { OldObject = shown, DryRun = options.DryRun };
        if (path.Subresource.Length == 0) await node.Admission.ReviewAsync(review, ct); // An eviction has had its own.
        await CascadeAdmission.ReviewDeleteAsync(node, kind, found, orphans, options.DryRun, ct);
        if (options.DryRun) return Statuses.Success(kind, path.Name, uid);
        if (orphans && await DisownAsync(uid, cluster, ct) is { } lost) return lost;
        foreach (var first in kind.DeletedWith(name, cluster).Concat(orphans ? [] : UncollectedDependents(found, uid)))
        {
            var dependent = new DeleteObject(first, options.Grace) { NeedsNoMajority = kind is NodeKind };
            if (await node.AskAsync(dependent, ct) is Refused { Because: not RefusedBecause.NotFound } stays)
                return Statuses.Unavailable($"{first} could not be deleted: {stays.Message}; try again");
        }
        var hasPrecondition = options.Uid.Length > 0 || options.Version.Length > 0;
        var request = new DeleteObject(kind.DeletedAs(name, cluster), options.Grace)
        {
            IfVersion = hasPrecondition ? found.Held?.Version ?? 0 : 0,
            HasPrecondition = hasPrecondition,
            InForeground = options.IsForeground,
            Orphans = orphans,
        };
        var reply = await node.AskAsync(request, ct);
        if (reply is Refused refused) return Statuses.From(refused, kind, path.Name);
        if (kind.IsMadeOnce(shown)) await NameClaims.ReleaseAsync(node, name, ct);
        if (kind.IsStrong || found.Held is { Count: > 0 }) return Statuses.Success(kind, path.Name, uid);
        // What ends gracefully is still there: the client gets it with its deletion time, and waits until it is gone.
        var left = (await node.ReadAsync(ct)).Find(kind, path.Namespace, path.Name);
        // The status that was found is without the backlogs that the caller may not read.
        if (kind is HorizontalPodAutoscalerKind && left?["status"] is not null) left["status"] = shown["status"]?.DeepClone();
        var answer = left.Below("metadata", "deletionTimestamp") is not null && left.Below("metadata", "uid").AsText() == uid
            ? new ApiAnswer(200, left!)
            : Statuses.Success(kind, path.Name, uid);
        return reply is Deleted { Warning: { Length: > 0 } warning } ? answer with { Warnings = [warning] } : answer;
    }

    static bool IsOrphanedSet(ServedKind kind, ObjectName name, ClusterIndex cluster) =>
        kind is ReplicaSetKind && OrphanedReplicaSets.Find(name, cluster) is not null;

    /// <summary>The core collects what rows and pods own. The uid of a node or of a strong object is neither's.</summary>
    static IEnumerable<ObjectName> UncollectedDependents(Found owner, string uid) =>
        owner.Held is { Count: > 0 } || owner.Shown.Name.Kind == NodeKind.Instance.Kind
            ? owner.Cluster.DependentsOf(uid).Where(held => ClusterIndex.OwnersOf(held).Distinct().Count() == 1)
                .Select(held => held.Name)
            : [];

    /// <summary>Takes the object out of the owners that others name; the answer says who could not be written.</summary>
    async Task<ApiAnswer?> DisownAsync(string uid, ClusterIndex cluster, CancellationToken ct)
    {
        foreach (var held in cluster.DependentsOf(uid))
        {
            if (held.Name.Kind == Core.Kinds.ImageKinds.Pin) continue; // it goes with the last pod
            if (held[Fields.OwnerReferences] is not { } json || JsonNode.Parse(json.Span) is not JsonArray owners) continue;
            if (owners.RemoveAll(owner => ClusterIndex.KeyOf(owner.Below("uid").AsText()) == ClusterIndex.KeyOf(uid)) == 0) continue;
            var others = held.Fields.Where(field => field.Path != Fields.OwnerReferences);
            if (owners.Count > 0)
                others = others.Append(new ObjectField(Fields.OwnerReferences, JsonBytes.Of(owners)));
            var version = held.Count > 0 ? held.Count : held.Version;
            // A minority cannot delete the owner, so it must not take its dependents away either.
            if (await node.AskAsync(new ReplaceObject(held.Name, version, [.. others]) { HasPrecondition = true }, ct) is Refused refused)
                return Statuses.Unavailable($"{held.Name} could not be kept: {refused.Message}; try again");
        }
        foreach (var pod in cluster.View.PodIndex.All)
        {
            if (pod.Ownership is not { Owners.IsEmpty: false } record) continue;
            var others = OwnerReferences.Without(JsonNode.Parse(record.Owners.Span), uid);
            if (others.Length != record.Owners.Length
                && await node.AskAsync(new SetPodOwners(pod.Owner, pod.Id, pod.Labels, others), ct) is Refused refused)
                return Statuses.Unavailable($"pod {pod.Name} could not be kept: {refused.Message}; try again");
        }
        return null;
    }

    async Task<ApiAnswer> DeleteManyAsync(ServedKind kind, Choice choice, DeleteOptions options, CancellationToken ct)
    {
        await node.CatchUpAsync(kind, ct);
        foreach (var shown in (await node.ReadAsync(ct)).Choose(kind, choice))
        {
            var answer = await DeleteAsync(new ResourcePath(kind, shown.Name.Namespace, shown.Name.Name, ""), options, ct);
            // Gone meanwhile is as good; what nobody can delete does not keep the rest.
            if (answer.Code is not (200 or 404 or 405 or 403)) return answer;
        }
        return Statuses.Success(kind, "", "");
    }
}
