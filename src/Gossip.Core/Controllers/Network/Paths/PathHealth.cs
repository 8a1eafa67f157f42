using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Tables;
using Gossip.Core.Turns;

namespace Gossip.Core.Network;

/// <summary>Reports the paths of pod traffic that this node has found to be down, or unencrypted outside a private network.</summary>
sealed class PathHealth(NodeConfig config, Catalog objects, IMemberList members) : INodePart
{
    public const string Unreachable = "PodsUnreachable", Unencrypted = "PodTrafficUnencrypted";

    const int MaxNames = 5;

    ReadOnlyMemory<byte> json;
    NetworkStatus? status;

    public void CheckHealth(List<HealthProblem> problems, Now now)
    {
        if (config.Network is not { IsolatesPods: true }) return;
        var stored = objects.Find(RangeBook.NameOf(config.Card.Name))?.Json(PodRangeKind.NetworkField) ?? default;
        if (!stored.Span.SequenceEqual(json.Span)) status = NetworkStatusJson.Read(json = stored);
        if (status is not { HasResponder: true, Paths.IsEmpty: false }) return;
        var failing = status.Paths.Where(path => path.Problem.Length > 0 && members.Find(NodeId.Of(path.Peer)) is { IsLive: true });
        foreach (var paths in failing.GroupBy(path => path.IsDown ? Unreachable : Unencrypted))
            problems.Add(new HealthProblem(paths.Key, Describe([.. paths])));
    }

    static string Describe(List<PathStatus> paths)
    {
        var text = $"{paths[0].Problem}. {paths[0].Remedy}";
        if (paths.Count == 1) return text;
        var others = string.Join(", ", paths.Skip(1).Take(MaxNames).Select(path => path.Peer));
        var more = paths.Count > MaxNames + 1 ? " and others" : "";
        return $"{text}. This also concerns {others}{more}: see 'gossip net check'";
    }
}
