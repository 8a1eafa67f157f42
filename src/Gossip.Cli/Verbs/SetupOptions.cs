using System.CommandLine;
using System.Net;
using Gossip.Cli.Display;
using Gossip.Cli.Setup;
using Gossip.Core.Network;
using Gossip.Node.Transport;

namespace Gossip.Cli.Verbs;

/// <summary>What <c>init</c> and <c>join</c> share: the options of <c>gossip run</c> with other defaults, and the output.</summary>
sealed class SetupOptions
{
    /// <summary>Options of <c>gossip run</c> that an installed node must not have, or gets in another way.</summary>
    static readonly string[] Excluded = ["--join", "--expect", "--key", "--insecure-api", "--accept-loss", "--until-input-ends"];

    readonly Option[] options = [.. new RunOptions().All.Where(option => !Excluded.Contains(option.Name))];
    readonly Option<bool> json = ServerOption.Json();
    readonly Option<string[]> floating = new("--floating-address")
    {
        Description = "A free address, range or CIDR block for the API, the Ingress and published ports; see 'gossip address'",
    };

    /// <param name="bind">The default of <c>--bind</c>, in words.</param>
    /// <param name="key">The default of <c>--key-file</c>, in words.</param>
    public SetupOptions(Command command, string bind, string key)
    {
        var shown = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["--name"] = "The node's name; default: the host name",
            ["--bind"] = $"The IP address that other machines reach this one at; default: {bind}",
            ["--port"] = "The gossip port, UDP and TCP",
            ["--api"] = "The API's address, as ip:port; default: port 6443 of the node's address",
            ["--data"] = "The data directory; default: /var/lib/gossip for root, else ~/.local/share/gossip/data",
            ["--key-file"] = $"A file with the cluster key, or - for standard input; default: ${ClusterKey.Variable}, else {key}",
        };
        if (command.Name == "join") shown["--witness"] = "Join as a witness: a third voter for two machines, with no pods, API or data";
        if (command.Name == "join") shown["--guest"] = "Join as a guest: a machine that is often off or cut off, and never votes";
        foreach (var option in options)
        {
            option.Hidden = !shown.TryGetValue(option.Name, out var description);
            option.Description = description ?? option.Description;
            if (option is Option<string> { Name: "--bind" or "--api" } text) text.DefaultValueFactory = null;
            command.Options.Add(option);
        }
        command.Options.Add(floating);
        command.Options.Add(json);
    }

    /// <param name="seeds">None for a new cluster.</param>
    public async Task<int> RunAsync(ParseResult parsed, string[] seeds, CancellationToken cancel)
    {
        await Task.Yield(); // so that System.CommandLine has the task, and Ctrl-C waits for the rollback
        var flags = RunFlags.Given(parsed, options);
        if (seeds.Length > 0) flags = flags.With("--join", seeds);
        if (RunOptions.TakeoverProblem(flags["--takeover-command"]) is { } missing) throw new CliFailure(missing, 2);
        var paths = NodePaths.Current;
        var pool = parsed.GetValue(floating) ?? [];
        if (FloatingPool.TryParse(pool, out _) is { } problem) throw new CliFailure($"--floating-address: {problem}", 2);
        var report = await SetupLock.RunAsync(
            paths, async () => await new NodeSetup(paths, await SetupPlan.MakeAsync(flags, paths, cancel), pool).RunAsync(cancel));
        if (parsed.GetValue(json)) Output.Json(report, ReportJson.Default.SetupReport);
        else Print(report, flags);
        return 0;
    }

    static void Print(SetupReport report, RunFlags given)
    {
        var joined = given.Has("--join");
        var sudo = AdminKubeconfig.SudoUser is null ? "" : "sudo ";
        Output.Line($"Node {report.Node} " + report.Status switch
        {
            "created" when report.Witness => $"joined the cluster as a witness. The cluster now has {report.Members} nodes.",
            "created" when joined => $"joined the cluster, which now has {report.Members} nodes.",
            "created" => "is running.",
            "updated" => "was restarted with the new options.",
            _ => "was already set up, and is running.",
        });
        Output.Line($"  address:    {report.Address}");
        if (!report.Witness) Output.Line($"  API:        {report.Api}");
        if (report.FloatingAddress is { } address) Output.Line($"  floating:   {address}");
        Output.Line($"  data:       {report.Data}");
        Output.Line($"  log:        {report.Log}");
        if (report.Kubeconfigs.Count > 0) Output.Line($"  kubeconfig: {string.Join(", ", report.Kubeconfigs)}");
        Output.Line("  at boot:    " + (report.Service != ServiceKind.None
            ? $"started by {(report.Service == ServiceKind.Systemd ? "systemd" : "OpenRC")}"
            : $"not started ({(Environment.IsPrivilegedProcess ? "no systemd or OpenRC" : "not root")}); run this again after a reboot"));
        if (joined) return;
        Output.Line();
        Output.Line("To add a machine, run this on it:");
        Output.Line();
        Output.Line($"  {sudo}{report.JoinCommand}");
        Output.Line();
        Output.Line($"It asks for the cluster key. Show the key here with: {sudo}cat {report.KeyFile}");
        Output.Line("In a script, pass the key on standard input or with --key-file.");
        if (report is { Status: "created", Members: 1 } && given.Has("--key-file"))
            Output.Line("If this machine replaces a lost server, first run that command on one node of each site.");
        var own = IPEndPoint.Parse(report.Address);
        if (IPAddress.IsLoopback(own.Address)) return;
        Output.Line($"A firewall here must let in port {own.Port} for {given.Transport.Protocols()}, "
            + $"and UDP port {report.TunnelPort} for pod traffic.");
        Output.Line("A machine behind NAT needs no open port.");
        if (IsPrivate(own.Address))
            Output.Line($"{own.Address} is a private address. On a machine in another network, give this one's public address instead.");
    }

    static bool IsPrivate(IPAddress address) => address.IsIPv6UniqueLocal || address.GetAddressBytes()
        is [10, _, _, _] or [172, >= 16 and < 32, _, _] or [192, 168, _, _] or [100, >= 64 and < 128, _, _];
}
