using System.CommandLine;
using System.Globalization;
using System.Security.Cryptography;
using System.Security.Cryptography.X509Certificates;
using Gossip.Cli.Verbs;
using Gossip.Core.Membership;
using Gossip.Core.Ports;
using Gossip.Core.Primitives;
using Gossip.Core.Templates;
using Gossip.Node;
using Gossip.Node.Sealing;
using Gossip.Runtimes.Processes;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>What <c>gossip run</c> makes of its options.</summary>
public sealed class RunOptionsTests : IDisposable
{
    const string Key = "AQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQEBAQE=";

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-run-options-");

    public void Dispose() => folder.Delete(recursive: true);

    static NodeHost.Settings Read(params string[] args)
    {
        var options = new RunOptions();
        var command = new Command("run");
        foreach (var option in options.All) command.Options.Add(option);
        var parsed = command.Parse(args);
        return parsed.Errors.Count == 0 ? options.Read(parsed)
            : throw new CliFailure(string.Join(' ', parsed.Errors.Select(error => error.Message)), 2);
    }

    static GossipOptions Node(params string[] args) => Read(args).Options;

    static string Refused(params string[] args)
    {
        var failure = Assert.Throws<CliFailure>(() => Read(args));
        Assert.Equal(2, failure.ExitCode);
        return failure.Message;
    }

    static string Images(NodeHost.Settings settings, Func<ImageOptions, IList<string>> list)
    {
        var values = "";
        settings.Options.UseImages(images => values = string.Join(' ', list(images)));
        return values;
    }

    string AuthorityFile()
    {
        using var key = ECDsa.Create(ECCurve.NamedCurves.nistP256);
        using var authority = new CertificateRequest("CN=test", key, HashAlgorithmName.SHA256)
            .CreateSelfSigned(DateTimeOffset.UtcNow, DateTimeOffset.UtcNow.AddDays(1));
        var file = Path.Combine(folder.FullName, "ca.pem");
        File.WriteAllText(file, authority.ExportCertificatePem());
        return file;
    }

    [Fact]
    public void An_installed_node_keeps_its_registry_options()
    {
        var (options, parsed) = RunOptions.Parse(["--registry-ca", "a.pem", "--registry-ca", "b.pem", "--registry-http", "registry.test"]);

        Assert.Equal(
            ["--registry-ca", Path.GetFullPath("a.pem"), "--registry-ca", Path.GetFullPath("b.pem"), "--registry-http", "registry.test"],
            Cli.Setup.RunFlags.Given(parsed, options.All).Words);
    }

