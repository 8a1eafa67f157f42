using System.Net;
using Gossip.Cli.Setup;
using Gossip.Cli.Verbs;
using Gossip.Core.Primitives;
using Gossip.Node;
using Gossip.Node.Sealing;

namespace Gossip.Cli.Tests.Setup;

/// <summary>The decisions of init and join that need no machine of their own. InstallTests run the commands.</summary>
public sealed class SetupTests : IDisposable
{
    readonly DirectoryInfo directory = Directory.CreateTempSubdirectory("gossip-setup-");

    NodePaths Paths => new(directory.FullName, Path.Combine(directory.FullName, "data"), Path.Combine(directory.FullName, "log"));

    public void Dispose() => directory.Delete(recursive: true);

    [Fact]
    public void The_address_with_the_default_route_wins_and_those_of_containers_are_left_out()
    {
        var ranked = LocalAddress.Rank(
        [
            At("lo", "127.0.0.1"), At("docker0", "172.17.0.1"), At("gossip0", "10.96.0.10"), At("eth0", "fe80::1", true),
            At("eth0", "fd00::5", true), At("eth1", "192.168.0.5"), At("eth2", "169.254.3.4"), At("eth0", "10.0.0.5", true),
        ]);

        Assert.Equal(["10.0.0.5", "192.168.0.5", "fd00::5"], ranked.Select(one => one.Address.ToString()));

        static LocalAddress At(string device, string address, bool hasGateway = false) => new(device, IPAddress.Parse(address), hasGateway);
    }

    [Theory]
    [InlineData("10.0.0.5:7373", "gossip", "gossip join 10.0.0.5")]
    [InlineData("10.0.0.5:7400", "blue", "gossip join 10.0.0.5:7400 --cluster=blue")]
    [InlineData("[fd00::5]:7373", "it's", "gossip join '[fd00::5]:7373' --cluster='it'\\''s'")]
    public void The_join_line_can_be_pasted_into_a_shell(string address, string cluster, string line)
    {
        TestSystem.RequireUnix("the quoting of sh");
        Assert.Equal(line, NodeSetup.JoinCommand(address, cluster));
    }

    [Theory]
    [InlineData("--key", "SECRET")]
    [InlineData("--key=SECRET", "--json")]
    public async Task Join_takes_no_key_as_an_argument_and_does_not_echo_one(string first, string second)
    {
        var run = await VerbRun.RunAsync(null, "join", "127.0.0.1:1", first, second);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains("--key-file", run.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("SECRET", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public void Stored_settings_of_format_1_are_read()
    {
        File.WriteAllText(Paths.SettingsFile, """
            {"flags": {"values": {"--name": ["a"], "--data": ["/data"], "--bind": ["fd00::5"], "--encrypt": []}},
             "service": "systemd", "ownsData": true, "format": 1, "hasLeft": false, "wasLast": false}
            """);

        var node = InstalledNode.Load(Paths)!;

        Assert.Equal(ServiceKind.Systemd, node.Service);
        Assert.Equal(
            ["--api", "[fd00::5]:6443", "--bind", "fd00::5", "--data", "/data", "--encrypt", "--key-file", Paths.KeyFile, "--name", "a"],
            node.Words(Paths));
    }

    [Theory]
    [InlineData("{", "cannot read")]
    [InlineData("""{"flags": {"values": {}}, "service": "none", "ownsData": true}""", "is missing")]
    [InlineData("""{"flags": {"values": {}}, "service": "none", "ownsData": true, "format": 2}""", "newer version")]
    public void Settings_that_cannot_be_used_are_an_error(string json, string error)
    {
        File.WriteAllText(Paths.SettingsFile, json);

        Assert.Contains(error, Assert.Throws<CliFailure>(() => InstalledNode.Load(Paths)).Message, StringComparison.Ordinal);
    }

    [Fact]
    public void The_files_of_local_claims_are_told_from_replicas()
    {
        var space = directory.CreateSubdirectory("data/claims/default");
        space.CreateSubdirectory("logs_1");
        foreach (var file in (string[])["db_2+ext4", "copy_3+ext4", "copy_3+ext4.version"])
            File.WriteAllText(Path.Combine(space.FullName, file), "");

        Assert.Equal(
            ["default/db", "default/logs"], DataDirectory.Claims(Paths.DefaultData, ["default/copy", "default/db"]).Order());
        Assert.Contains("default/copy", DataDirectory.Claims(Paths.DefaultData, exceptReplicasOf: ["default/db"]));
        Assert.Contains("default/copy", DataDirectory.Claims(Paths.DefaultData));
    }

    [Fact]
    public void Deleting_a_data_directory_follows_no_link()
    {
        TestSystem.RequireUnix(TestSystem.Links);
        var outside = directory.CreateSubdirectory("outside");
        File.WriteAllText(Path.Combine(outside.FullName, "file"), "");
        Directory.CreateSymbolicLink(Path.Combine(Directory.CreateDirectory(Paths.DefaultData).FullName, "link"), outside.FullName);

        DataDirectory.Delete(Paths.DefaultData);

        Assert.False(Directory.Exists(Paths.DefaultData));
        Assert.Single(outside.GetFiles());
    }

    [Fact]
    public void A_node_on_loopback_with_a_seed_on_another_machine_is_told_to_bind_and_not_to_rename()
    {
        NodeAddress loopback = NodeAddress.V4(0x7F000001, 7373), remote = NodeAddress.V4(0xCB007107, 7373); // 203.0.113.7

        var problem = SeedWatch.LoopbackProblem(loopback, remote);

        Assert.Contains("listens on loopback", problem, StringComparison.Ordinal);
        Assert.Contains("--bind", problem, StringComparison.Ordinal);
        Assert.DoesNotContain("Name", problem, StringComparison.Ordinal);
        Assert.Null(SeedWatch.LoopbackProblem(loopback, NodeAddress.V4(0x7F000001, 7374)));
        Assert.Null(SeedWatch.LoopbackProblem(NodeAddress.V4(0xCB007108, 7373), remote));
    }

    [Theory]
    [InlineData("--bind 10.0.0.5", "10.0.0.5", false)]
    [InlineData("--bind 10.0.0.5 --api 0.0.0.0:6443", null, false)]
    [InlineData("--bind 10.0.0.5 --insecure-api", null, false)]
    [InlineData("--bind 10.0.0.5 --api 127.0.0.1:8080", null, true)]
    [InlineData("--bind 127.0.0.1", null, true)]
    public void Without_the_kernel_network_containers_reach_the_API_at_the_node_or_there_is_a_warning(string line, string? at, bool warns)
    {
        var (options, parsed) = RunOptions.Parse([.. line.Split(' '), "--network", "none", "--docker", "unix:///no/engine"]);

        var settings = options.Read(parsed, new ClusterKey(Keyring.Generate(), null));

        Assert.Equal((at, warns), (settings.ApiForPods?.ToString(), settings.Warnings.Count > 0));
    }
}
