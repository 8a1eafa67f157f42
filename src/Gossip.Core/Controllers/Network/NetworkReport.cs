using System.Collections.Immutable;
using Gossip.Core.Kinds;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.View;

namespace Gossip.Core.Network;

/// <summary>What a person wants to know of the network, as one node sees it.</summary>
/// <param name="Ranges">In order of node.</param>
/// <param name="Services">In order of namespace and name.</param>
sealed record NetworkReport(ImmutableArray<RangeReport> Ranges, ImmutableArray<ServiceReport> Services)
{
    public static NetworkReport Of(ClusterView view)
    {
        var states = view.Nodes.ToDictionary(node => node.Member.Name, node => node.Member, StringComparer.Ordinal);
        var self = view.Nodes.FirstOrDefault(node => node.Member.Id == view.Self)?.Member.Card;
        var endpoints = view.Endpoints.ToDictionary(one => one.Service);
        var reach = new PodReach(view);
        return new NetworkReport(
            [
                .. view.Objects.Where(one => ObjectKinds.RoleOf(one.Name) == KindRole.PodRange)
                    .Select(one => new RangeReport(
                        one.Name.Name, RangeBook.Read(one[PodRangeKind.RangeField] ?? default)?.ToString() ?? "",
                        states.TryGetValue(one.Name.Name, out var node) ? node.Address.Host : "",
                        (self?.TunnelKey is { Length: > 0 } && node?.Card.TunnelKey is { Length: > 0 } && node.Id != view.Self)
                            || reach.PathTo(one.Name.Name) is { Kind: PathKind.WireGuard or PathKind.Relay, WasEncrypted: true },
                        node?.State.ToString() ?? "unknown")
                    {
                        Path = reach.PathTo(one.Name.Name),
                    }),
            ],
            [
                .. view.Objects.Where(one => ObjectKinds.RoleOf(one.Name) == KindRole.Service && !one.NameConflict && !one.Deleting)
                    .Select(one => Of(one, endpoints.GetValueOrDefault(one.Name), GivenEndpoints.Of(one.Name, view), states, reach)),
            ]);
    }

    /// <summary>What the live nodes report about their paths to each other, in order of node.</summary>
    public static IEnumerable<(string Node, PathStatus Path)> PathProblems(ClusterView view)
    {
        var live = view.Nodes.Where(node => node.Member.IsLive).ToDictionary(node => node.Member.Name, StringComparer.Ordinal);
        return from node in live.Values.OrderBy(node => node.Member.Name, StringComparer.Ordinal)
               from path in NetworkStatusJson.Of(node, view)?.Paths ?? []
               where path.Problem.Length > 0 && live.ContainsKey(path.Peer)
               select (node.Member.Name, path);
    }

    static ServiceReport Of(
        ObjectView service, EndpointsView? endpoints, ImmutableArray<GivenEndpoint> given, Dictionary<string, Member> nodes, PodReach reach)
    {
        var spec = ServiceSpec.Read(path => service[path] ?? default);
        bool IsSuspected(EndpointView one) => nodes.GetValueOrDefault(one.NodeName)?.IsReachable == false || reach.IsDown(one.NodeName);
        string Why(EndpointView one) => $"its node is {(nodes[one.NodeName].State == MemberState.Suspect ? "suspected" : "unreachable")}";
        var isAnySure = endpoints?.Ready.Any(one => !IsSuspected(one)) == true;
        var isAnyServing = endpoints is not null && (!endpoints.Ready.IsEmpty || endpoints.Terminating.Any(one => one.IsServing));
        var showsAll = spec.HasStableAddress ? !isAnyServing && endpoints?.NotReady.IsEmpty == true : spec.ShowsUnready;
        return new ServiceReport(
            service.Name.Namespace, service.Name.Name, spec.Type.ToString(),
            (spec.Address ?? spec.StableAddress)?.ToString() ?? (spec.IsHeadless ? "None" : ""),
            [.. spec.Ports.Select(Text)],
            [
                .. (endpoints?.Ready ?? []).Select(one => new EndpointReport(
                    one.PodName, one.NodeName, one.Ip, !IsSuspected(one) || !isAnySure,
                    !IsSuspected(one) ? "ready" : isAnySure ? $"{Why(one)}, and others are ready" : Why(one))),
                .. (endpoints?.NotReady ?? []).Select(one => new EndpointReport(
                    one.PodName, one.NodeName, one.Ip, spec.HasStableAddress ? !isAnyServing : spec.ShowsUnready, "not ready")),
                .. (endpoints?.Terminating ?? []).Select(one => new EndpointReport(
                    one.PodName, one.NodeName, one.Ip, showsAll || one.IsServing && endpoints!.Ready.IsEmpty, "terminating")),
                .. given.Where(one => endpoints is null || !one.IsMirrored).Select(one => new EndpointReport(
                    "", one.NodeName, one.Address.ToString(), one.IsReady, one.IsReady ? "set manually" : "set manually, not ready")),
            ]);
    }

    static string Text(ServicePort port)
    {
        var opened = port.NodePort > 0 ? $":{port.NodePort}" : "";
        return $"{port.Number}{opened}/{port.Protocol.ToString().ToLowerInvariant()}";
    }
}

/// <summary>Which addresses a node gives to its pods.</summary>
/// <param name="IsEncrypted">What pods here and there say to each other is.</param>
sealed record RangeReport(string Node, string Range, string Via, bool IsEncrypted, string State)
{
    /// <summary>Null if the path from this machine works as expected, or is not tested.</summary>
    public PathStatus? Path { get; init; }
}

/// <param name="Ports">As kubectl writes them: <c>80:30080/tcp</c>.</param>
sealed record ServiceReport(
    string Namespace, string Name, string Type, string Address, ImmutableArray<string> Ports, ImmutableArray<EndpointReport> Endpoints);

/// <param name="TakesCalls">New connections go there.</param>
/// <param name="Why">Why they do, or do not.</param>
sealed record EndpointReport(string Pod, string Node, string Address, bool TakesCalls, string Why);
