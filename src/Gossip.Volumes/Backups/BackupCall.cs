using System.Globalization;
using System.Text.Json.Nodes;
using Gossip.Volumes.Peers;

namespace Gossip.Volumes.Backups;

/// <summary>
/// A request that may take hours. The node sends its progress twice a second and then the result, so either end notices the other's loss.
/// </summary>
sealed class BackupCall
{
    public const string ProgressField = "progress", ResultField = "result";

    /// <summary>Of work that has no result: it lasts until the caller hangs up.</summary>
    public const string ReadyField = "ready";

    /// <summary>Begins a progress that may last for an hour.</summary>
    public const string Waiting = "waiting, because ";

    public static readonly TimeSpan MaxSilence = TimeSpan.FromMinutes(1);

    static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(500);

    readonly Func<JsonObject, Task> send;

    BackupCall(Func<JsonObject, Task> send) => this.send = send;

    /// <summary>For work that nobody waits for.</summary>
    public static BackupCall Unwatched => new(_ => Task.CompletedTask);

    public string Progress { get; set; } = "";

    /// <summary>A message before the result.</summary>
    public Task SendAsync(JsonObject message) => send(message);

    public static string Size(long bytes) => bytes < 1 << 30
        ? string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 20):0.0} MiB")
        : string.Create(CultureInfo.InvariantCulture, $"{bytes / (double)(1 << 30):0.00} GiB");

    public static async Task ServeAsync(
        VolumeChannel channel, Func<BackupCall, CancellationToken, Task<JsonNode?>> work, CancellationToken cancel)
    {
        using var turn = new SemaphoreSlim(1);
        using var abandon = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        var call = new BackupCall(async message =>
        {
            await turn.WaitAsync(abandon.Token);
            try
            {
                await channel.WriteAsync(message, abandon.Token).WaitAsync(MaxSilence, abandon.Token);
            }
            finally
            {
                turn.Release();
            }
        });
        var working = Task.Run(() => work(call, abandon.Token), CancellationToken.None);
        try
        {
            while (await Task.WhenAny(working, Task.Delay(Interval, CancellationToken.None)) != working)
                await call.SendAsync(new JsonObject { [ProgressField] = call.Progress });
            await call.SendAsync(new JsonObject { [ResultField] = await working });
        }
        finally
        {
            await abandon.CancelAsync();
            await ((Task)working).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    /// <param name="hear">Gets each message before the result.</param>
    /// <exception cref="VolumeException">The work failed, or the node is lost.</exception>
    public static async Task<JsonNode?> CallAsync(
        VolumePeers peers, string node, string operation, JsonObject request, Func<JsonObject, Task>? hear, CancellationToken cancel)
    {
        using var silence = CancellationTokenSource.CreateLinkedTokenSource(cancel);
        silence.CancelAfter(MaxSilence);
        try
        {
            await using var channel = await peers.OpenAsync(node, operation, request, silence.Token);
            while (true)
            {
                silence.CancelAfter(MaxSilence);
                var message = await channel.ReadAsync(silence.Token);
                if (message.Remove(ResultField, out var result)) return result;
                if (hear is not null) await hear(message);
            }
        }
        catch (Exception lost) when (lost is Node.Streams.ConnectionLost or OperationCanceledException && !cancel.IsCancellationRequested)
        {
            throw new VolumeException($"node {node} does not respond: check that it runs, and try again");
        }
    }
}
