using System.Collections.Immutable;
using System.Text;
using System.Text.Json;
using Gossip.Core.Explain;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Survival;
using Gossip.Core.Tables;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Formats;
using Claims = Gossip.Core.Kinds.PersistentVolumeClaimKind;

namespace Gossip.Kubernetes.Kinds.Showing;

/// <param name="Objects">Applying any of them prints it. The first is its subject.</param>
sealed record FailoverWarning(ObjectName[] Objects, string Message);

/// <summary>
/// What defeats a replicated volume wherever its pods will run. Unlike <see cref="SurvivalCheck"/> it needs no pod and no bound claim, so
/// it can be told when the objects are written.
/// </summary>
static class FailoverWarnings
{
    const string ClaimTemplatesField = "spec.volumeClaimTemplates";

    /// <param name="Claim">Null for one that a StatefulSet has not created yet.</param>
    sealed record Use(ClaimVolume Volume, ObjectName Name, ObjectView? Claim, ClaimStorage Storage)
    {
        public bool IsReplicated => Claim?.LocalVolume is { IsReplicated: true } || Storage.AsksForReplication;
    }

    /// <summary>Those that concern these objects, once they are written.</summary>
    public static string[] OfWrites(IReadOnlyCollection<Intent> writes, ClusterView view)
    {
        var concerned = writes.Where(write => write.Name.Kind == Claims.Kind || MountsClaims(write.Name, write.Fields)).ToList();
        if (concerned.Count == 0) return [];
        var names = concerned.Select(write => write.Name).ToHashSet();
        var after = With(concerned.Concat(writes.Where(write => write.Name.Kind is Core.Kinds.StorageClassKind.Kind
            or Core.Kinds.PersistentVolumeKind.Kind)).DistinctBy(write => write.Name), view);
        var all = concerned.Exists(write => write.Name.Kind == Claims.Kind)
            ? names.Select(name => name.Namespace).Distinct().SelectMany(@namespace => In(@namespace, after))
            : names.SelectMany(name => OfWorkload(after.ObjectIndex.Find(name)!, after));
        return [.. all.Where(warning => names.Overlaps(warning.Objects)).Select(warning => warning.Message).Distinct()];
    }

    public static IEnumerable<FailoverWarning> In(string @namespace, ClusterView view)
    {
        var objects = view.ObjectIndex.InNamespace(@namespace).Where(one => one is { Deleting: false, NameConflict: false }).ToList();
        var replicated = objects.FindAll(one => one.Name.Kind == Claims.Kind
            && (one.LocalVolume is { IsReplicated: true } || StorageOf(one, view).AsksForReplication));
        var workloads = objects.Where(one => (replicated.Count > 0 || one[ClaimTemplatesField] is not null)
            && MountsClaims(one.Name, one.Fields));
        var ofClaims = replicated.Count > 0 && OfCluster(view) is { } why
            ? replicated.Select(claim => new FailoverWarning([claim.Name], why))
            : [];
        return workloads.SelectMany(workload => OfWorkload(workload, view)).Concat(ofClaims);
    }

    /// <summary>Its template if it mounts a replicated volume; else null.</summary>
    public static PodTemplate? ReplicatedTemplateOf(ObjectView workload, ClusterView view) =>
        MountsClaims(workload.Name, workload.Fields) && TemplateOf(workload) is { } template
        && UsesOf(workload, template, view).Exists(use => use.IsReplicated) ? template : null;

    static IEnumerable<FailoverWarning> OfWorkload(ObjectView workload, ClusterView view)
    {
        if (TemplateOf(workload) is not { } template) yield break;
        var uses = UsesOf(workload, template, view);
        if (uses.Find(use => use.IsReplicated) is not { } replicated) yield break;
        var prefix = $"{workload.Name.Name} will not fail over with its replicated volume {replicated.Name.Name}, because";
        ObjectName[] both = [workload.Name, replicated.Name];
        var hostPaths = PodStorage.WrittenHostPaths(template).ToList();
        foreach (var path in hostPaths)
            yield return new(both, $"{prefix} what it writes to {path} stays on one node. Keep those files in a replicated volume");
        foreach (var use in uses.Where(use => !use.IsReplicated && IsOnOneNode(use, view)))
        {
            // Compose ties a service to a path of its node with a claim that nothing mounts.
            if (PodStorage.PathOf(template, use.Volume) is not { } path)
            {
                if (hostPaths.Count == 0) yield return new(both, $"{prefix} the claim {use.Name.Name} ties it to the paths of one node");
                continue;
            }
            var volume = use.Claim is null ? $"the volume {use.Name.Name} (at {path})" : PodStorage.Describe(use.Claim, path);
            yield return new([.. both, use.Name], $"{prefix} {volume} is on one node only. {RemedyFor(use, template)}");
        }
        if (OfCluster(view) is { } why) yield return new([workload.Name], why);
    }

