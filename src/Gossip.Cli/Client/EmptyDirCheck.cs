using System.Text.Json.Nodes;

namespace Gossip.Cli.Client;

/// <summary>Keeps a drain from deleting the files of emptyDirs without the user's consent.</summary>
static class EmptyDirCheck
{
    public const string Option = "--delete-emptydir-data";

    /// <summary>One line for each pod whose files would be deleted.</summary>
    /// <param name="stopsDaemons">The pods of DaemonSets end too.</param>
    public static async Task<string[]> ListAsync(NodeClient client, string node, bool stopsDaemons, CancellationToken cancel)
    {
        var path = $"gossip/v1/nodes/{Uri.EscapeDataString(node)}";
        var there = await client.GetAsync($"{path}/pods", cancel);
        if (there.Text("state") is "Dead" or "Left") return [];
        var pods = there.Items("pods").Where(pod => pod.Flag("hasEmptyDir") && !pod.Flag("leaves") && (stopsDaemons || !pod.Flag("stays")))
            .ToList();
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
            $"stopping the pods of {node} would delete files, so none was evicted. Save them with 'gossip cp', or add {Option}", 1, pods);
    }

    static string NameOf(JsonNode? pod) => $"pod/{pod.Text("name")} -n {pod.Text("namespace")}";
}
