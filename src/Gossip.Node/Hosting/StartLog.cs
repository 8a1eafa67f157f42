using Gossip.Core.Primitives;
using Gossip.Node.Configuration;
using Microsoft.Extensions.Logging;

namespace Gossip.Node;

/// <summary>What a node logs once it has started.</summary>
static partial class StartLog
{
    public static void Write(ILogger logger, RunningNode node, GossipOptions options)
    {
        Started(logger, node.Name, node.Address, node.Folder);
        if (node.IsClosed) Closed(logger, node.Address);
        foreach (var warning in IgnoredSettings.Of(options, OperatingSystem.IsWindows())) SettingIgnored(logger, warning);
    }

    [LoggerMessage(30, LogLevel.Information, "node {Name} listens on {Address}, data in {Folder}")]
    static partial void Started(ILogger logger, string name, NodeAddress address, string folder);

    [LoggerMessage(33, LogLevel.Information, "only this machine can reach {Address}, since neither Seeds nor BindAddress is set; "
        + "set BindAddress to 0.0.0.0 to let other machines join")]
    static partial void Closed(ILogger logger, NodeAddress address);

    [LoggerMessage(35, LogLevel.Warning, "{Warning}")]
    static partial void SettingIgnored(ILogger logger, string warning);
}
