using Gossip.Core.Ports;

namespace Gossip.Cli.Client;

/// <summary>The network as <c>/gossip/v1/network</c> tells it.</summary>
sealed record NetworkInfo(IReadOnlyList<RangeInfo> Ranges, IReadOnlyList<ServiceInfo> Services)
{
    /// <summary>Null while no node has a network.</summary>
    public string? PodRange { get; init; }

    /// <inheritdoc cref="PodRange"/>
    public string? ServiceRange { get; init; }

    public required IReadOnlyList<PathProblemInfo> Problems { get; init; }

    /// <summary>This node's UDP port for WireGuard. A node of 0.6.0 does not send it.</summary>
    public int TunnelPort { get; set; } = NetworkStatus.VpnPort;

    public static async Task<NetworkInfo> ReadAsync(NodeClient client, CancellationToken cancel) =>
        (await client.GetAsync("gossip/v1/network", cancel)).As(ResponseJson.Default.NetworkInfo);
}

/// <summary>Which addresses a node gives to its pods, and its own.</summary>
sealed record RangeInfo(string Node, string Range, string Address, bool Encrypted, string State)
{
    /// <summary>Null if the path works as expected, or is not tested.</summary>
    public PathInfo? Path { get; init; }
}

/// <param name="Mtu">0 unless it had to be lowered.</param>
sealed record PathInfo(string Kind, string Endpoint, string Relay, int Mtu, bool Down);

/// <param name="Down">Otherwise the traffic passes, but unencrypted.</param>
sealed record PathProblemInfo(string Node, string Peer, bool Down, string Problem, string Remedy);

sealed record ServiceInfo(
    string Namespace, string Name, string Type, string Address, IReadOnlyList<string> Ports, IReadOnlyList<EndpointInfo> Endpoints)
{
    public bool Asleep { get; init; }
}

/// <param name="TakesCalls">New connections go there.</param>
sealed record EndpointInfo(string Pod, string Node, string Address, bool TakesCalls, string Why);

/// <summary>What <c>/gossip/v1/names/NAMESPACE/NAME</c> found.</summary>
/// <param name="Name">The whole name.</param>
/// <param name="Targets">Host and port of SRV records.</param>
sealed record NameInfo(string Name, IReadOnlyList<string> Addresses, IReadOnlyList<string> Targets, string Pointer, string Alias);

/// <summary>What <c>/gossip/v1/network/check</c> found.</summary>
sealed record CheckInfo(IReadOnlyList<FindingInfo> Findings);

/// <param name="Node">Who tried it.</param>
/// <param name="Problem">Empty when it went well.</param>
sealed record FindingInfo(string Node, string About, double Milliseconds, string Problem);
