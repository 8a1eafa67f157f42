using System.Collections.Immutable;
using Gossip.Core.Ports;
using Gossip.Runtimes.Oci.Containers;
using Gossip.Runtimes.Processes.Access;
using Gossip.Runtimes.Processes.Containers;
using Gossip.Runtimes.Processes.Isolation;
using Gossip.Runtimes.Processes.Kernel;

namespace Gossip.Runtimes.Oci.Access;

/// <summary>Runs a command in a container, with the container's user, variables and directory. The image needs no shell.</summary>
static class ImageExec
{
    static readonly TimeSpan PollInterval = TimeSpan.FromMilliseconds(250);

    public static async Task<int> RunAsync(
        ImageContainer container, ProcessWatcher watcher, ImmutableArray<string> command, PodConsole console, CancellationToken cancel)
    {
        var name = $"exec-{Guid.NewGuid():N}";
        var (mark, pidPath) = ($"{container.Folder.Path}/{name}", $"{container.State}/{name}.pid");
        var log = new RuncLog($"{container.State}/{name}.log");
        string[] words =
        [
            .. CleanStart.Of(container.Runc), "--debug", .. log.Options, "exec", "--pid-file", pidPath,
            "--env", $"{PodEnvironment.Mark}={mark}",
            .. console.IsTerminal ? ["--tty", "--env", "TERM=xterm"] : (string[])[], IsolatedContainer.Name, .. command,
        ];
        try
        {
            var code = await ExecSession.RunAsync(words, start =>
            {
                start.WorkingDirectory = "/";
                start.Environment.Clear();
                foreach (var (variable, value) in ContainerShell.Outside(mark)) start.Environment[variable] = value;
            }, console, KillAsync, cancel, WatchAsync).ConfigureAwait(false);
            return code != 0 && !File.Exists(pidPath) && log.Error() is { } error ? error.ExitCode : code;
        }
        finally
        {
            try
            {
                log.Delete();
                File.Delete(pidPath);
            }
            catch (DirectoryNotFoundException)
            {
                // The container has restarted, or its pod is gone.
            }
        }

        // runc waits until the command's output is closed, which a daemon that the command started may never do.
        async Task<int> WatchAsync(CancellationToken done)
        {
            while (true)
            {
                await Task.Delay(PollInterval, done).ConfigureAwait(false);
                if (ImageContainer.ReadPid(pidPath) is { } pid && ProcessTable.Find(pid) is null && log.ExitCodeOf(pid) is { } code)
                    return code;
            }
        }

        // The command leads a session, which finds it even if it has overwritten its environment.
        Task KillAsync() =>
            Family.KillAsync(watcher, ImageContainer.ReadPid(pidPath) is { } pid && log.ExitCodeOf(pid) is null ? pid : 0, mark);
    }
}
