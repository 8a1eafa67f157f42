using System.Text.Json.Nodes;
using Gossip.Core.Kinds;
using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Formats.Applying;
using Gossip.Formats.Compose.Lookup;
using Gossip.Formats.Compose.Mapping;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Units;

/// <summary>
/// A unit that keeps data on its machine must stay there. Like a Compose service with a path of its node, it gets an empty claim that it
/// does not mount. The claim has the unit's name, so that it holds whatever changes in the file.
/// </summary>
static class UnitState
{
    const string ClaimKind = "PersistentVolumeClaim";

    /// <summary>Caches can be made again, and logs and sockets belong to whichever machine runs the unit.</summary>
    public static string[] DataAmong(IEnumerable<string> paths) =>
    [
        .. paths.Where(path => !PodStorage.MachinePaths.Concat(["/var/cache", "/var/tmp"]).Any(other => LocalPath.IsBelow(path, other)))
            .Distinct().Order(StringComparer.Ordinal),
    ];

    /// <returns>The claim.</returns>
    public static JsonObject Pin(UnitPod pod, UnitName unit, string[] paths)
    {
        var name = ClaimOf(unit);
        AddVolume(pod.Spec, name);
        var claim = ObjectMeta.New("v1", ClaimKind, name).WithAnnotation(ObjectMeta.BindMount, "true");
        claim.WithAnnotation(ObjectMeta.NodePath, "true").WithAnnotation(ObjectMeta.DataPaths, string.Join(',', paths));
        var spec = UnitPod.At(claim, "spec");
        spec["accessModes"] = UnitPod.Texts(["ReadWriteOnce"]);
        spec["storageClassName"] = StorageClassKind.Local;
        return claim;
    }

    /// <summary>The claims of the other units that use the same files. The unit first starts where one of those is.</summary>
    public static string[] CompanionsOf(AppliedUnit unit, IEnumerable<AppliedUnit> all) =>
    [
        .. all.Where(other => other.Service != unit.Service && other.Data.Any(path => unit.Data.Any(own => LocalPath.Overlap(own, path))))
            .Select(other => ClaimOf(other.Service)).Order(StringComparer.Ordinal),
    ];

    /// <summary>A unit that already runs has its files on that node, so its new claim must not tie it to another.</summary>
    public static async Task KeepNodesAsync(IReadOnlyList<Application> applications, IProjectCluster cluster, CancellationToken cancel)
    {
        foreach (var application in applications.Where(each => each.Format == FileFormats.Unit))
        {
            if (application.Objects.Find(manifest => manifest.Kind == ClaimKind) is not { } claim) continue;
            var stored = await cluster.Store.FindAsync(application.NameOf(claim), cancel);
            var node = stored?.Annotation(ProjectFacts.FirstNode) ?? await cluster.NodeOfAsync(application, application.Name, cancel);
            if (node is not { Length: > 0 }) continue;
            claim.Root.WithAnnotation(ProjectFacts.FirstNode, node);
            // 'gossip volume move' may have changed the node since.
            if (stored is null) claim.Root.WithAnnotation(ClaimBinding.NodeAnnotation, node);
            else claim.Root.WithAnnotation(ClaimBinding.NodeAnnotation, stored.Annotation(ClaimBinding.NodeAnnotation));
        }
    }

    /// <summary>A version that release 0.6.0 stored lacks the claim, so a rollback to it would let the unit leave its data.</summary>
    public static async Task KeepPinAsync(Application previous, IObjectStore store, CancellationToken cancel)
    {
        if (AppliedUnit.Of(Inventory.Of(previous)) is not { Data: [] } unit) return;
        var service = new Unit(unit.Service, [new SourceFile($"{unit.Service}", unit.ServiceText)], new Diagnostics(), new());
        var data = new UnitWorkload(service, timer: null, previous.Namespace, _ => true, unit.Zone).Record.Data;
        var claim = ClaimOf(unit.Service);
        if (data.Length == 0 || await store.FindAsync(new(ClaimKind, previous.Namespace, claim), cancel) is null) return;
        var workload = previous.Objects.First(manifest => previous.NameOf(manifest) == unit.Workload).Root;
        var spec = workload.Below("spec", "jobTemplate", "spec") ?? workload.Below("spec");
        if (spec.Below("template", "spec") is not JsonObject pod) return;
        AddVolume(pod, claim);
        (unit with { Data = data }).WriteTo(previous.Record);
    }

    static void AddVolume(JsonObject pod, string claim)
    {
        var source = new JsonObject { ["claimName"] = claim };
        UnitPod.Append(pod, "volumes", new JsonObject { ["name"] = "state", ["persistentVolumeClaim"] = source });
    }

    static string ClaimOf(UnitName unit) => $"{unit.ObjectName}-state";
}
