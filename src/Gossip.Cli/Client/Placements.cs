using System.Net;
using Gossip.Core.Primitives;

namespace Gossip.Cli.Client;

/// <param name="Memory">Bytes.</param>
sealed record LoadInfo(long MilliCpu, long Memory)
{
    public override string ToString() => new Load(MilliCpu, Memory).ToString();
}

/// <param name="State">moving, moved or stayed.</param>
sealed record MoveInfo(string State, string From, string To, string Why, string Message);

/// <param name="Node">Empty while it has none.</param>
sealed record PlacementInfo(string Namespace, string Name, string Node, bool Ready, LoadInfo Requested, MoveInfo? Move)
{
    /// <summary>The name without the suffix of its run.</summary>
    public required string SlotName { get; init; }
}

/// <summary>Pods as <c>/gossip/v1/placements</c> lists them.</summary>
sealed record Placements(IReadOnlyList<PlacementInfo> Pods)
{
    /// <summary>By namespace and name. Null if the user may not list pods.</summary>
    /// <param name="ns">Empty for all.</param>
    public static async Task<ILookup<(string, string), PlacementInfo>?> FindAsync(NodeClient node, string ns, CancellationToken cancel)
    {
        var path = $"gossip/v1/placements/{Uri.EscapeDataString(ns)}".TrimEnd('/');
        var (_, body) = await node.TryAsync(HttpMethod.Get, path, null, [HttpStatusCode.Forbidden], cancel);
        return body?.As(ResponseJson.Default.Placements).Pods.ToLookup(pod => (pod.Namespace, pod.Name));
    }
}
