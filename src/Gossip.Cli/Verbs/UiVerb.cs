using System.CommandLine;
using System.Net;
using Gossip.Cli.Client;

namespace Gossip.Cli.Verbs;

/// <summary>The dashboard of a cluster, on this machine and with this user's rights.</summary>
static class UiVerb
{
    public static Command Create()
    {
        var port = PortOption.Create("The port on 127.0.0.1 to serve on; 0 picks a free one", 0, least: 0);
        var (noOpen, server, json) = (DashboardHost.NoOpen(), ServerOption.Create(), ServerOption.Json());
        var command = new Command("ui", """
            Open the cluster's dashboard in your browser.

            Serves it on 127.0.0.1 until Ctrl-C, with your own rights in the cluster. Prints a
            link that logs one browser in; Enter prints another. Moves to another node if its
            own is lost.

            Examples:
              gossip ui
              gossip ui --port 8001 --no-open
            """) { port, noOpen, server, json };
        command.SetAction(async (parsed, cancel) =>
        {
            using var client = server.Connect(parsed);
            var address = client.Address;
            await CheckNodeAsync(client, cancel);
            var link = new DashboardLink(address, () => ApiCredentials.Find(address));
            _ = link.FollowClusterAsync(client.Address, client.Credentials, cancel);
            var host = new DashboardHost(parsed.GetValue(port), OpensBrowser: !parsed.GetValue(noOpen), parsed.GetValue(json));
            await host.RunAsync(link.Current, powerNode: null, cancel);
            return 0;
        });
        return command;
    }

    /// <summary>A wrong address or missing credentials are reported in the terminal, where they can be fixed.</summary>
    static async Task CheckNodeAsync(NodeClient client, CancellationToken cancel)
    {
        using var request = new HttpRequestMessage(HttpMethod.Get, "gossip/v1/dashboard/stream");
        using var response = await client.SendAsync(request, cancel, HttpCompletionOption.ResponseHeadersRead);
        if (response.StatusCode == HttpStatusCode.NotFound)
            throw new CliFailure($"the server at {client.Server} has no dashboard: choose a Gossip node with --server");
        if (!response.IsSuccessStatusCode) await NodeClient.ReadAsync(response, cancel);
    }
}