    [Fact]
    public void Every_option_arrives()
    {
        var keyFile = Path.Combine(folder.FullName, "key");
        OwnerOnly.Write(keyFile, Key + "\n");
        var tokenFile = Path.Combine(folder.FullName, "tokens");
        OwnerOnly.Write(tokenFile, "0123456789abcdef,ann");
        var checks = new Dictionary<string, (string[] Value, Func<NodeHost.Settings, string> Seen)>(StringComparer.Ordinal)
        {
            ["--name"] = (["a"], settings => settings.Options.Name ?? ""),
            ["--cluster"] = (["blue"], settings => settings.Options.Cluster),
            ["--bind"] = (["::1"], settings => settings.Options.BindAddress ?? ""),
            ["--port"] = (["0"], settings => settings.Options.Port?.ToString(CultureInfo.InvariantCulture) ?? ""),
            ["--advertise"] = (["[fd00::1]:5"], settings => settings.Options.Advertise ?? ""),
            ["--join"] = (["[::1]:7373"], settings => string.Join(' ', settings.Options.Seeds)),
            ["--discover"] = (["--key", Key], settings => $"{settings.Options.Discover} {settings.Options.BindAddress}"),
            ["--transport"] = (["lidgren"], settings => settings.Options.Transport.ToString()),
            ["--api"] = (["127.0.0.1:9"], settings => settings.Api.ToString()),
            ["--api-name"] = (["api.example.com"], settings => string.Join(' ', settings.Names)),
            ["--insecure-api"] = ([], settings => settings.HasNoUsers.ToString()),
            ["--token-file"] = ([tokenFile], settings => $"{settings.Tokens?.Find("0123456789abcdef")}"),
            ["--ingress"] = (["0.0.0.0:80"], settings => $"{settings.Ingress}"),
            ["--acme"] = (["https://authority.example/dir", "--ingress", "0.0.0.0:80"], settings => $"{settings.Acme}"),
            ["--ingress-tls"] = (["0.0.0.0:443"], settings => $"{settings.IngressTls}"),
            ["--pod-security"] = (["baseline"], settings => settings.PodSecurity.ToString()),
            ["--audit-log"] = (["/audit"], settings => settings.AuditLog ?? ""),
            ["--data"] = (["/data"], settings => settings.Options.DataFolder ?? ""),
            ["--network"] = (["none"], settings => (settings.Options.Network is null).ToString()),
            ["--encrypt"] = ([], settings => settings.Options.Network!.Method.Name), // another way to make one
            ["--pod-range"] = (["10.200.0.0/16"], settings => settings.Options.PodRange ?? ""),
            ["--service-range"] = (["10.201.0.0/16"], settings => settings.Options.ServiceRange ?? ""),
            ["--expect"] = (["3"], settings => settings.Options.ExpectedHosts.ToString()),
            ["--accept-loss"] = ([], settings => settings.Options.AcceptLoss.ToString()),
            ["--key"] = ([Key], settings => settings.Options.Keyring!.Reveal()),
            ["--key-file"] = ([keyFile], settings => settings.Options.Keyring!.Reveal()),
            ["--profile"] = (["local"], settings => (settings.Options.Timings == NodeTimings.Local).ToString()),
            ["--partition-grace"] = (["90s"], settings => settings.Options.Timings.PartitionGrace.ToString()),
            ["--label"] = (["disk=ssd"], settings => string.Join(' ', settings.Options.Labels)),
            ["--taint"] = (["disk=slow:NoSchedule"], settings => string.Join(' ', settings.Options.Taints)),
            ["--cpu"] = (["123m"], settings => settings.Options.Resources.Cpu.ToString()),
            ["--memory"] = (["8Gi"], settings => settings.Options.Resources.Memory.ToString()),
            ["--device"] = (["gpu:T4:2"], settings => $"{settings.Options.Resources.Devices.Groups.Length}"),
            ["--pods"] = (["7"], settings => settings.Options.Resources.Pods.ToString(CultureInfo.InvariantCulture)),
            ["--bandwidth"] = (["1G"], settings => string.Join(' ', settings.Options.Resources.Extended)),
            ["--offer"] = (["licence=2"], settings => string.Join(' ', settings.Options.Offers)),
            ["--score-weight"] = (["least-allocated=0"], settings => string.Join(' ', settings.Options.Scheduling.ToRules().Weights)),
            ["--docker"] = (["tcp://engine:1"], Runtimes),
            ["--podman"] = (["unix:///podman"], Runtimes),
            ["--oci"] = ([Read().UsesOci ? "off" : "on"], settings => settings.UsesOci.ToString()),
            ["--process-isolation"] = (["none"], Runtimes),
            ["--registry-mirror"] = (["docker.io=https://mirror.test"], settings => Images(settings, images => images.Mirrors)),
            ["--registry-ca"] = ([AuthorityFile()], settings => Images(settings, images => images.AuthorityFiles)),
            ["--registry-http"] = (["registry.test:5000"], settings => Images(settings, images => images.PlainHttpRegistries)),
            ["--takeover-command"] = (["/take"], settings => settings.Options.TakeoverCommand ?? ""),
            ["--witness"] = (["--join", "[::1]:7373"], settings => $"{settings.Options.IsWitness} {settings.Options.Runtimes.Count}"),
            ["--guest"] = (["--join", "[::1]:7373"], settings => settings.Options.Guest.ToString()),
            ["--until-input-ends"] = ([], settings => settings.UntilInputEnds.ToString()),
        };
        var declared = new RunOptions().All.Select(option => option.Name);
        Assert.Equal(declared.Order(StringComparer.Ordinal), checks.Keys.Order(StringComparer.Ordinal));
        foreach (var (option, (value, seen)) in checks)
            Assert.True(seen(Read()) != seen(Read([option, .. value])), $"{option} changed nothing: {seen(Read())}");
    }

    [Theory]
    [InlineData("Name", "(--name)")]
    [InlineData("Port", "(--bind, --port; port 0 picks a free one)")]
    [InlineData("BindAddress", "(--bind, --port; port 0 picks a free one)")]
    public void A_node_that_cannot_start_names_the_option_that_mends_it(string option, string hint) =>
        Assert.EndsWith(hint, NodeHost.WordsOf(new GossipStartException(option, "something is wrong")), StringComparison.Ordinal);

    [Fact]
    public void What_is_repeated_is_added()
    {
        var node = Node(
            "--join", "a:1", "--join", "b:2", "--label", "x=1", "--label", "y=", "--device", "gpu:T4:1", "--device", "gpu:A100:2");
        Assert.Equal(["a:1", "b:2"], node.Seeds);
        Assert.Equal(("1", ""), (node.Labels["x"], node.Labels["y"]));
        Assert.Equal(2, node.Resources.Devices.Groups.Length);
    }

