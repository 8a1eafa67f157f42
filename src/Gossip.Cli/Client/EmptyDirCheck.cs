using System.Text.Json.Nodes;
using Gossip.Cli.Storage;

namespace Gossip.Cli.Client;

/// <summary>Keeps a drain from deleting the files of emptyDirs without the user's consent.</summary>
static class EmptyDirCheck
{
    public const string Option = "--delete-emptydir-data";

    /// <summary>One line for each pod whose files would be deleted.</summary>
    /// <param name="stopsDaemons">The pods of DaemonSets end too.</param>
    public static Task<string[]> ListAsync(NodeClient client, string node, bool stopsDaemons, CancellationToken cancel) =>
        ListAsync(client, node, pod => stopsDaemons || !pod.Flag("stays"), cancel);

    /// <summary>For the move of a volume, which replaces the pods that use it.</summary>
    /// <param name="path">The API's path of its claim.</param>
    /// <exception cref="CliFailure">One of them has files.</exception>
    public static async Task BeforeMoveAsync(NodeClient client, string path, string target, CancellationToken cancel)
    {
        var all = await VolumeDrain.ListAsync(client, null, isRequired: false, cancel);
        var volume = Array.Find(all, one => VolumeInfo.PathOf(one.Namespace, one.Name) == path);
        if (volume is not { Node.Length: > 0, Pods.Length: > 0 } || volume.Node == target) return;
        bool UsesIt(JsonNode? pod) => pod.Text("namespace") == volume.Namespace && volume.Pods.Contains(pod.Text("name"));
        Reject(volume.Node, await ListAsync(client, volume.Node, UsesIt, cancel));
    }

    static async Task<string[]> ListAsync(NodeClient client, string node, Func<JsonNode?, bool> stops, CancellationToken cancel)
    {
        var path = $"gossip/v1/nodes/{Uri.EscapeDataString(node)}";
        var there = await client.FindAsync($"{path}/pods", cancel);
        if (there is null || there.Text("state") is "Dead" or "Left") return [];
        var pods = there.Items("pods").Where(pod => pod.Flag("hasEmptyDir") && !pod.Flag("leaves") && stops(pod)).ToList();
        if (pods.Count == 0) return [];

        // An earlier release cannot look into them.
        if (await client.FindAsync($"{path}/files", cancel) is not { } files)
            return [.. pods.Select(pod => $"{NameOf(pod)} has an emptyDir")];
        var volumes = files.Items("volumes").ToLookup(volume => volume.Text("podUid"), volume => volume.Text("name"));
        return
        [
            .. from pod in pods
               where volumes.Contains(pod.Text("uid"))
               select $"{NameOf(pod)} has files in the emptyDir {string.Join(", ", volumes[pod.Text("uid")])}",
        ];
    }

    /// <exception cref="CliFailure">There are such pods.</exception>
    public static void Reject(string node, string[] pods)
    {
        if (pods.Length == 0) return;
        throw new CliFailure(
            $"stopping pods on {node} would delete files, so none was evicted. Save them first, or add {Option}", 1, pods);
    }

    static string NameOf(JsonNode? pod) => $"pod/{pod.Text("name")} -n {pod.Text("namespace")}";
}
