using Gossip.Cli.Display;
using Gossip.Core.Floating;
using Gossip.Core.Network;
using Gossip.Core.View;
using Gossip.Node;

namespace Gossip.Cli.Setup;

/// <summary>
/// Keeps an installed node working when its machine gets another address. Its service file names the old one, so each start looks for
/// the current one, and the running node updates its settings and its users' kubeconfigs. Those follow the floating address too.
/// </summary>
static class AddressChange
{
    static readonly TimeSpan HolderInterval = TimeSpan.FromMilliseconds(500);

    /// <summary>The node that <c>gossip init</c> or <c>join</c> installed, if these options of <c>gossip run</c> start it.</summary>
    public static InstalledNode? FindInstalled(string? keyFile, string? data, NodePaths paths)
    {
        try
        {
            return keyFile == paths.KeyFile && InstalledNode.Load(paths) is { HasLeft: false } node && node.Data == data ? node : null;
        }
        catch (CliFailure)
        {
            return null; // The options are enough to start with.
        }
    }

    /// <summary>Runs until the node stops.</summary>
    public static async Task FollowAsync(GossipNode running, NodePaths paths, CancellationToken stop)
    {
        var recorded = "";
        for (var version = 0UL; ;)
        {
            var view = await running.ChangesSinceAsync(version, ViewScope.NoPods, stop);
            var first = FloatingPool.FirstOf(view);
            version = view.Version;
            if (recorded == $"{running.Address} {first}") continue;
            // Kubeconfigs do not move to an address that leads nowhere.
            var isHeld = first is not null && await running.AskAsync(new ListAddresses(), stop) is AddressesListed listed
                && listed.Addresses.Any(one => one.Address == first && one.Holder.Length > 0);
            try
            {
                await RecordAsync(paths, first?.ToString(), isHeld);
            }
            catch (Exception error) when (error is CliFailure or IOException or UnauthorizedAccessException)
            {
                Output.Note($"warning: the node's address was not saved in {paths.SettingsFile}: {error.Message}");
            }
            if (first is null || isHeld) recorded = $"{running.Address} {first}";
            else
            {
                // A new holder is no change of the view.
                await Task.Delay(HolderInterval, stop);
                version = 0;
            }
        }
    }

    static async Task RecordAsync(NodePaths paths, string? floating, bool isHeld)
    {
        if (InstalledNode.Load(paths) is not { HasLeft: false } stored) return;
        var node = stored.AtCurrentAddress(LocalAddress.All()) with
        {
            FloatingAddress = isHeld || floating == stored.FloatingAddress ? floating : null,
        };
        if (node.Bind.Equals(stored.Bind) && node.Device == stored.Device && node.FloatingAddress == stored.FloatingAddress) return;
        // The kubeconfigs come first: the stored address is what finds their entries, also after a crash.
        await AdminKubeconfig.MoveAsync(stored, node.KubeconfigUrl);
        node.Save(paths);
    }
}