    [Theory]
    [InlineData("--join", "::1:7373", "--join '::1:7373' is ambiguous: write [::1]:7373")]
    [InlineData("--partition-grace", "soon", "--partition-grace 'soon' is not a duration such as 30s, 3m or 0")]
    [InlineData("--join", "node:0", "'0' is not a port (1 to 65535)")]
    [InlineData("--registry-mirror", "https://mirror.test", "--registry-mirror: 'https://mirror.test' is not a mirror. Write REGISTRY=URL")]
    [InlineData("--registry-mirror", "docker.io=https://a:secret@mirror.test", "cannot have a user or a password")]
    [InlineData("--registry-http", "http://registry.test", "Write HOST or HOST:PORT")]
    [InlineData("--registry-ca", "missing.pem", "--registry-ca: Cannot read the certificate authority missing.pem")]
    [InlineData("--bind", "localhost", "--bind 'localhost': 'localhost' is not an IP address")]
    [InlineData("--bind", "1", "--bind '1'")]
    [InlineData("--advertise", "0.0.0.0", "--advertise '0.0.0.0'")]
    [InlineData("--api", "127.0.0.1", "--api '127.0.0.1' has no port")]
    [InlineData("--api-name", "https://api.example.com", "--api-name 'https://api.example.com' is not a name")]
    [InlineData("--port", "70000", "--port '70000' is not a port (0 to 65535)")]
    [InlineData("--port", "-1", "--port '-1' is not a port")]
    [InlineData("--port", "08", "--port '08' is not a port")]
    [InlineData("--label", "disk", "--label 'disk' is not key=value")]
    [InlineData("--label", "=ssd", "--label '=ssd' is not key=value")]
    [InlineData("--taint", "disk=slow", "--taint 'disk=slow' is not")]
    [InlineData("--taint", "disk=slow:Never", "--taint 'disk=slow:Never' is not")]
    [InlineData("--cpu", "many", "--cpu: ")]
    [InlineData("--memory", "much", "--memory: ")]
    [InlineData("--bandwidth", "fast", "--bandwidth: ")]
    [InlineData("--offer", "licence", "--offer: 'licence' is not NAME=COUNT")]
    [InlineData("--offer", "cpu=2", "--offer: 'cpu' is a built-in resource")]
    [InlineData("--pods", "-1", "--pods -1: must not be negative")]
    [InlineData("--device", "gpu:T4", "--device 'gpu:T4' is not KIND:MODEL:COUNT")]
    [InlineData("--device", "gpu:T4:0", "--device 'gpu:T4:0' is not KIND:MODEL:COUNT")]
    [InlineData("--device", "tpu:v5:1", "--device 'tpu:v5:1' is not KIND:MODEL:COUNT")]
    [InlineData("--score-weight", "least-allocated", "--score-weight 'least-allocated' is not NAME=N")]
    [InlineData("--score-weight", "least-allocated=-1", "--score-weight 'least-allocated=-1' is not NAME=N")]
    [InlineData("--docker", "engine", "--docker 'engine' is neither none nor an address")]
    [InlineData("--podman", "ftp://x", "--podman 'ftp://x' is neither none nor an address")]
    [InlineData("--key", "short", "--key: ")]
    [InlineData("--key-file", "/no/such/file", "--key-file /no/such/file: ")]
    public void What_cannot_be_read_is_refused_by_its_name(string option, string value, string because) =>
        Assert.Contains(because, Refused(option, value), StringComparison.Ordinal);

