using System.Diagnostics;
using System.Globalization;
using Gossip.Cli.Chaos;
using Gossip.Cli.Display;

namespace Gossip.Cli.Setup;

/// <summary>Starts and stops an installed node: through systemd or OpenRC, or as a background process.</summary>
sealed class NodeService(NodePaths paths, InstalledNode node)
{
    const int LogLines = 8, Sigterm = 15, Sigkill = 9;

    /// <summary>As in the systemd unit.</summary>
    static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(60);

    Process? started;
    long logOffset;

    /// <summary>The service manager that is running, not just installed: container images often have an idle one.</summary>
    public static ServiceKind Detect() =>
        !Environment.IsPrivilegedProcess ? ServiceKind.None
        : Directory.Exists("/run/systemd/system") ? ServiceKind.Systemd
        : Directory.Exists("/run/openrc") ? ServiceKind.OpenRc
        : ServiceKind.None;

    public bool IsRunning => FindProcess() is not null;

    /// <summary>The background process that <see cref="StartAsync"/> started has ended.</summary>
    public bool HasFailed => started is { HasExited: true };

    /// <summary>Where a user reads the node's log.</summary>
    public string Log => node.Service == ServiceKind.Systemd ? "journalctl -u gossip" : paths.Log;

    /// <summary>Installs the service, and starts the node unless it is running.</summary>
    public async Task StartAsync()
    {
        logOffset = File.Exists(paths.Log) ? new FileInfo(paths.Log).Length : 0;
        if (node.Service != ServiceKind.None) await BootService.For(node.Service, node.FlagsWithKey(paths)).InstallAsync();
        else if (!IsRunning) StartInBackground();
    }

    /// <summary>Returns when the node's process has ended.</summary>
    public async Task StopAsync()
    {
        if (node.Service == ServiceKind.Systemd) await TryAsync("systemctl", "stop", "gossip.service");
        if (node.Service == ServiceKind.OpenRc) await TryAsync("rc-service", "gossip", "stop");
        if (FindProcess() is not { } id) return;
        Kernel.Signal(id, Sigterm);
        for (var clock = Stopwatch.StartNew(); FindProcess() == id; await Task.Delay(50))
        {
            if (clock.Elapsed > StopTimeout) Kernel.Signal(id, Sigkill);
            if (clock.Elapsed > 2 * StopTimeout) throw new CliFailure($"the node (process {id}) does not end, even after SIGKILL");
        }
    }

    public async Task UninstallAsync()
    {
        if (node.Service == ServiceKind.Systemd && File.Exists(BootService.SystemdPath))
        {
            await TryAsync("systemctl", "disable", "gossip.service");
            File.Delete(BootService.SystemdPath);
            if (File.Exists(BootService.PodmanDropInPath)) File.Delete(BootService.PodmanDropInPath);
            await TryAsync("systemctl", "daemon-reload");
        }
        if (node.Service == ServiceKind.OpenRc && File.Exists(BootService.OpenRcPath))
        {
            await TryAsync("rc-update", "del", "gossip", "default");
            File.Delete(BootService.OpenRcPath);
        }
    }

    /// <summary>The last lines that the node has logged, to show why it failed.</summary>
    public async Task<string[]> RecentLogAsync()
    {
        try
        {
            var text = node.Service == ServiceKind.Systemd
                ? await SystemCommand.RunAsync("journalctl", "-u", "gossip.service", "-n", "20", "-o", "cat", "--no-pager")
                : await ReadLogAsync();
            return [.. text.Split('\n', StringSplitOptions.RemoveEmptyEntries).TakeLast(LogLines)];
        }
        catch (Exception error) when (error is CliFailure or IOException)
        {
            return [];
        }
    }

    async Task<string> ReadLogAsync()
    {
        await using var file = new FileStream(paths.Log, FileMode.Open, FileAccess.Read, FileShare.ReadWrite) { Position = logOffset };
        using var reader = new StreamReader(file);
        return await reader.ReadToEndAsync();
    }

    /// <summary>In a session of its own and with none of our streams, so that it outlives this command and its terminal.</summary>
    void StartInBackground()
    {
        OwnerOnly.CreateFolder(Path.GetDirectoryName(paths.Log)!);
        OwnerOnly.Open(paths.Log, FileMode.Append, FileAccess.Write, FileShare.ReadWrite).Dispose();
        var self = SelfProcess.With(["run", .. node.Words(paths)]);
        var setsid = InstalledPrograms.Find("setsid") ?? "setsid"; // The node keeps the user's PATH, which pods inherit.
        var start = new ProcessStartInfo(
            "/bin/sh", ["-c", """exec "$@" </dev/null >>"$0" 2>&1""", paths.Log, setsid, self.FileName, .. self.ArgumentList])
        {
            WorkingDirectory = "/",
        };
        start.Environment.Remove(ClusterKey.Variable);
        start.Environment.Remove("NOTIFY_SOCKET");
        started = Process.Start(start)!;
    }

    /// <summary>The process that holds the data directory. Its arguments are checked, because a process id may have been reused.</summary>
    int? FindProcess()
    {
        if (started is { HasExited: false }) return started.Id;
        try
        {
            if (!int.TryParse(File.ReadAllText(Path.Combine(node.Data, "lock.pid")), CultureInfo.InvariantCulture, out var id)) return null;
            var words = File.ReadAllText(string.Create(CultureInfo.InvariantCulture, $"/proc/{id}/cmdline")).Split('\0');
            return words.Contains("run") && words.Contains(node.Data) && words.Contains(paths.KeyFile) ? id : null;
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    /// <summary>A failed step of a teardown must not stop the steps after it.</summary>
    static async Task TryAsync(params string[] command)
    {
        try
        {
            await SystemCommand.RunAsync(command);
        }
        catch (CliFailure failure)
        {
            Output.Note($"warning: {string.Join(": ", failure.Details.Prepend(failure.Message))}");
        }
    }
}
