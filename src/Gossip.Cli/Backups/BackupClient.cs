using System.Net;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Gossip.Backups;
using Gossip.Cli.Client;
using Gossip.Cli.Display;
using Gossip.Kubernetes.Manifests;
using Gossip.Volumes.Backups;

namespace Gossip.Cli.Backups;

/// <summary>Has the nodes work on a repository, and shows their progress.</summary>
/// <param name="settings">What the user gave. The node adds the saved ones.</param>
sealed class BackupClient(NodeClient node, BackupSettings settings, bool isQuiet)
{
    /// <summary>Known after the first call.</summary>
    public string Repository { get; private set; } = "";

    /// <inheritdoc cref="Repository"/>
    public BackupSettings Policy { get; private set; } = new([]);

    public BackupSettings Given => settings;

    /// <returns>Oldest first, and the id that this cluster gives its own.</returns>
    public async Task<(StoredBackup[] Backups, string Cluster)> ListAsync(CancellationToken cancel)
    {
        var listed = await CallAsync("list", [], cancel);
        return (listed.Part("backups").As(RepositoryJson.Default.StoredBackupArray), listed.Text("cluster"));
    }

    public async Task ReadAsync(string snapshot, string file, Stream to, CancellationToken cancel)
    {
        await CallAsync("read", new JsonObject { ["snapshot"] = snapshot, ["file"] = file }, cancel, to);
        to.Position = 0;
    }

    /// <exception cref="CliFailure">It failed.</exception>
    public Task<JsonNode?> CallAsync(string operation, JsonObject body, CancellationToken cancel, Stream? data = null) =>
        StatusLine.ShowAsync(async show =>
        {
            body["settings"] ??= settings.ToJson();
            using var request = new HttpRequestMessage(HttpMethod.Post, BackupApi.Root[1..] + operation);
            request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
            using var response = await node.SendAsync(request, cancel, HttpCompletionOption.ResponseHeadersRead);
            if (response.StatusCode == HttpStatusCode.NotFound)
                throw new CliFailure($"the node at {node.Server} cannot use restic: upgrade it, or choose another with --server");
            if (!response.IsSuccessStatusCode) await NodeClient.ReadAsync(response, cancel);
            using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancel));
            while (true)
            {
                var message = await NextAsync(lines, cancel);
                if (message["error"] is { } error) throw new CliFailure(error.AsText());
                if (message["warning"] is { } warning) Output.Note($"warning: {warning.AsText()}");
                if (message["data"] is { } bytes) data?.Write(Convert.FromBase64String(bytes.AsText()));
                if (message[BackupCall.ProgressField] is { } progress) show(progress.AsText());
                if (!message.Remove(BackupCall.ResultField, out var result)) continue;
                (Repository, Policy) = (message.Text("repository"), BackupSettings.Read(message["policy"]));
                return result;
            }
        }, isQuiet);

    async Task<JsonObject> NextAsync(StreamReader lines, CancellationToken cancel)
    {
        try
        {
            var line = await lines.ReadLineAsync(cancel).AsTask().WaitAsync(1.5 * BackupCall.MaxSilence, cancel);
            return JsonNode.Parse(line ?? throw new EndOfStreamException()).Fields();
        }
        catch (Exception lost) when (lost is IOException or HttpRequestException or TimeoutException or JsonException)
        {
            throw new CliFailure($"the node at {node.Server} stopped responding. It is safe to run the command again");
        }
    }
}
