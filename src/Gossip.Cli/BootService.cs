using Gossip.Cli.Setup;

namespace Gossip.Cli;

/// <summary>The file from which a machine's service manager starts a node at boot: a systemd unit or an OpenRC script.</summary>
/// <param name="Path">Where it belongs.</param>
/// <param name="Enable">The commands that load it, and start the node now and at each boot.</param>
/// <param name="Restart">The command that makes a running node use a changed file.</param>
sealed record BootService(string Path, string Content, bool IsProgram, string[][] Enable, string[] Restart)
{
    public const string SystemdPath = "/etc/systemd/system/gossip.service", OpenRcPath = "/etc/init.d/gossip";

    /// <summary>What the node and its process pods read from the environment. None of it is secret.</summary>
    static readonly string[] Inherited =
    [
        "PATH", "HOME", "LANG", "TZ", "KUBECONFIG", "SSL_CERT_FILE", "SSL_CERT_DIR", "DOTNET_ROOT", "DOTNET_ROOT_X64", "DOTNET_ROOT_ARM64",
    ];

    /// <summary>The service file that is installed, or null.</summary>
    public static string? Installed => ((string[])[SystemdPath, OpenRcPath]).FirstOrDefault(File.Exists);

    /// <summary>The service that runs this program with these arguments of <c>gossip run</c>, in today's environment.</summary>
    public static BootService For(ServiceKind kind, string[] arguments)
    {
        var self = SelfProcess.With(["run", .. arguments]);
        string[] command = [self.FileName, .. self.ArgumentList];
        var variables = Variables(Environment.GetEnvironmentVariable).ToArray();
        return kind == ServiceKind.OpenRc ? OpenRc(command, variables) : Systemd(command, variables);
    }

    /// <param name="command">The program and its arguments.</param>
    public static BootService Systemd(IReadOnlyList<string> command, params (string Name, string Value)[] variables) => new(
        SystemdPath, $"""
        [Unit]
        Description=Gossip node
        Wants=network-online.target
        After=network-online.target
        # At a shutdown, the node stops its pods while their engine still runs.
        After=docker.service podman.socket podman.service
        # Never give up: the node's address may appear long after boot.
        StartLimitIntervalSec=0

        [Service]
        Type=notify
        ExecStart={string.Join(' ', command.Select((word, at) => QuoteForSystemd(at == 0 ? word : word.Replace("$", "$$"))))}
        {string.Concat(variables.Select(each => $"Environment={QuoteForSystemd($"{each.Name}={each.Value}")}\n"))}Restart=always
        RestartSec=1
        WatchdogSec=30
        TimeoutStartSec=120
        TimeoutStopSec=60
        # Pods outlive the node's process: the next one adopts them.
        KillMode=process
        Delegate=yes
        TasksMax=infinity
        LimitNOFILE=1048576

        [Install]
        WantedBy=multi-user.target

        """, false, [["systemctl", "daemon-reload"], ["systemctl", "enable", "--now", "gossip.service"]],
        ["systemctl", "try-restart", "gossip.service"]);

    /// <inheritdoc cref="Systemd"/>
    /// <remarks>OpenRC passes <c>command</c> and <c>command_args</c> through <c>eval</c>, so both are quoted twice.</remarks>
    public static BootService OpenRc(IReadOnlyList<string> command, params (string Name, string Value)[] variables) => new(
        OpenRcPath, $"""
        #!/sbin/openrc-run
        description="Gossip node"
        supervisor=supervise-daemon
        command={QuoteForShell(command[0].All(IsPlain) ? command[0] : QuoteForShell(command[0]))}
        command_args={QuoteForShell(string.Join(' ', command.Skip(1).Select(QuoteForShell)))}
        {string.Concat(variables.Select(Export))}respawn_delay=1
        respawn_max=0
        retry=TERM/60/KILL/5
        output_log={NodePaths.Machine.Log}
        error_log={NodePaths.Machine.Log}

        depend() {"{"}
            want net
            after docker podman
        {"}"}

        """, true, [["rc-update", "add", "gossip", "default"], ["rc-service", "gossip", "start"]],
        ["rc-service", "--ifstarted", "gossip", "restart"]);

    /// <summary>Writes the file and starts the node, or restarts it if the file changed.</summary>
    /// <exception cref="CliFailure">The file cannot be written, or a command failed.</exception>
    public async Task InstallAsync()
    {
        bool isChanged;
        try
        {
            isChanged = File.Exists(Path) && await File.ReadAllTextAsync(Path) != Content;
            await File.WriteAllTextAsync(Path, Content);
            if (!OperatingSystem.IsWindows()) File.SetUnixFileMode(Path, (UnixFileMode)(IsProgram ? 0b111_101_101 : 0b110_100_100));
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"cannot write {Path}: {error.Message} Run this as root, on a machine with systemd or OpenRC");
        }
        string[][] steps = isChanged ? [Enable[0], Restart, .. Enable[1..]] : Enable;
        foreach (var step in steps) await SystemCommand.RunAsync(step);
    }

    internal static IEnumerable<(string Name, string Value)> Variables(Func<string, string?> read)
    {
        foreach (var name in Inherited)
        {
            if (read(name) is not { Length: > 0 } value || value.Any(char.IsControl)) continue;
            var entries = value.Split(':', StringSplitOptions.RemoveEmptyEntries);
            yield return (name, name switch
            {
                "LANG" or "TZ" => value,
                "PATH" => string.Join(':', entries.Where(System.IO.Path.IsPathRooted)),
                _ => string.Join(':', entries.Select(entry => System.IO.Path.GetFullPath(entry))),
            });
        }
    }

    /// <summary>systemd expands % everywhere, and $ only in a command's arguments (systemd.service(5)).</summary>
    static string QuoteForSystemd(string word) => $"\"{word.Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("%", "%%")}\"";

    /// <summary>OpenRC finds its own helpers on the script's PATH, so ours is appended to it.</summary>
    static string Export((string Name, string Value) variable) =>
        $"export {variable.Name}={(variable.Name == "PATH" ? "\"$PATH\":" : "")}{QuoteForShell(variable.Value)}\n";

    static string QuoteForShell(string word) => $"'{word.Replace("'", "'\\''")}'";

    static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '/' or '.' or '-' or '_';
}
