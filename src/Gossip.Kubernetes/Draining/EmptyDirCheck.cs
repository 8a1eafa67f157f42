using System.Net;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

/// <summary>Keeps a drain from deleting the files of emptyDirs without the user's consent.</summary>
static class EmptyDirCheck
{
    public const string Option = "--delete-emptydir-data";

    /// <summary>One line for each pod whose files would be deleted.</summary>
    /// <param name="stopsDaemons">The pods of DaemonSets end too.</param>
    public static Task<string[]> ListAsync(ApiClient client, string node, bool stopsDaemons, CancellationToken cancel) =>
        ListAsync(client, node, pod => stopsDaemons || !pod.Stays, cancel);

    /// <summary>For the move of a volume, which replaces the pods that use it.</summary>
    /// <param name="path">The API's path of its claim.</param>
    /// <exception cref="ActionFailure">One of them has files.</exception>
    public static async Task BeforeMoveAsync(ApiClient client, string path, string target, CancellationToken cancel)
    {
        var all = await ClaimInfo.ListAsync(client, null, isRequired: false, cancel);
        var volume = Array.Find(all, one => ClaimInfo.PathOf(one.Namespace, one.Name) == path);
        if (volume is not { Node.Length: > 0, Pods.Length: > 0 } || volume.Node == target) return;
        bool UsesIt(PlacedPod pod) => pod.Namespace == volume.Namespace && volume.Pods.Contains(pod.Name);
        Reject(volume.Node, await ListAsync(client, volume.Node, UsesIt, cancel));
    }

    /// <exception cref="ActionFailure">There are such pods.</exception>
    public static void Reject(string node, string[] pods)
    {
        if (pods.Length == 0) return;
        throw new ActionFailure(
            $"stopping pods on {node} would delete files, so none was evicted. Save them first, or add {Option}", pods);
    }

    static async Task<string[]> ListAsync(ApiClient client, string node, Func<PlacedPod, bool> stops, CancellationToken cancel)
    {
        var there = await client.FindAsync(ApiEvictions.PathOfPods(node), DrainJson.Default.NodePods, [HttpStatusCode.NotFound], cancel);
        if (there is null || there.IsDown) return [];
        var pods = there.Pods.Where(pod => pod.HasEmptyDir && !pod.Leaves && stops(pod)).ToList();
        if (pods.Count == 0) return [];

        // An earlier release cannot look into them.
        var path = $"gossip/v1/nodes/{Uri.EscapeDataString(node)}/files";
        if (await client.FindAsync(path, DrainJson.Default.EmptyDirList, [HttpStatusCode.NotFound], cancel) is not { } files)
            return [.. pods.Select(pod => $"{NameOf(pod)} has an emptyDir")];
        var volumes = files.Volumes.ToLookup(volume => volume.PodUid, volume => volume.Name);
        return
        [
            .. from pod in pods
               where volumes.Contains(pod.Uid)
               select $"{NameOf(pod)} has files in the emptyDir {string.Join(", ", volumes[pod.Uid])}",
        ];
    }

    static string NameOf(PlacedPod pod) => $"pod/{pod.Name} -n {pod.Namespace}";
}
