using System.CommandLine;
using System.Net;
using Gossip.Cli.Display;
using Gossip.Cli.Setup;

namespace Gossip.Cli.Verbs;

/// <summary>Installs a service that starts a node at boot.</summary>
static class BootVerb
{
    public static Command Create()
    {
        var arguments = new Argument<string[]>("ARGUMENTS") { Description = "The options for 'gossip run', after --" };
        var print = new Option<bool>("--print") { Description = "Print the service file and the commands, and change nothing" };
        var install = new Command("install", """
            Install a systemd or OpenRC service that runs a node.

            Starts the node now and at each boot. Paths are made absolute, and --data
            defaults to /var/lib/gossip. A key from --key or $GOSSIP_KEY is stored in
            /etc/gossip/cluster.key, which only root can read.

            Examples:
              gossip boot install -- --bind 10.0.0.5 --key-file cluster.key --join 10.0.0.4
              gossip boot install --print
            """) { arguments, print };
        install.SetAction((parsed, _) => InstallAsync(parsed.GetValue(arguments) ?? [], parsed.GetValue(print)));
        return new Command("boot", "Start a node at boot. 'gossip init' and 'join' do this for you.") { install, CreateCheck() };
    }

    /// <summary>The Debian package calls this before it restarts a node.</summary>
    static Command CreateCheck()
    {
        var arguments = new Argument<string[]>("ARGUMENTS") { Description = "The arguments of the service's program, after --" };
        var check = new Command("check", """
            Check whether this version accepts a service's command line.

            Starts no node and writes nothing. It does not check the key or the ports.

            Examples:
              gossip boot check -- run --bind 10.0.0.5 --data /var/lib/gossip
            """) { arguments };
        check.SetAction(parsed =>
        {
            if (parsed.GetValue(arguments) is not ["run", .. var options]) throw new CliFailure("the arguments must begin with 'run'", 2);
            SetupPlan.Validate(options);
        });
        return check;
    }

    /// <summary>The options for the service, and the key that has to be stored for it, if any.</summary>
    internal static (RunFlags Flags, KeyInput? Key) Plan(string[] arguments, NodePaths paths)
    {
        var (options, parsed) = RunOptions.Parse(arguments);
        var flags = RunFlags.Given(parsed, options.All).WithDefault("--data", () => paths.DefaultData);
        if (flags.Has("--until-input-ends")) throw new CliFailure("a service has no standard input: remove --until-input-ends", 2);
        if (flags.Has("--key-file"))
            return flags.Has("--key") ? throw new CliFailure("give --key or --key-file, not both", 2) : (flags, null);
        var key = flags["--key"] is { } text ? new KeyInput(ClusterKey.Parse(text, "--key"), "--key")
            : ClusterKey.OfEnvironment() is { } variable ? new KeyInput(variable.Keyring, $"${ClusterKey.Variable}")
            : null;
        return (key is null ? flags : flags.Without("--key").With("--key-file", paths.KeyFile), key);
    }

    static async Task<int> InstallAsync(string[] arguments, bool onlyPrints)
    {
        var paths = NodePaths.Machine;
        var (flags, key) = Plan(arguments, paths);
        if (OperatingSystem.IsWindows()) throw new CliFailure("this command needs systemd or OpenRC");
        var kind = File.Exists("/sbin/openrc-run") && NodeService.Detect() != ServiceKind.Systemd
            ? ServiceKind.OpenRc
            : ServiceKind.Systemd;
        if (onlyPrints)
        {
            Print(BootService.For(kind, flags), key, paths);
            return 0;
        }
        if (!Environment.IsPrivilegedProcess) throw new CliFailure("only root can install a service. To see the file, add --print");
        if (InstalledNode.Load(paths) is { HasLeft: false })
            throw new CliFailure("'gossip init' or 'gossip join' installed a node here. To change its options, run that command again");
        // A service with bad options would restart forever.
        var options = SetupPlan.Validate(flags.Words).Options;
        var bind = IPAddress.Parse(options.BindAddress!);
        if (key is null) flags = flags.With("--key-file", ClusterKey.Find(null, flags["--key-file"], bind, options.Cluster).File!);
        else await SetupLock.RunAsync(paths, () => Task.FromResult(Store(key, paths)));
        var service = BootService.For(kind, flags);
        await service.InstallAsync();
        Output.Line($"Installed {service.Path}. The node is running, and starts at each boot.");
        return 0;
    }

    static bool Store(KeyInput key, NodePaths paths)
    {
        key.Install(paths);
        Output.Line($"Stored the key from {key.Source} in {paths.KeyFile}.");
        return true;
    }

    static void Print(BootService service, KeyInput? key, NodePaths paths)
    {
        Output.Line($"# {service.Path}");
        foreach (var line in service.Content.Split('\n')) Output.Line(line);
        if (service.IsSystemd)
        {
            // As comments, so that the whole output stays a valid unit.
            Output.Line($"# for Podman, write to {BootService.PodmanDropInPath}:");
            foreach (var line in BootService.PodmanDropIn.TrimEnd().Split('\n')) Output.Line($"#   {line}");
        }
        if (key is not null) Output.Line($"# store the key from {key.Source} in {paths.KeyFile} (mode 0600)");
        foreach (var step in service.Enable) Output.Line($"# {string.Join(' ', step)}");
    }
}
