using System.Net;
using Gossip.Cli.Setup;
using Gossip.Cli.Verbs;
using Gossip.Node;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>What <c>gossip boot install</c> makes of its arguments and its environment.</summary>
[Collection<ChangesTheProcess>]
public sealed class BootVerbTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-boot-");
    readonly string key = Keyring.Generate().Reveal();
    readonly string? keyBefore = Environment.GetEnvironmentVariable(ClusterKey.Variable);

    public BootVerbTests() => Environment.SetEnvironmentVariable(ClusterKey.Variable, null);

    NodePaths Paths => new(Path.Combine(directory.FullName, "etc"), "/var/lib/gossip", "/var/log/gossip.log");

    public void Dispose()
    {
        Environment.SetEnvironmentVariable(ClusterKey.Variable, keyBefore);
        directory.Delete(recursive: true);
    }

    [Theory]
    [InlineData("--data")]
    [InlineData("--key-file")]
    [InlineData("--token-file")]
    [InlineData("--audit-log")]
    public void A_relative_path_becomes_absolute_in_both_forms_of_an_option(string option)
    {
        var absolute = Path.Combine(Environment.CurrentDirectory, "my files", "x");

        Assert.Equal([absolute], BootVerb.Plan([option, "my files/x"], Paths).Flags.Values[option]);
        Assert.Equal([absolute], BootVerb.Plan([$"{option}=./my files/x"], Paths).Flags.Values[option]);
    }

    [Fact]
    public void Other_options_reach_the_node_unchanged()
    {
        var words = BootVerb.Plan(["--label=a=b", "--label", "c=d", "--encrypt", "--cluster=@home", "--join", "seed"], Paths).Flags.Words;

        Assert.Equal(
            ["--cluster=@home", "--data", "/var/lib/gossip", "--encrypt", "--join", "seed", "--label", "a=b", "--label", "c=d"], words);
        Assert.Equal("@home", SetupPlan.Validate(words).Options.Cluster);
    }

    [Theory]
    [InlineData("--key KEY")]
    [InlineData("--key=KEY")]
    [InlineData("")]
    public async Task A_key_from_an_option_or_the_environment_goes_into_a_private_file(string line)
    {
        TestSystem.RequireLinux("systemd units");
        var arguments = line.Replace("KEY", key, StringComparison.Ordinal).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        if (line.Length == 0) Environment.SetEnvironmentVariable(ClusterKey.Variable, key);

        var printed = await VerbRun.RunAsync(null, ["boot", "install", "--print", "--", .. arguments]);
        Assert.DoesNotContain(key, printed.Output + printed.Error, StringComparison.Ordinal);
        Assert.Contains("/etc/gossip/cluster.key", printed.Output, StringComparison.Ordinal);

        var (flags, found) = BootVerb.Plan(arguments, Paths);
        found!.Install(Paths);
        Assert.Equal(key, ClusterKey.Read(flags["--key-file"]!, "the file").Keyring.Reveal()); // rejects a file that others can read
    }

    [Fact]
    public void An_installed_key_is_never_replaced_by_another()
    {
        BootVerb.Plan(["--key", key], Paths).Key!.Install(Paths);

        var other = BootVerb.Plan(["--key", Keyring.Generate().Reveal()], Paths).Key!;

        Assert.Contains("holds another key", Assert.Throws<CliFailure>(() => other.Install(Paths)).Message, StringComparison.Ordinal);
        Assert.Equal(key, File.ReadAllText(Paths.KeyFile).Trim());
    }

    [Theory]
    [InlineData("--until-input-ends", "no standard input")]
    [InlineData("--cluster=a\nExecStartPost=/bin/false", "control character")]
    [InlineData("--wings", "--wings")]
    public void What_a_service_cannot_run_with_is_rejected(string argument, string error) =>
        Assert.Contains(error, Assert.Throws<CliFailure>(() => BootVerb.Plan([argument], Paths)).Message, StringComparison.Ordinal);

    [Theory, InlineData("--bind", "10.9.0.1"), InlineData("--advertise", "10.9.0.1:7373")]
    public void The_unit_waits_for_its_own_tunnel_and_for_the_disk_behind_a_link(string option, string address)
    {
        TestSystem.RequireLinux("systemd units");
        var disk = directory.CreateSubdirectory("5% disk").FullName;
        var link = Directory.CreateSymbolicLink(Path.Combine(directory.FullName, "link"), disk).FullName;
        LocalAddress[] addresses = [new("wg0", IPAddress.Parse("10.9.0.1"), false), new("wg1", IPAddress.Parse("10.8.0.1"), false)];

        var needs = BootNeeds.Of(BootVerb.Plan([option, address, "--data", $"{link}/data"], Paths).Flags, addresses);

        var lines = BootService.Systemd(["/opt/gossip", "run"], needs).Content.Split("[Service]")[0].Split('\n');
        Assert.Equal("After=wg-quick@wg0.service", Assert.Single(lines, line => line.Contains('@')));
        Assert.Contains("After=tailscaled.service", lines);
        Assert.Contains("After=remote-fs.target", lines);
        Assert.Contains($"RequiresMountsFor=\"{link}/data\"", lines);
        Assert.Contains($"RequiresMountsFor=\"{directory.FullName}/5%% disk/data\"", lines);
    }

    [Fact]
    public void The_unit_keeps_restarting_while_the_address_is_missing()
    {
        var sections = BootService.Systemd(["/opt/gossip", "run"], new([], [])).Content.Split("[Service]");

        Assert.Contains("\nStartLimitIntervalSec=0\n", sections[0], StringComparison.Ordinal);
        Assert.Contains("\nRestart=always\n", sections[1], StringComparison.Ordinal);
    }

    [Fact]
    public void The_unit_has_the_variables_that_the_node_reads_but_not_the_key()
    {
        TestSystem.RequireLinux("systemd units");
        var environment = new Dictionary<string, string>
        {
            ["PATH"] = ".:/opt/100% $x:/bin",
            ["DOTNET_ROOT"] = "/opt/dotnet",
            ["TZ"] = "Europe/Paris",
            [ClusterKey.Variable] = key,
        };

        var variables = BootService.Variables(environment.GetValueOrDefault);
        var unit = BootService.Systemd(["/opt/$a 5%/gossip", "run"], new([], []), [.. variables]).Content;

        Assert.Contains("""
            ExecStart="/opt/$a 5%%/gossip" "run"
            Environment="PATH=/opt/100%% $x:/bin"
            Environment="TZ=Europe/Paris"
            Environment="DOTNET_ROOT=/opt/dotnet"
            Restart=
            """, unit, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_OpenRC_script_gives_the_node_each_word_as_it_was()
    {
        Assert.SkipWhen(OperatingSystem.IsWindows(), "needs a POSIX shell");
        string[] command = ["/opt/my tools/gossip", "run", "--label", "a='b' \"c\" $HOME `id` \\"];
        var script = BootService.OpenRc(command, new([], []), ("TZ", "it's $late"), ("PATH", "/opt/bin")).Content;
        const string Print = """eval "set -- $command $command_args"; printf '%s\n' "$@" "$TZ" "$PATH" """;

        var words = await SystemCommand.RunAsync("sh", "-c", $"PATH=/lib/rc/bin\n{script}{Print}");

        Assert.Equal([.. command, "it's $late", "/lib/rc/bin:/opt/bin"], words.TrimEnd('\n').Split('\n'));
    }
}
