using System.Net;
using System.Text.Json.Nodes;

namespace Gossip.Cli.Client;

/// <summary>Requests about one workload that may sleep. They do nothing for any other.</summary>
/// <param name="kind">A Service stands for its workload.</param>
sealed class SleeperClient(NodeClient node, string @namespace, string kind, string name)
{
    static readonly HttpStatusCode[] Unserved = [HttpStatusCode.NotFound, HttpStatusCode.Forbidden];

    /// <summary>The node gives up after two minutes.</summary>
    static readonly TimeSpan WakeTimeout = TimeSpan.FromMinutes(3);

    string Path => $"gossip/v1/sleepers/{Uri.EscapeDataString(@namespace)}/{kind}/{Uri.EscapeDataString(name)}";

    /// <returns>Why it did not wake; null if it did, or cannot be asked to.</returns>
    public async Task<string?> WakeAsync(CancellationToken cancel)
    {
        using var patient = new NodeClient(node.Server, WakeTimeout, node.Credentials);
        var (_, body) = await patient.TryAsync(HttpMethod.Post, $"{Path}/wake", new JsonObject(), Unserved, cancel);
        return body?["failure"]?.ToString();
    }

    /// <summary>Those within its idle timeout, the latest first.</summary>
    public Task<string[]> CallersAsync(CancellationToken cancel) => ListAsync("callers", cancel);

    /// <summary>Where it last fell asleep.</summary>
    public Task<string[]> NodesAsync(CancellationToken cancel) => ListAsync("nodes", cancel);

    async Task<string[]> ListAsync(string field, CancellationToken cancel)
    {
        var (_, body) = await node.TryAsync(HttpMethod.Get, Path, null, Unserved, cancel);
        return body?[field] is null ? [] : body.Texts(field);
    }
}
