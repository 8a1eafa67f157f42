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
    bool hasReportedWait;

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
    public async Task<JsonNode?> CallAsync(string operation, JsonObject body, CancellationToken cancel, Stream? data = null)
    {
        using var response = await SendAsync(operation, body, cancel);
        using var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancel));
        var last = await ReadUntilAsync(BackupCall.ResultField, lines, data, cancel);
        Repository = last.Text("repository");
        Policy = BackupSettings.Read(last["policy"]);
        last.Remove(BackupCall.ResultField, out var result);
        return result;
    }

    /// <summary>Returns when the node is ready. It keeps what it has prepared until the result is disposed.</summary>
    /// <exception cref="CliFailure">It failed.</exception>
    public async Task<IAsyncDisposable> HoldAsync(string operation, JsonObject body, CancellationToken cancel)
    {
        var response = await SendAsync(operation, body, cancel);
        try
        {
            var lines = new StreamReader(await response.Content.ReadAsStreamAsync(cancel));
            await ReadUntilAsync(BackupCall.ReadyField, lines, null, cancel);
            return new Hold(response, lines);
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }

    async Task<HttpResponseMessage> SendAsync(string operation, JsonObject body, CancellationToken cancel)
    {
        body["settings"] ??= settings.ToJson();
        using var request = new HttpRequestMessage(HttpMethod.Post, BackupApi.Root[1..] + operation);
        request.Content = new StringContent(body.ToJsonString(), Encoding.UTF8, "application/json");
        var response = await node.SendAsync(request, cancel, HttpCompletionOption.ResponseHeadersRead);
        if (response.IsSuccessStatusCode) return response;
        using (response)
        {
            if (response.StatusCode != HttpStatusCode.NotFound) await NodeClient.ReadAsync(response, cancel);
            throw new CliFailure($"the node at {node.Server} serves no backups: choose another with --server")
            {
                Status = response.StatusCode,
            };
        }
    }

    /// <returns>The first message that has the field.</returns>
    Task<JsonObject> ReadUntilAsync(string field, StreamReader lines, Stream? data, CancellationToken cancel) =>
        StatusLine.ShowAsync(async show =>
        {
            while (true)
            {
                var message = await NextAsync(lines, cancel);
                if (message["error"] is { } error) throw new CliFailure(error.AsText());
                if (message["warning"] is { } warning) Output.Note($"warning: {warning.AsText()}");
                if (message["data"] is { } bytes) data?.Write(Convert.FromBase64String(bytes.AsText()));
                if (message[BackupCall.ProgressField] is { } progress) Report(progress.AsText(), show);
                if (message.ContainsKey(field)) return message;
            }
        }, isQuiet);

    /// <summary>A script gets no line of progress, but its log must say why nothing happens.</summary>
    void Report(string progress, Action<string> show)
    {
        show(progress);
        if (Screen.IsLive && !isQuiet || hasReportedWait || !progress.Contains(BackupCall.Waiting, StringComparison.Ordinal)) return;
        hasReportedWait = true;
        Output.Note(progress);
    }

    async Task<JsonObject> NextAsync(StreamReader lines, CancellationToken cancel)
    {
        try
        {
            var line = await lines.ReadLineAsync(cancel).AsTask().WaitAsync(1.5 * BackupCall.MaxSilence, cancel);
            return JsonNode.Parse(line ?? throw new EndOfStreamException()).Fields();
        }
        catch (Exception lost) when (lost is IOException or HttpRequestException or TimeoutException or JsonException)
        {
            throw new CliFailure($"lost the connection to the node at {node.Server}. It has stopped, restarted or changed its address, "
                + "or the network has failed. It is safe to run the command again");
        }
    }

    /// <summary>Reads on, because the node gives up a caller that does not.</summary>
    sealed class Hold : IAsyncDisposable
    {
        readonly CancellationTokenSource stop = new();
        readonly HttpResponseMessage response;
        readonly Task reading;

        public Hold(HttpResponseMessage response, StreamReader lines)
        {
            this.response = response;
            reading = lines.BaseStream.CopyToAsync(Stream.Null, stop.Token);
        }

        public async ValueTask DisposeAsync()
        {
            await stop.CancelAsync();
            await reading.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            response.Dispose();
            stop.Dispose();
        }
    }
}
