using System.Net;
using Gossip.Node.Draining;

namespace Gossip.Kubernetes.Draining;

sealed record ClaimList(ClaimInfo[] Volumes);

sealed record ClaimProblem(string Message);

/// <summary>What a drain needs to know of a claim.</summary>
/// <param name="Node">Its owner.</param>
/// <param name="Replica">The node with a current second copy.</param>
/// <param name="NextReplica">The node that is getting one.</param>
/// <param name="NodePath">The claim is empty and stands for a path of its node, so no drain moves it.</param>
sealed record ClaimInfo(
    string Namespace, string Name, string Status, bool Replicated, string[] Pods, string? Node = null, string? Replica = null,
    string? NextReplica = null, bool NodePath = false, ClaimProblem[]? Problems = null)
{
    public const string Root = "gossip/v1/volumes";

    /// <summary>Of a replicated one: it has fewer than two current copies.</summary>
    public bool IsDegraded => Status is "Degraded" or "NodeDown";

    /// <summary>What the user must do to move a claim that stands for a path; empty for any other.</summary>
    public string MoveAdvice => NodePath
        ? $"it stands for a path of the node: copy the files, then run 'gossip volume move {this} NODE'"
        : "";

    /// <summary>A host app's API, or a user who may not list claims, shows none.</summary>
    /// <param name="node">Null for all.</param>
    /// <param name="isRequired">Fail in those cases instead.</param>
    public static async Task<ClaimInfo[]> ListAsync(ApiClient client, string? node, bool isRequired, CancellationToken cancel)
    {
        var path = $"{Root}?namespace=&node={Uri.EscapeDataString(node ?? "")}&measure=false";
        HttpStatusCode[] expected = isRequired ? [HttpStatusCode.NotFound] : [HttpStatusCode.NotFound, HttpStatusCode.Forbidden];
        if (await client.FindAsync(path, DrainJson.Default.ClaimList, expected, cancel) is { } list) return list.Volumes;
        if (!isRequired) return [];
        throw new ActionFailure("this node serves no volume commands: choose another with --server") { Status = HttpStatusCode.NotFound };
    }

    public static string PathOf(string @namespace, string name) =>
        $"{Root}/{Uri.EscapeDataString(@namespace)}/{Uri.EscapeDataString(name)}";

    public override string ToString() => $"{Namespace}/{Name}";
}
