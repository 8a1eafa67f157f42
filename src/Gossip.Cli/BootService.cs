using Gossip.Cli.Setup;
using Gossip.Node;

namespace Gossip.Cli;

/// <summary>The file from which a machine's service manager starts a node at boot: a systemd unit or an OpenRC script.</summary>
/// <param name="Path">Where it belongs.</param>
/// <param name="Enable">The commands that load it, and start the node now and at each boot.</param>
/// <param name="Restart">The command that makes a running node use a changed file.</param>
sealed record BootService(string Path, string Content, bool IsProgram, string[][] Enable, string[] Restart)
{
    public const string SystemdPath = "/etc/systemd/system/gossip.service", OpenRcPath = "/etc/init.d/gossip";

    /// <summary>Podman's containers are units of their own, which a shutdown would stop before the node has run their hooks.</summary>
    public const string PodmanDropInPath = "/etc/systemd/system/libpod-.scope.d/gossip.conf";

    public const string PodmanDropIn = "[Unit]\nBefore=gossip.service\n";

    /// <summary>What the node and its process pods read from the environment. None of it is secret.</summary>
    static readonly string[] Inherited =
    [
        "PATH", "HOME", "LANG", "TZ", "KUBECONFIG", "SSL_CERT_FILE", "SSL_CERT_DIR", "DOTNET_ROOT", "DOTNET_ROOT_X64", "DOTNET_ROOT_ARM64",
    ];

    /// <summary>The service file that is installed, or null.</summary>
    public static string? Installed => ((string[])[SystemdPath, OpenRcPath]).FirstOrDefault(File.Exists);

    public bool IsSystemd => Path == SystemdPath;

    /// <summary>The service that runs this program with these options of <c>gossip run</c>, in today's environment.</summary>
    public static BootService For(ServiceKind kind, RunFlags flags)
    {
        var self = SelfProcess.With(["run", .. flags.Words]);
        string[] command = [self.FileName, .. self.ArgumentList];
        var variables = Variables(Environment.GetEnvironmentVariable).ToArray();
        var needs = BootNeeds.Of(flags, LocalAddress.All());
        return kind == ServiceKind.OpenRc ? OpenRc(command, needs, variables) : Systemd(command, needs, variables);
    }

    /// <param name="command">The program and its arguments.</param>
    public static BootService Systemd(
        IReadOnlyList<string> command, BootNeeds needs, params (string Name, string Value)[] variables) => new(
        SystemdPath, $"""
        [Unit]
        Description=Gossip node
        Wants=network-online.target
        After=network-online.target
        # At a shutdown, the node stops its pods while their engine still runs.
        After=docker.service podman.socket podman.service
        # It also hands over its volumes, so a VPN that it uses must stop later.
        {string.Join('\n', Tunnels(needs).Select(device => $"After=wg-quick@{device}.service").Prepend("After=tailscaled.service"))}
        # By default, a service waits neither for network mounts nor for those with nofail.
        {string.Join('\n', needs.Paths.Select(path => $"RequiresMountsFor={QuoteForSystemd(path)}").Prepend("After=remote-fs.target"))}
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
    public static BootService OpenRc(
        IReadOnlyList<string> command, BootNeeds needs, params (string Name, string Value)[] variables) => new(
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
            after docker podman netmount tailscale{string.Concat(Tunnels(needs).Select(device => $" wg-quick.{device}"))}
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
            if (IsSystemd)
            {
                Directory.CreateDirectory(System.IO.Path.GetDirectoryName(PodmanDropInPath)!);
                await File.WriteAllTextAsync(PodmanDropInPath, PodmanDropIn);
            }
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

    /// <summary>Only the node's own: another tunnel could wait for a DNS server that runs in a pod, and so hold up the boot.</summary>
    static IEnumerable<string> Tunnels(BootNeeds needs) => needs.Devices.Where(device => device.All(IsPlain));

    /// <summary>systemd expands % everywhere, and $ only in a command's arguments (systemd.service(5)).</summary>
    static string QuoteForSystemd(string word) => $"\"{word.Replace("\\", "\\\\").Replace("\"", "\\\"").Replace("%", "%%")}\"";

    /// <summary>OpenRC finds its own helpers on the script's PATH, so ours is appended to it.</summary>
    static string Export((string Name, string Value) variable) =>
        $"export {variable.Name}={(variable.Name == "PATH" ? "\"$PATH\":" : "")}{QuoteForShell(variable.Value)}\n";

    static string QuoteForShell(string word) => $"'{word.Replace("'", "'\\''")}'";

    static bool IsPlain(char letter) => char.IsAsciiLetterOrDigit(letter) || letter is '/' or '.' or '-' or '_';
}
