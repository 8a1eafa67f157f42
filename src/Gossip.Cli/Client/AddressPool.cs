using System.Diagnostics;
using System.Text.Json.Nodes;

namespace Gossip.Cli.Client;

/// <summary>An address of the pool.</summary>
/// <param name="Used">Only such an address has a holder.</param>
/// <param name="Holder">Empty while no node holds it.</param>
sealed record AddressInfo(string Address, bool Used, string Holder, IReadOnlyList<string> Services, string Problem);

/// <summary>A LoadBalancer without an address.</summary>
sealed record PendingService(string Service, string Problem);

/// <summary>The floating addresses, as <c>/gossip/v1/addresses</c> lists them.</summary>
sealed record AddressPool(IReadOnlyList<AddressInfo> Addresses, IReadOnlyList<PendingService> Pending)
{
    public const string Path = "gossip/v1/addresses";

    /// <summary>A node that has just started listens for 2.5 s before it takes an address.</summary>
    static readonly TimeSpan HolderTimeout = TimeSpan.FromSeconds(10);

    /// <summary>An address that no other node can take stays where it is.</summary>
    static readonly TimeSpan HandoverTimeout = TimeSpan.FromSeconds(3);

    /// <exception cref="CliFailure">The node cannot be reached, or rejects the request.</exception>
    public static async Task<AddressPool> ReadAsync(NodeClient node, CancellationToken cancel) =>
        (await node.GetAsync(Path, cancel)).As(ResponseJson.Default.AddressPool);

    /// <param name="change"><c>add</c> or <c>remove</c>.</param>
    public static async Task<AddressPool> ChangeAsync(NodeClient node, string change, string[] addresses, CancellationToken cancel) =>
        (await node.PostAsync(Path, new JsonObject { [change] = new JsonArray([.. addresses.Select(one => (JsonNode)one)]) }, cancel))
            .As(ResponseJson.Default.AddressPool);

    /// <summary>Waits a few seconds at most, until every address in use has a holder.</summary>
    public static async Task<AddressPool> UntilHeldAsync(NodeClient node, CancellationToken cancel)
    {
        for (var clock = Stopwatch.StartNew(); ; await Task.Delay(100, cancel))
        {
            var pool = await ReadAsync(node, cancel);
            if (pool.Addresses.All(one => !one.Used || one.Holder.Length > 0) || clock.Elapsed > HolderTimeout) return pool;
            if (clock.Elapsed > HandoverTimeout && pool.Addresses.Any(one => one.Problem.Length > 0)) return pool;
        }
    }

    /// <summary>The API at the first address, on the port of a node's own; null unless a node holds it.</summary>
    public Uri? ApiLike(Uri own) =>
        Addresses is [{ Holder.Length: > 0 } first, ..] ? new UriBuilder(own) { Host = first.Address }.Uri : null;
}
