using System.Net;
using Gossip.Kubernetes.Security;

namespace Gossip.Cli.Client;

/// <summary>The client's end of an <see cref="ApiTunnel"/>.</summary>
/// <param name="clients">For the server, of which the first that it accepts is used.</param>
sealed class MemberTunnel(HttpClient[] clients, Uri server, string member)
{
    /// <summary>The member's certificate has this name. Its address may also be another member's.</summary>
    public static Uri UrlOf(Uri api) => new UriBuilder(api) { Host = "localhost" }.Uri;

    /// <summary>False if the member is to be called directly.</summary>
    public async Task<bool> IsOfferedAsync(CancellationToken cancel)
    {
        await using var stream = await TryOpenAsync(cancel);
        return stream is not null;
    }

    public void Attach(SocketsHttpHandler handler)
    {
        handler.UseProxy = false;
        // The stream between the nodes is sealed with a key that the next step may drop.
        handler.PooledConnectionLifetime = TimeSpan.Zero;
        handler.ConnectCallback = async (_, cancel) =>
            await TryOpenAsync(cancel) ?? throw new IOException($"the node at {server} no longer relays to it");
    }

    async Task<Stream?> TryOpenAsync(CancellationToken cancel)
    {
        foreach (var client in clients)
        {
            var url = new Uri(server, $"{ApiTunnel.Path[1..]}?node={Uri.EscapeDataString(member)}");
            using var request = new HttpRequestMessage(HttpMethod.Get, url);
            request.Headers.Connection.Add("Upgrade");
            request.Headers.Add("Upgrade", ApiTunnel.UpgradeName);
            var response = await client.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancel);
            if (response.StatusCode == HttpStatusCode.SwitchingProtocols) return await response.Content.ReadAsStreamAsync(cancel);
            response.Dispose();
            if (response.StatusCode != HttpStatusCode.Unauthorized) break;
        }
        return null;
    }
}
