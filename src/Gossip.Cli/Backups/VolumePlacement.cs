using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Core.Survival;
using Gossip.Core.Tables.Claims;
using Gossip.Formats;
using Gossip.Kubernetes.Manifests;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Backups;

/// <summary>
/// Chooses the nodes of restored volumes. Each old node gets a successor, so that what was together or apart stays so. Claims that belong
/// together go elsewhere if their pods cannot run there.
/// </summary>
/// <param name="chosen">The successors that the user named.</param>
sealed class VolumePlacement(TargetNode[] nodes, IReadOnlyDictionary<string, string> chosen)
{
    readonly Dictionary<string, string> successors = new(chosen, StringComparer.Ordinal);

    /// <summary>What changed in workloads, a line each.</summary>
    public List<string> Notes { get; } = [];

    /// <summary>For a node that is down, but has a volume that stays.</summary>
    public void Keep(string node) => successors.TryAdd(node, node);

    /// <summary>Takes back a request that the volume never grew to, and that these nodes cannot meet either.</summary>
    /// <param name="size">What the volume had; 0 if that is not known.</param>
    /// <returns>A warning if the claim was changed.</returns>
    public string? LimitRequest(JsonObject claim, long size)
    {
        var requested = ClaimDocuments.SizeOf(claim);
        var copies = IsReplicated(claim) ? Math.Min(2, nodes.Length) : 1;
        if (size == 0 || requested <= size || nodes.Count(node => node.Disk >= requested) >= copies) return null;
        claim.Below("spec", "resources", "requests")!["storage"] = ClaimReport.Amount(size);
        return $"warning: claim {ClaimDocuments.NameOf(claim)} requests {ClaimReport.Amount(requested)}, for which the nodes have no room. "
            + $"It gets the {ClaimReport.Amount(size)} that its volume had";
    }

    /// <summary>Changes the documents: claims get their nodes, and workloads the new names.</summary>
    /// <param name="oldNodes">For each claim that is to get a node, the one that it had.</param>
    /// <param name="settled">The nodes of the claims that the cluster has already.</param>
    /// <exception cref="CliFailure">No node can take a volume.</exception>
    public void Place(
        IReadOnlyList<JsonObject> documents, IReadOnlyDictionary<string, string> oldNodes, IReadOnlyDictionary<string, string> settled)
    {
        var claims = documents.Where(ClaimDocuments.IsClaim).DistinctBy(ClaimDocuments.NameOf).ToDictionary(ClaimDocuments.NameOf);
        // A restore that is run again must choose as it did before.
        foreach (var (claim, node) in settled)
            if (claims.TryGetValue(claim, out var saved) && ClaimDocuments.NodeOf(saved) is { Length: > 0 } old && Find(old) is null)
                successors.TryAdd(old, node);
        var pinned = documents.SelectMany(NodePins.Of).Concat(claims.Values.Select(ClaimDocuments.NodeOf)).Where(name => name.Length > 0);
        foreach (var old in oldNodes.Values.Order(StringComparer.Ordinal).Concat(pinned).Distinct().OrderBy(old => Find(old) is null))
            if (!successors.ContainsKey(old) && (Find(old) ?? LeastUsed()) is { } next) successors[old] = next.Name;
        Rename(documents, successors, Notes);

        var uses = documents.SelectMany(document => ClaimDocuments.UsesOf(document, claims.Keys)).ToArray();
        var byClaim = uses.SelectMany(use => use.Claims, (use, claim) => (use, claim)).ToLookup(one => one.claim, one => one.use);
        foreach (var group in VolumeGroups.Of(oldNodes.Keys.Concat(settled.Keys), uses.Select(use => use.Claims)))
        {
            string[] open = [.. group.Where(oldNodes.ContainsKey)];
            if (open.Length == 0) continue;
            PodTemplate[] pods = [.. group.SelectMany(claim => byClaim[claim]).Distinct().Select(use => use.Pod).OfType<PodTemplate>()];
            var given = group.Select(settled.GetValueOrDefault).FirstOrDefault(node => node is not null)
                ?? chosen.GetValueOrDefault(oldNodes[open[0]]);
            var node = Choose([.. open.Select(claim => claims[claim])], pods, oldNodes[open[0]], given);
            foreach (var claim in open) ClaimDocuments.Bind(claims[claim], node);
        }
        // A claim that was left out of the backup starts empty, on the node where its pods' other volumes are.
        foreach (var group in VolumeGroups.Of(claims.Keys, uses.Select(use => use.Claims)))
        {
            var node = group.Select(claim => oldNodes.ContainsKey(claim) ? ClaimDocuments.NodeOf(claims[claim]) : null)
                .FirstOrDefault(name => name is not null);
            foreach (var claim in group.Where(claim => !oldNodes.ContainsKey(claim) && !settled.ContainsKey(claim)))
                if (node is not null && ClaimDocuments.NodeOf(claims[claim]).Length > 0) ClaimDocuments.Bind(claims[claim], node);
        }
    }

