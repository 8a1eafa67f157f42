using System.Net;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Cli.Display;

namespace Gossip.Cli.Client;

/// <summary>Chooses the node to talk to: the user's own while it responds, else another of its cluster.</summary>
sealed class Failover
{
    const string ServersPath = "gossip/v1/dashboard/servers";

    /// <summary>A machine that is off rejects no connection, so the others are tried while the first attempt still waits.</summary>
    static readonly TimeSpan HeadStart = TimeSpan.FromSeconds(2), ProbeTimeout = TimeSpan.FromSeconds(10);

    readonly KnownServers known;
    volatile Uri current;

    Failover(Uri server, ApiCredentials credentials, Uri first)
    {
        current = first;
        known = new KnownServers(server, credentials);
    }

    /// <summary>Ends with a slash.</summary>
    public Uri Current => current;

    /// <summary>Null unless a CA of the cluster's own can vouch for other nodes. A public CA vouches for anyone.</summary>
    public static Failover? For(Uri server, ApiCredentials credentials, Uri? first = null) =>
        server.Scheme == Uri.UriSchemeHttps && KubeconfigAccess.AreOfGossip(credentials.Roots)
            ? new Failover(server, credentials, first ?? server)
            : null;

    /// <summary>Moves to another node if the current one does not respond, and learns the cluster's nodes from the one that does.</summary>
    /// <param name="send">Sends a request with the user's credentials, and checks the server's certificate.</param>
    /// <returns>Null if a node responded, or else the error of the current one.</returns>
    public async Task<Exception?> CheckAsync(
        Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> send, CancellationToken cancel)
    {
        using var probing = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        probing.CancelAfter(ProbeTimeout);
        var before = current;
        var own = ProbeAsync(before, send, probing.Token);
        await Task.WhenAny(own, Task.Delay(HeadStart, probing.Token));
        var others = own is { IsCompleted: true, Result.IsUp: true } ? [] : Others(before);
        await foreach (var finished in Task.WhenEach([own, .. others.Select(other => ProbeAsync(other, send, probing.Token))]))
        {
            if (await finished is not { IsUp: true } probe) continue;
            if (probe.Servers is not null) known.Remember(probe.Servers);
            if (probe.Server != before && Interlocked.CompareExchange(ref current, probe.Server, before) == before)
                Output.Note($"{NameOf(before)} does not respond, so {NameOf(probe.Server)} is used");
            await probing.CancelAsync();
            return null;
        }
        cancel.ThrowIfCancellationRequested();
        return (await own).Error;
    }

    public static string NameOf(Uri server) => server.AbsoluteUri.TrimEnd('/');

    /// <param name="Servers">Null if the node did not list them.</param>
    sealed record Probe(Uri Server, bool IsUp, string[]? Servers = null, Exception? Error = null);

    Uri[] Others(Uri except) =>
    [
        .. known.Urls.Select(url => Uri.TryCreate($"{url.TrimEnd('/')}/", UriKind.Absolute, out var parsed) ? parsed : null).OfType<Uri>()
            .Where(url => url.Scheme == Uri.UriSchemeHttps && url != except),
    ];

    static async Task<Probe> ProbeAsync(
        Uri server, Func<HttpRequestMessage, CancellationToken, Task<HttpResponseMessage>> send, CancellationToken cancel)
    {
        try
        {
            using var request = new HttpRequestMessage(HttpMethod.Get, new Uri(server, ServersPath));
            using var response = await send(request, cancel);
            // A node that is starting or stopping responds with 503.
            if (!response.IsSuccessStatusCode) return new Probe(server, IsUp: response.StatusCode < HttpStatusCode.InternalServerError);
            return new Probe(server, IsUp: true, JsonNode.Parse(await response.Content.ReadAsStringAsync(cancel)).Texts("servers"));
        }
        catch (Exception error) when (error is HttpRequestException or OperationCanceledException or ObjectDisposedException)
        {
            return new Probe(server, IsUp: false, Error: error);
        }
        catch (Exception error) when (error is JsonException or CliFailure or IOException)
        {
            return new Probe(server, IsUp: true);
        }
    }
}
