using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;

namespace Gossip.Core.Links;

/// <summary>
/// Reports broken links, and decides which end is at fault. Both ends see the same failure, so each compares it with its other peers.
/// </summary>
sealed class LinkHealth(IMemberList members, LinkTable links)
{
    /// <summary>A detour is cheap, but an alert is not. At 20 % loss each way, ten misses in a row have a chance of 1 in 27,000.</summary>
    const int MissesUntilReported = 10;

    /// <summary>A verdict needs this many peers, or all.</summary>
    const int SampleSize = 5;

    const int MaxNames = 3;

    static readonly TimeSpan PassCountsFor = TimeSpan.FromSeconds(10);

    readonly List<(NodeId Node, LinkPaths Path, Instant At)> passes = [];
    LinkPaths impaired;

    public static bool IsLasting(LinkPath path) => path is { IsDown: true, Misses: >= MissesUntilReported };

    /// <summary>A full-size probe got its response.</summary>
    public void OnPassed(PeerLink link, LinkPath path, Instant now)
    {
        passes.RemoveAll(pass => now - pass.At >= PassCountsFor || (pass.Node == link.Node && pass.Path == path.Kind));
        passes.Add((link.Node, path.Kind, now));
    }

    public bool HasPassed(NodeId node, LinkPaths path, Instant now) =>
        passes.Exists(pass => pass.Node == node && pass.Path == path && now - pass.At < PassCountsFor);

    /// <returns>The paths to test with another peer.</returns>
    public LinkPaths Update(Instant now)
    {
        var doubted = UpdatePath(LinkPaths.Streams, now) | UpdatePath(LinkPaths.LargeDatagrams, now);
        links.IsImpaired = impaired != LinkPaths.None;
        return doubted;
    }

    public void Report(List<HealthProblem> problems)
    {
        if (links.IsImpaired)
            problems.Add(new HealthProblem("NetworkImpaired",
                $"{Capacity.NetworkImpaired}. Check the MTU of its network and tunnels, and that firewalls allow TCP and UDP on its port")
            {
                FailsReadiness = true,
            });
        if (Failing(LinkPaths.Datagrams) is [_, ..] unreachable)
            problems.Add(new HealthProblem("PeerUnreachable",
                $"datagrams do not pass between this node and {Names(unreachable)}, so messages take a detour. "
                + "Check the routes and firewalls between them"));
        List<Member> degraded = [.. Failing(LinkPaths.Streams).Union(Failing(LinkPaths.LargeDatagrams)).Where(IsUnexplained)];
        if (degraded.Count > 0 && !links.IsImpaired)
            problems.Add(new HealthProblem("LinkDegraded",
                $"streams or large packets do not pass between this node and {Names(degraded)}, so messages are sent in small pieces. "
                + "Check the MTU and the firewalls between them"));
    }

    LinkPaths UpdatePath(LinkPaths path, Instant now)
    {
        var failing = Failing(path);
        var passing = passes.Count(pass => pass.Path == path && now - pass.At < PassCountsFor);
        if (failing.Count <= passing || passing >= SampleSize)
        {
            impaired &= ~path;
            return LinkPaths.None;
        }
        var unexplained = failing.FindAll(IsUnexplained);
        if ((impaired & path) == 0 && unexplained.Count == 0) return LinkPaths.None;
        if (failing.Count + passing < Math.Min(SampleSize, ComparablePeers())) return path;

        // Of two nodes alone, nobody can tell which is at fault. The older one stays ready, so that one serves.
        if (unexplained.Count > passing + 1 || (passing == 0 && unexplained is [var only] && IsOlder(only))) impaired |= path;
        return LinkPaths.None;
    }

    /// <summary>The peers with which the path has been down for a while. A link that is down as a whole counts only as that.</summary>
    List<Member> Failing(LinkPaths kind) =>
    [
        .. from link in links.Watched
           where link.Paths.Any(path => path.Kind == kind && IsLasting(path))
           where links.Find(link.Address) == link && (kind == LinkPaths.Datagrams || !link.Datagrams.IsDown)
           select members.Find(link.Node)!,
    ];

    int ComparablePeers()
    {
        var count = 0;
        foreach (var peer in members.Live)
            if (peer.Id != members.Self && (peer.DownPaths & LinkPaths.Datagrams) == 0) count++;
        return count;
    }

    bool IsOlder(Member peer) =>
        (peer.Incarnation.Boot, peer.Id.Value).CompareTo((members.Find(members.Self)!.Incarnation.Boot, members.Self.Value)) < 0;

    /// <summary>The peer has not said that the fault is its own.</summary>
    static bool IsUnexplained(Member peer) => !peer.Capacity.IsNetworkImpaired;

    static string Names(List<Member> peers) =>
        string.Join(", ", peers.Select(peer => peer.Name).Order(StringComparer.Ordinal).Take(MaxNames))
        + (peers.Count > MaxNames ? " and others" : "");
}