    /// <param name="notes">Gets a line for each workload that changed.</param>
    public static void Rename(IEnumerable<JsonObject> documents, IReadOnlyDictionary<string, string> names, List<string> notes)
    {
        foreach (var document in documents)
        {
            if (ClaimDocuments.IsClaim(document) && names.TryGetValue(ClaimDocuments.NodeOf(document), out var node))
                ClaimDocuments.Bind(document, node);
            notes.AddRange(NodePins.Rename(document, names).Select(pair =>
                $"{new Client.BackupItem(0, document)} requires node {pair.New} in place of {pair.Old}: change that in your files too"));
        }
    }

    string Choose(JsonObject[] claims, PodTemplate[] pods, string old, string? given)
    {
        var size = claims.Sum(ClaimDocuments.SizeOf);
        var (memory, cpu) = (pods.Sum(pod => pod.Requests.Memory.Value), pods.Sum(pod => pod.Requests.Cpu.Value));
        var isReplicated = claims.Any(IsReplicated);
        var candidates = given is null ? nodes : nodes.Where(node => node.Name == given).ToArray();
        var best = candidates.Where(node => Objection(node) is null)
            .OrderByDescending(node => node.Memory >= memory && node.MilliCpu >= cpu).ThenBy(node => node.IsGuest)
            .ThenByDescending(node => node.Name == successors.GetValueOrDefault(old))
            .ThenBy(node => successors.Values.Count(name => name == node.Name)).ThenByDescending(node => node.Disk).FirstOrDefault()
            ?? throw new CliFailure(
                $"no node can take the volume of {string.Join(", ", claims.Select(ClaimDocuments.NameOf))}. Nothing was changed.", 2,
                [
                    .. candidates.Take(10).Select(node => Objection(node)!),
                    given is null ? $"Correct one of these, or choose with '--node {old}=NODE'." : $"It must go to node {given}.",
                    "--exclude-namespace restores the other namespaces.",
                ]);
        (best.Disk, best.Memory, best.MilliCpu) = (best.Disk - size, best.Memory - memory, best.MilliCpu - cpu);
        return best.Name;

        // The user may know that a node is about to get its labels.
        string? Objection(TargetNode node) => node.Problem ?? (
            isReplicated && node.Labels[TargetNode.ReplicatesLabel] != "true"
                ? $"node {node.Name} cannot run replicated volumes: see 'gossip doctor' there"
            : given is not null ? null
            : node.IsCordoned ? $"node {node.Name} is cordoned"
            : size > 0 && size > node.Disk ? $"node {node.Name} has too little disk left for {BackupCall.Size(size)}"
            : pods.Select(node.Objection).FirstOrDefault(why => why is not null) is { } reason ? $"node {node.Name} {reason}"
            : null);
    }

    static bool IsReplicated(JsonObject claim) => claim.Annotation(ClaimBinding.ReplicatedAnnotation) == "true";

    TargetNode? Find(string name) => Array.Find(nodes, node => node.Name == name);

    TargetNode? LeastUsed() => nodes.Where(node => node.Problem is null)
        .OrderBy(node => node.IsCordoned || node.Taints.Length > 0 || node.IsGuest)
        .ThenBy(node => successors.Values.Count(name => name == node.Name))
        .ThenBy(node => node.Name, StringComparer.Ordinal).FirstOrDefault();
}
