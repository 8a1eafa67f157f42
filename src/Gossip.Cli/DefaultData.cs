using Gossip.Cli.Display;
using Gossip.Node;

namespace Gossip.Cli;

/// <summary>Gives a node without <c>--data</c> a lasting directory, by the same rules as a host app without one.</summary>
static class DefaultData
{
    /// <summary>Not that of the host apps, which must not take a node's directory for their own.</summary>
    const string DirectoryName = "gossip-nodes";

    /// <exception cref="CliFailure">There is no such directory.</exception>
    public static NodeHost.Settings Apply(NodeHost.Settings settings)
    {
        if (settings.Options.DataFolder is not null) return settings;
        var storage = LastingStorage.Find(isDevelopment: true, Environment.GetEnvironmentVariable, DirectoryName);
        if (storage.Path is null)
            throw new CliFailure($"the node needs a data directory, and {storage.Obstacle}. Pass --data DIRECTORY", 2);
        settings.Options.Storage = storage;
        settings.Options.TemporaryData = false;
        var obstacle = LastingStorage.Find(isDevelopment: false, Environment.GetEnvironmentVariable, DirectoryName).Obstacle;
        return settings with
        {
            Warnings = obstacle.Length == 0 ? [.. settings.Warnings]
                : [.. settings.Warnings, $"the node's data may not last, because {obstacle}. Give --data a volume or a local disk"],
            OnStarted = node => Output.Note($"the node keeps its data in {node.Current?.LastingFolder}"),
        };
    }
}