    [Fact]
    public void What_contradicts_itself_is_refused()
    {
        Assert.Contains("not both", Refused("--key", Key, "--key-file", "x"), StringComparison.Ordinal);
        Assert.Contains("--label 'disk' is given twice", Refused("--label", "disk=a", "--label", "disk=b"), StringComparison.Ordinal);
        Assert.Contains("--score-weight 'spread' is given twice",
            Refused("--score-weight", "spread=1", "--score-weight", "spread=2"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("disk=slow:NoSchedule", "disk", "slow", TaintEffect.NoSchedule)]
    [InlineData("gone:NoExecute", "gone", "", TaintEffect.NoExecute)]
    [InlineData("a=b=c:PreferNoSchedule", "a", "b=c", TaintEffect.PreferNoSchedule)]
    public void A_taint_is_a_key_a_value_and_an_effect(string text, string key, string value, TaintEffect effect) =>
        Assert.Equal(new Taint(key, value, effect), Assert.Single(Node("--taint", text).Taints));

    [Fact]
    public void A_node_runs_processes_and_asks_a_Docker_Engine_only_where_one_is()
    {
        TestSystem.RequireLinux(TestSystem.ProcessPods);
        Assert.Equal("process none", Runtimes(Read("--docker", "none", "--process-isolation", "none", "--oci", "off")));
        Assert.Equal(File.Exists("/var/run/docker.sock"), Runtimes(Read()).StartsWith("docker ", StringComparison.Ordinal));
        var all = Runtimes(Read("--docker", "tcp://a:1", "--podman", "tcp://b:1"));
        Assert.StartsWith("docker , podman , process ", all, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("--docker none", true)]
    [InlineData("--docker none --oci off", false)]
    [InlineData("--docker tcp://a:1", false)]
    [InlineData("--docker none --podman tcp://a:1", false)]
    [InlineData("--docker tcp://a:1 --oci on", true)]
    public void A_node_without_an_engine_runs_images_itself(string flags, bool expected) =>
        Assert.Equal(expected, Read(flags.Split(' ')).UsesOci);

    /// <summary>What a node of this machine would get: each runtime's name and how it isolates, then what was noted.</summary>
    static string Runtimes(NodeHost.Settings settings)
    {
        var texts = new List<string>();
        var notes = new List<string>();
        var data = Directory.CreateTempSubdirectory("gossip-options-");
        foreach (var create in settings.Options.Runtimes)
        {
            var facts = new RuntimeFacts(
                data.FullName, NodeId.Of("a"), NodeAddress.V4(0x7F000001, 1), [], note => notes.Add(note.Event));
            var runtime = create(facts);
            if (runtime is null) continue;
            texts.Add($"{runtime.Classes[0]} {runtime.NodeLabels[ProcessPodRuntime.IsolationLabel]}");
            runtime.DisposeAsync().AsTask().GetAwaiter().GetResult();
        }
        data.Delete(recursive: true);
        return string.Join(", ", [.. texts, .. notes]);
    }

    [Fact]
    public void The_file_of_the_key_is_hidden_from_pods()
    {
        var keyFile = Path.Combine(folder.FullName, "key");
        OwnerOnly.Write(keyFile, Key);
        Assert.Equal([keyFile], Node("--key-file", keyFile).HiddenFromPods);
    }

    [Fact]
    public void So_are_the_token_file_and_the_audit_log()
    {
        var (tokens, audit) = (Path.Combine(folder.FullName, "tokens"), Path.Combine(folder.FullName, "audit"));
        OwnerOnly.Write(tokens, "0123456789abcdef0123456789,ops,1");
        Assert.Equal([tokens, audit, $"{audit}.1"], Node("--key", Key, "--token-file", tokens, "--audit-log", audit).HiddenFromPods);
    }

    [Fact]
    public void An_API_without_users_is_for_this_machine_alone()
    {
        Assert.Contains("on loopback only", Refused("--insecure-api", "--api", "0.0.0.0:8080"), StringComparison.Ordinal);
        Assert.Equal("[::1]:8080", Read("--insecure-api", "--api", "[::1]:8080").Api.ToString());
        Assert.Equal("0.0.0.0:8080", Read("--api", "0.0.0.0:8080").Api.ToString());
    }

    [Fact]
    public void A_name_of_the_API_has_the_port_that_clients_add_to_it() =>
        Assert.Equal(["a.test:9", "b.test:443"], Read("--api", "127.0.0.1:9", "--api-name", "a.test", "--api-name", "b.test:443").Names);

    [Fact]
    public void Beyond_loopback_a_node_needs_a_key_that_others_can_have()
    {
        Assert.Contains("gossip keygen", Refused("--bind", "10.0.0.1"), StringComparison.Ordinal);
        Assert.Contains("gossip keygen", Refused("--bind", "::"), StringComparison.Ordinal);
        Assert.True(Keyring.TryParse(Key, out var ring, out _));
        Assert.Equal(ring.Reveal(), Node("--bind", "10.0.0.1", "--key", Key).Keyring!.Reveal());
    }

    [Fact]
    public void On_loopback_nodes_of_one_user_and_label_share_a_key_that_nobody_else_can_read()
    {
        var own = Path.Combine(folder.FullName, "not", "there");
        var first = ClusterKey.OwnOf(own, "a/b");
        Assert.Equal(first.Keyring.Reveal(), ClusterKey.OwnOf(own, "a/b").Keyring.Reveal());
        Assert.NotEqual(first.Keyring.Reveal(), ClusterKey.OwnOf(own, "b").Keyring.Reveal());
        if (OperatingSystem.IsWindows()) return;
        Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(first.File!));
    }

    [Fact]
    public void A_key_file_that_others_can_open_is_refused()
    {
        if (OperatingSystem.IsWindows()) return; // files have no mode there
        var file = Path.Combine(folder.FullName, "wide");
        OwnerOnly.Write(file, Key);
        File.SetUnixFileMode(file, UnixFileMode.UserRead | UnixFileMode.GroupRead);
        Assert.Contains(
            $"(mode 440), and the key gives full access to the cluster. Run: chmod 600 {file}", Refused("--key-file", file),
            StringComparison.Ordinal);
    }
}