    static string RemedyFor(Use use, PodTemplate template)
    {
        if (!ContainerAnnotations.KeepsImageVolumes(template.Annotations)) return "Give that claim the class replicated too";
        const string Line = "Add 'x-gossip-replicated: true' to the Compose file";
        return Has(ObjectMeta.BindMount) ? $"{Line}, or :ro to the mount if it is only read"
            : Has(ReleasedVolume.AnonymousAnnotation) ? Line
            : "Give it 'driver: replicated' too";

        bool Has(string annotation) => use.Claim is not null && PodStorage.Annotation(use.Claim, annotation) == "true";
    }

    static string? OfCluster(ClusterView view)
    {
        if (ReplicaNodes.WhyNone(view.Nodes.Select(node => node.Member)) is { } unable) return unable;
        var nodes = new NodeStates(view);
        return (view.Voters?.Names ?? []).Where(nodes.IsLive).Select(nodes.WhyNoMajorityWithout).FirstOrDefault(why => why is not null)
            is { } cause ? $"a replicated volume would not fail over, and its writes would wait, because {cause}" : null;
    }

    static bool IsOnOneNode(Use use, ClusterView view)
    {
        if (use.Claim is not null && PodStorage.NodeOf(use.Claim) is not null) return true;
        if (use.Claim is not { Volume.Length: > 0 } bound) return !use.Storage.IsForVolumes || use.Storage.FitsOnlyMachinePaths;
        return view.ObjectIndex.Find(new ObjectName(Core.Kinds.PersistentVolumeKind.Kind, "", bound.Volume)) is { } volume
            && volume["spec.nfs"] is null;
    }

    /// <summary>Without the claims that do not exist: whoever creates one is warned then.</summary>
    static List<Use> UsesOf(ObjectView workload, PodTemplate template, ClusterView view)
    {
        var own = Core.Kinds.StatefulSetKind.ClaimTemplates(path => workload[path] ?? default);
        List<Use> uses = [];
        foreach (var volume in template.Volumes.OfType<ClaimVolume>())
        {
            var name = PodStorage.NameOf(volume, workload.Name.Namespace, $"{workload.Name.Name}-0");
            if (view.ObjectIndex.Find(name) is { } claim) uses.Add(new Use(volume, name, claim, StorageOf(claim, view)));
            else if (own.TryGetValue(volume.Name, out var fields))
                uses.Add(new Use(volume, name, null, new ClaimStorage(name, path => ObjectRules.Json(fields, path), view)));
        }
        return uses;
    }

    static ClaimStorage StorageOf(ObjectView claim, ClusterView view) => new(claim.Name, path => claim[path] ?? default, view);

    /// <summary>Reading a template costs far more than this search, and few have claims.</summary>
    static bool MountsClaims(ObjectName name, ImmutableArray<ObjectField> fields) =>
        (name.Kind == Core.Kinds.CronJobKind.Kind || ObjectKinds.WorkloadOf(name) is not null)
        && fields.Any(one => one.Path == ClaimTemplatesField || one.Json.Span.IndexOf("\"persistentVolumeClaim\""u8) >= 0);

    static PodTemplate? TemplateOf(ObjectView workload)
    {
        if (ObjectKinds.WorkloadOf(workload.Name) is { } kind)
            return kind.Derive(path => workload[path] ?? default, workload.Fields.Select(one => one.Path), null, null).Template;
        var job = JsonTexts.Member(JsonTexts.TryParse(workload["spec.jobTemplate"] ?? default) ?? default, "spec", JsonValueKind.Object);
        return JsonTexts.Member(job ?? default, "template", JsonValueKind.Object) is { } template
            ? PodTemplateReader.TryRead(Encoding.UTF8.GetBytes(template.GetRawText()), out _)
            : null;
    }

    static ClusterView With(IEnumerable<Intent> writes, ClusterView view)
    {
        List<ObjectView> removed = [], added = [];
        foreach (var write in writes)
        {
            var present = view.ObjectIndex.Find(write.Name);
            if (present is not null) removed.Add(present);
            var uid = new Uid(StableHash.Of(write.Name.ToString()), 1);
            added.Add((present ?? new ObjectView(uid, write.Name, "", default, 1, 0, null, false, [])) with { Fields = write.Fields });
        }
        return view with { ObjectIndex = view.ObjectIndex.With(removed, added) };
    }
}
