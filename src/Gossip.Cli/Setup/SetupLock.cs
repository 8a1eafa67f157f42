using Gossip.Node;

namespace Gossip.Cli.Setup;

/// <summary>Lets one <c>init</c>, <c>join</c> or <c>leave</c> run at a time: one that fails must not undo the work of another.</summary>
static class SetupLock
{
    /// <exception cref="CliFailure">Another one is running, or a file cannot be read or written.</exception>
    public static async Task<T> RunAsync<T>(NodePaths paths, Func<Task<T>> work)
    {
        if (!OperatingSystem.IsLinux()) throw new CliFailure("init, join and leave need Linux. On this system, use 'gossip run'");
        if (!Path.IsPathRooted(paths.Config)) throw new CliFailure("this user has no home directory: set $HOME");
        try
        {
            OwnerOnly.CreateFolder(paths.Config);
            using var held = FolderHold.TryTake(paths.Config)
                ?? throw new CliFailure("another 'gossip init', 'join' or 'leave' is running: wait until it ends");
            try
            {
                return await work();
            }
            finally
            {
                DataDirectory.DeleteIfEmpty(paths.Config);
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure(error.Message);
        }
    }
}
