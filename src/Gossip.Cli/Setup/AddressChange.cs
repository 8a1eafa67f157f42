using Gossip.Cli.Display;
using Gossip.Node;

namespace Gossip.Cli.Setup;

/// <summary>
/// Keeps an installed node working when its machine gets another address. Its service file names the old one, so each start looks for
/// the current one, and the running node updates its settings and its users' kubeconfigs.
/// </summary>
static class AddressChange
{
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
        for (var version = 0UL; ; version = (await running.ChangesSinceAsync(version, stop)).Version)
        {
            if (recorded == running.Address.ToString()) continue;
            recorded = running.Address.ToString();
            try
            {
                await RecordAsync(paths);
            }
            catch (Exception error) when (error is CliFailure or IOException or UnauthorizedAccessException)
            {
                Output.Note($"warning: the node's address was not saved in {paths.SettingsFile}: {error.Message}");
            }
        }
    }

    static async Task RecordAsync(NodePaths paths)
    {
        if (InstalledNode.Load(paths) is not { HasLeft: false } stored) return;
        var node = stored.AtCurrentAddress(LocalAddress.All());
        if (node.Bind.Equals(stored.Bind) && node.Device == stored.Device) return;
        // The kubeconfigs come first: the stored address is what finds their entries, also after a crash.
        await AdminKubeconfig.MoveAsync(stored, node.ApiUrl);
        node.Save(paths);
    }
}
