using System.Text.Json;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Replication;
using Gossip.Core.Tables.Claims;
using Gossip.Core.Templates;
using Gossip.Core.View;
using Gossip.Formats;
using Gossip.Formats.Compose.Lookup;

namespace Gossip.Volumes.Moving;

/// <summary>Claims that must be on one node, because pods mount them together, and those pods.</summary>
sealed record ClaimGroup(IReadOnlyList<ObjectView> Claims, IReadOnlyList<PodView> Pods)
{
    public IEnumerable<LocalVolume> Volumes => Claims.Select(claim => claim.LocalVolume).OfType<LocalVolume>();

    /// <summary>The empty claims that keep Compose services with a path of their node. Pods declare them and mount nothing.</summary>
    public IEnumerable<ObjectView> NodePathClaims =>
        from claim in Claims
        let annotations = Parse(claim, Fields.Annotations)
        where JsonTexts.Text(annotations, ObjectMeta.BindMount) == "true"
        let users = Pods.Where(pod => MountedBy(pod).Contains(claim.Name.Name)).ToArray()
        where users.Length > 0
            ? !users.Any(pod => Reads(pod.Template, claim.Name.Name))
            : (JsonTexts.Text(annotations, ObjectMeta.NodePath) ?? JsonTexts.Text(annotations, ProjectFacts.FirstNode)) is not null
        select claim;

    public static IEnumerable<string> MountedBy(PodView pod) =>
        pod.Template.Volumes.OfType<ClaimVolume>().Select(volume => volume.IsOfPod ? $"{volume.Name}-{pod.Name}" : volume.Claim);

    public static ClaimGroup Of(ObjectName claim, ClusterView view)
    {
        var claims = view.ObjectIndex.OfKind(PersistentVolumeClaimKind.Kind, claim.Namespace).Where(one => !one.NameConflict)
            .DistinctBy(one => one.Name).ToDictionary(one => one.Name.Name);
        var all = view.PodIndex.All.Concat(SleepingPods.All(view));
        PodView[] pods = [.. all.Where(pod => pod.Namespace == claim.Namespace && !pod.HasEnded && !pod.Deleting)];
        // A PersistentVolume that all nodes reach ties nothing together.
        var sets = pods.Select(NeededBy).Concat(view.ObjectIndex.InNamespace(claim.Namespace).SelectMany(one => NeededBy(one, claims.Keys)))
            .Select(set => set.Where(name => claims.GetValueOrDefault(name) is not { Volume.Length: > 0 } one || IsTied(one)).ToArray())
            .Where(set => set.Length > 1).ToList();
        HashSet<string> names = [claim.Name];
        while (sets.FindIndex(names.Overlaps) is >= 0 and var next)
        {
            names.UnionWith(sets[next]);
            sets.RemoveAt(next);
        }
        return new ClaimGroup(
            [.. names.Order(StringComparer.Ordinal).Select(claims.GetValueOrDefault).OfType<ObjectView>()],
            [.. pods.Where(pod => names.Overlaps(NeededBy(pod)))]);
    }

    /// <summary>Also of a PersistentVolume that is a path of one machine. Null for an unbound claim.</summary>
    public static string? NodeOf(ObjectView claim) =>
        claim.LocalVolume?.Node ?? JsonTexts.Text(Parse(claim, Fields.Annotations), ClaimBinding.NodeAnnotation);

    /// <summary>It has a PersistentVolume on one machine.</summary>
    public static bool IsTied(ObjectView claim) => claim.Volume.Length > 0 && NodeOf(claim) is { Length: > 0 };

    static bool Reads(PodTemplate pod, string claim) => pod.Volumes.OfType<ClaimVolume>().Where(volume => volume.Claim == claim)
        .Any(volume => pod.AllContainers.SelectMany(container => container.Mounts).Any(mount => mount.Volume == volume.Name));

    static IEnumerable<string> NeededBy(PodView pod) =>
        MountedBy(pod).Concat(ContainerAnnotations.Split(pod.Template.Annotations[ClaimBook.CompanionsAnnotation]));

    /// <summary>By the pods that a workload may have later, such as a CronJob or one that is scaled down.</summary>
    static IEnumerable<IEnumerable<string>> NeededBy(ObjectView workload, IEnumerable<string> claims)
    {
        if (workload.Deleting || workload.Job?.EndedAt is not null) return [];
        var template = workload.Name.Kind == CronJobKind.Kind ? Below(Parse(workload, "spec.jobTemplate"), "spec", "template")
            : ObjectKinds.WorkloadOf(workload.Name) is not null ? Parse(workload, Fields.Template)
            : default;
        var isSet = workload.Name.Kind == StatefulSetKind.Kind;
        string[] claimTemplates = isSet ? [.. StatefulSetKind.ClaimTemplates(path => workload[path] ?? default).Keys] : [];
        string[] shared =
        [
            // The volume of a claim template stands for another claim in each pod.
            .. Items(Below(template, "spec", "volumes")).Where(volume => !claimTemplates.Contains(JsonTexts.Text(volume, "name")))
                .Select(volume => JsonTexts.Text(Below(volume, "persistentVolumeClaim"), "claimName")).OfType<string>(),
            .. ContainerAnnotations.Split(JsonTexts.Text(Below(template, "metadata", "annotations"), ClaimBook.CompanionsAnnotation)),
        ];
        if (!isSet) return [shared];
        var own = from name in claimTemplates
                  let prefix = $"{name}-{workload.Name.Name}-"
                  from claim in claims
                  where claim.StartsWith(prefix, StringComparison.Ordinal) && claim[prefix.Length..].All(char.IsAsciiDigit)
                  group claim by claim[prefix.Length..];
        return own.Select(ordinal => ordinal.Concat(shared)).Append(shared);
    }

    static JsonElement Parse(ObjectView held, string field) => JsonTexts.TryParse(held[field] ?? default) ?? default;

    static JsonElement[] Items(JsonElement list) => list.ValueKind == JsonValueKind.Array ? [.. list.EnumerateArray()] : [];

    static JsonElement Below(JsonElement value, params string[] path) => path.Aggregate(value, (parent, name) =>
        parent.ValueKind == JsonValueKind.Object && parent.TryGetProperty(name, out var child) ? child : default);
}
