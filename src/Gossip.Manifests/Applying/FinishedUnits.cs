using System.Text.Json.Nodes;
using Gossip.Kubernetes.Manifests;

namespace Gossip.Formats.Applying;

/// <summary>Finds the units other than Jobs that a new template would make repeat their work.</summary>
static class FinishedUnits
{
    /// <param name="write">Of a unit whose file is unchanged.</param>
    public static async Task<bool> WouldRunAgainAsync(IObjectStore store, PlannedChange write, CancellationToken cancel)
    {
        if (write is not { Action: ObjectAction.Replaced, Name.Kind: "Deployment" or "DaemonSet", Present: { } present }) return false;

        // With the same checksum, the write only undoes somebody's edit.
        var isConvertedAlike = present.Annotation(ObjectMeta.Checksum) == write.Wanted!.Annotation(ObjectMeta.Checksum);
        var isStopped = present.Below("spec", "replicas").AsInteger() == 0;
        if (isConvertedAlike || isStopped) return false;
        var readiness = await store.ReadinessAsync(write.Name, cancel);
        if (IsOneshot(write.Wanted!)) return readiness.State != ReadyState.Failed;

        // A global service may have ended on one machine and still run on the others.
        return write.Name.Kind == "Deployment" && readiness is { State: ReadyState.Ready, EndedPods.Count: > 0 };
    }

    static bool IsOneshot(JsonObject workload) =>
        workload.Below("spec", "template", "spec", "containers") is JsonArray containers
        && containers.FirstOrDefault().Below("args") is JsonArray settings && settings.Any(setting => setting.AsText() == "Type=oneshot");
}
