using System.Collections.Concurrent;
using Gossip.Node.Instances;
using Gossip.Node.Links;
using Gossip.Node.Workloads;
using Microsoft.Extensions.Logging;

namespace Gossip.AspNetCore;

/// <summary>What a host does with a request before it forwards it.</summary>
enum ForwardingRole : byte
{
    /// <summary>It leaves the middleware after routing to the other host, which has the same.</summary>
    Peer,

    /// <summary>It may check more than the other host, so the request makes a first pass through its middleware and filters.</summary>
    Front,

    /// <summary>It runs its middleware and filters around the forwarding.</summary>
    Gateway,
}

/// <summary>Decides this host's role. It skips its own checks only if nothing sets it apart from the other host.</summary>
sealed partial class FrontHosts(GossipNode node, AppIdentity identity)
{
    readonly ILogger logger = node.App.LoggerOf("Gossip.AspNetCore");
    readonly ConcurrentDictionary<string, bool> loggedSets = [];

    /// <param name="link">Null for a host without this package, which does not tell its identity.</param>
    public ForwardingRole RoleFor(CallLink? link, InstanceRouteOptions route)
    {
        if (IsOtherApp(link, route)) return ForwardingRole.Gateway;
        if (route.GatewaySetting == false) return ForwardingRole.Peer;
        if (InstanceHandler.Find(node.Options, route.Name) is not { } handler) return ForwardingRole.Gateway;
        if (link is null || !handler.Options.Workload.Placement.Required.TrueForAll(HasLabel)) return ForwardingRole.Front;
        if (identity.HasSameSettings(link.PeerApp)) return ForwardingRole.Peer;
        if (loggedSets.TryAdd(route.Name, true)) LogOtherSettings(route.Name);
        return ForwardingRole.Front;
    }

    /// <summary>Whether this host's middleware has nothing in common with the other's, so that its run is no first pass.</summary>
    public bool IsOtherApp(CallLink? link, InstanceRouteOptions route) =>
        route.IsGateway || (link is not null && !identity.HasSameName(link.PeerApp));

    bool HasLabel(HostLabel label) =>
        node.Options.Labels.TryGetValue(label.Key, out var value) && (label.Values is [] || label.Values.Contains(value));

    [LoggerMessage(310, LogLevel.Information,
        "a host of {Name} has other settings than this one, so the requests that are forwarded to it run the middleware of both")]
    partial void LogOtherSettings(string name);
}
