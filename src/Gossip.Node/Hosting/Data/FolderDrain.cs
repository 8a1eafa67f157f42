using System.Net;
using Gossip.Core.Primitives;
using Gossip.Core.Tables.Claims;
using Gossip.Node.Transport;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Gossip.Node;

/// <summary>
/// Brings in the votes and data of this machine's default directories that no host has claimed, as when one host starts where three
/// ran. Each gets a node without the app's code, which joins, hands everything over, and leaves. Only then is the directory deleted.
/// </summary>
sealed partial class FolderDrain(RunningNode host, GossipOptions options, AbandonedNodes abandoned, HostApp app)
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public async Task RunAsync(IReadOnlyList<string> paths, CancellationToken stop)
    {
        // Hosts that start together, as after a reboot, get their own directories back.
        await Task.Delay(options.Timings.SyncWait, stop).ConfigureAwait(false);
        await Task.WhenAll(paths.Select(path => TryDrainAsync(path, stop))).ConfigureAwait(false);
    }

    async Task TryDrainAsync(string path, CancellationToken stop)
    {
        try
        {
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
    }

    /// <returns>What only the directory has; null if nothing.</returns>
    async Task<string?> DrainAsync(string path, CancellationToken stop)
    {
        await abandoned.EndPodsAsync(path, DataFolder.StoredName(path) ?? "", stop).ConfigureAwait(false);
        await using var node = new GossipNode(Options.Create(StandInOptions(path)));
        await node.StartAsync(stop).ConfigureAwait(false);
        var running = node.Current!;
        await node.CaughtUpAsync(stop).ConfigureAwait(false);
        running.BeginStop();
        while (!await MayLeaveAsync(node, stop).ConfigureAwait(false)) await Task.Delay(PollInterval, stop).ConfigureAwait(false);
        await node.StopAsync(stop).ConfigureAwait(false);
        stop.ThrowIfCancellationRequested();
        if (!running.HasHandedOverData) return "no other host could take all of its jobs and state";
        var claims = Path.Combine(path, LocalClaims.Folder);
        return Directory.Exists(claims) && Directory.EnumerateFileSystemEntries(claims).Any() ? $"it has volumes in {claims}" : null;
    }

    /// <summary>After a crash, a vote can take longer to hand over than a shutdown waits.</summary>
    async Task<bool> MayLeaveAsync(GossipNode node, CancellationToken stop)
    {
        var view = await node.LookAsync(stop).ConfigureAwait(false);
        var hasMetHost = view.Nodes.Any(seen => seen.Member.IsLive && seen.Member.Id == NodeId.Of(host.Name));
        return hasMetHost && view.Voters is { } voters && !voters.Has(view.Self);
    }

    GossipOptions StandInOptions(string path)
    {
        var standIn = new GossipOptions
        {
            Cluster = options.Cluster,
            Keyring = options.Keyring,
            DataFolder = path,
            LeaveOnStop = true,
            IsStandIn = true,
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
