using System.Net;
using Gossip.Core.Kinds;
using Gossip.Core.Primitives;
using Gossip.Core.Requests;
using Gossip.Core.Tables.Claims;
using Gossip.Core.View;
using Gossip.Node.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.Node;

/// <summary>
/// Brings in the votes and data of this machine's default directories that no host has claimed, as when one host starts where three
/// ran. Each gets a node without the app's code, which joins, hands everything over, and leaves. Only then is the directory deleted.
/// </summary>
sealed partial class FolderDrain(
    IReadOnlyList<string> paths, RunningNode host, GossipOptions options, AbandonedNodes abandoned, HostApp app)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    /// <summary>One for each directory. It completes once the host has met the directory's node, or never will.</summary>
    readonly Dictionary<string, TaskCompletionSource> meetings = paths.ToDictionary(path => path, _ => new TaskCompletionSource());

    /// <summary>Until this completes, a directory may bring a voter list, so the host must not found one.</summary>
    public Task HasMetAll => Task.WhenAll(meetings.Values.Select(meeting => meeting.Task));

    public Task RunAsync(CancellationToken stop) => Task.WhenAll(meetings.Keys.Select(path => TryDrainAsync(path, stop)));

    async Task TryDrainAsync(string path, CancellationToken stop)
    {
        try
        {
            // Hosts that start together, as after a reboot, get their own directories back.
            await Task.Delay(options.Timings.SyncWait, stop).ConfigureAwait(false);
            using var folder = DefaultFolder.TryClaim(path);
            if (folder is null) return;
            LogBegun(app.Logger, path);
            if (await DrainAsync(path, stop).ConfigureAwait(false) is { } left)
            {
                LogKept(app.Logger, path, left);
                return;
            }
            folder.Delete();
            LogDone(app.Logger, path);
        }
        catch (Exception error) when (!stop.IsCancellationRequested)
        {
            LogKept(app.Logger, path, error.Message);
        }
        finally
        {
            meetings[path].TrySetResult();
        }
    }

    /// <returns>What only the directory has; null if nothing.</returns>
    async Task<string?> DrainAsync(string path, CancellationToken stop)
    {
        await abandoned.EndPodsAsync(path, DataFolder.StoredName(path) ?? "", stop).ConfigureAwait(false);
        var reply = await host.Loop.AskAsync(Look.WithoutPods, stop).ConfigureAwait(false);
        if (reply is not Seen { View: var view }) return "this host has stopped";
        await using var node = new GossipNode(Options.Create(StandInOptions(path, view.Voters?.Cluster ?? 0)));
        await node.StartAsync(stop).ConfigureAwait(false);
        var running = node.Current!;
        await node.CaughtUpAsync(stop).ConfigureAwait(false);
        running.BeginStop();
        await UntilAsync(node, HasMetHost, stop).ConfigureAwait(false);
        meetings[path].TrySetResult();

        // After a crash, a vote can take longer to hand over than a shutdown waits.
        await UntilAsync(node, seen => HasMetHost(seen) && seen.Voters?.Has(seen.Self) == false, stop).ConfigureAwait(false);
        var hasPushedImages = (await node.LookAsync(stop).ConfigureAwait(false)).ObjectIndex.OfKind(ImageKinds.Manifest).Any();
        await node.StopAsync(stop).ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        if (!running.HasHandedOverData) return "no other host could take all of its jobs and state";
        var claims = Path.Combine(path, LocalClaims.Folder);
        if (HasEntries(claims)) return $"it has volumes in {claims}. To use them, start a node with the name {running.Name}";
        return hasPushedImages && HasEntries(Path.Combine(path, "images", "blobs")) ? "it may have the only copy of a pushed image" : null;
    }

    static bool HasEntries(string directory) => Directory.Exists(directory) && Directory.EnumerateFileSystemEntries(directory).Any();

    bool HasMetHost(ClusterView view) => view.Nodes.Any(seen => seen.Member.IsLive && seen.Member.Id == NodeId.Of(host.Name));

    static async Task UntilAsync(GossipNode node, Func<ClusterView, bool> condition, CancellationToken stop)
    {
        while (!condition(await node.LookAsync(stop).ConfigureAwait(false))) await Task.Delay(PollInterval, stop).ConfigureAwait(false);
    }

    GossipOptions StandInOptions(string path, ulong cluster)
    {
        var standIn = new GossipOptions
        {
            Cluster = options.Cluster,
            Keyring = options.Keyring,
            DataFolder = path,
            LeaveOnStop = true,
            StandInFor = cluster,
            BindAddress = host.IsClosed ? $"{IPAddress.Loopback}" : options.BindAddress,
            Advertise = host.IsClosed ? null : $"{host.Address.ToIPAddress()}",
            Port = 0,
            Timings = options.Timings,
            AcceptStateLoss = options.AcceptStateLoss,
            Transport = options.Transport,
            CreateTransport = options.CreateTransport,
        };
        standIn.Seeds.Add($"{host.Address.ToEndPoint()}");
        return standIn;
    }

    [LoggerMessage(180, LogLevel.Information, "taking over the data in {Path}, whose host is not running")]
    static partial void LogBegun(ILogger logger, string path);

    [LoggerMessage(181, LogLevel.Information, "the running hosts have all data of {Path}, and it is deleted")]
    static partial void LogDone(ILogger logger, string path);

    [LoggerMessage(182, LogLevel.Warning, "the data directory {Path} stays, and the next host that starts here tries again: {Reason}")]
    static partial void LogKept(ILogger logger, string path, string reason);
}
