using System.CommandLine;
using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Gossip.Node.Store;

namespace Gossip.Cli.Tests.Verbs;

/// <summary>
/// Every option of every verb does something: a run with it is not the run without it, in what is asked of the node, what is written, or
/// the exit code. An option that is declared and never read fails here, and so does one that has no case here.
/// </summary>
[Collection<ChangesTheProcess>]
public sealed partial class EveryOptionTests(EveryOptionTests.TwoNodes nodes) : IClassFixture<EveryOptionTests.TwoNodes>, IDisposable
{
    /// <summary>The node that the environment names, and one that an option may name.</summary>
    public sealed class TwoNodes : IAsyncLifetime
    {
        internal FakeNode First { get; private set; } = null!;
        internal FakeNode Second { get; private set; } = null!;

        /// <summary>Runs without the option, by their arguments. The options of one verb share them.</summary>
        internal Dictionary<string, string> BaseRuns { get; } = [];

        public async ValueTask InitializeAsync() => (First, Second) = (await FakeNode.StartAsync(Tell), await FakeNode.StartAsync(Tell));

        public async ValueTask DisposeAsync()
        {
            await First.DisposeAsync();
            await Second.DisposeAsync();
        }
    }

    /// <param name="Verb">With its sub-command.</param>
    /// <param name="Option">Its first name.</param>
    /// <param name="Base">What the run has without the option.</param>
    /// <param name="Value">What the option is given; nothing for a flag.</param>
    public sealed record Case(string Verb, string Option, string[] Base, params string[] Value)
    {
        public override string ToString() => $"{Verb} {Option}";
    }

    /// <summary>Of verbs that talk to a node, with the arguments that they need.</summary>
    static readonly (string Verb, string[] Arguments, string[] Plain)[] Clients =
    [
        ("apply", ["-f", "{manifest}"], ["--server", "--json", "--dry-run"]),
        ("plan", ["-f", "{manifest}"], ["--server", "--json"]),
        ("delete", ["-f", "{manifest}"], ["--server", "--json"]),
        ("convert", ["-f", "{manifest}"], ["--json"]),
        ("components", [], ["--server", "--json", "--yaml"]),
        ("members", [], ["--server", "--json"]),
        ("voters", [], ["--server", "--json"]),
        ("voters add", ["n1"], ["--server", "--json"]),
        ("voters remove", ["n1"], ["--server", "--json"]),
        ("voters found", ["n1"], ["--server", "--json"]),
        ("address", [], ["--server", "--json"]),
        ("address add", ["192.0.2.50"], ["--server", "--json"]),
        ("address remove", ["192.0.2.50"], ["--server", "--json"]),
        ("why", ["pod"], ["--server", "--json"]),
        ("net", [], ["--server", "--json"]),
        ("net check", [], ["--server", "--json"]),
        ("dns", ["web"], ["--server", "--json"]),
        ("logs", ["pod"], ["--server", "--follow", "--previous", "--timestamps"]),
        ("exec", ["pod", "--", "ls"], ["--server", "--stdin", "--tty"]),
        ("attach", ["pod"], ["--server", "--stdin", "--tty"]),
        ("cp", ["pod:/file", "{folder}"], ["--server"]),
        ("ps", [], ["--server", "--json"]),
        ("top", [], ["--server", "--json", "--all-namespaces"]),
        ("drain", ["node"], ["--server", "--json"]),
        ("rebalance", [], ["--server", "--json"]),
        ("uncordon", ["node"], ["--server"]),
    ];

    static readonly string[] Small = ["--nodes", "3", "--pods", "2", "--seeds", "1"];

    static readonly Case[] Others =
    [
        .. from verb in (string[])["apply", "plan", "delete", "convert"]
           from option in (string[])["--filename", "--namespace", "--name", "--profile", "--env-file", "--instance"]
           select new Case(verb, option, ["-f", "{manifest}"], option == "--filename" ? "{other}" : "Shop"),
        .. from verb in (string[])["", " show", " start", " stop", " restart", " destroy"]
           from option in (string[][])[["--server", "{second}"], ["--json"], ["--namespace", "shop"]]
           select new Case($"units{verb}", option[0], verb.Length == 0 ? [] : ["web"], option[1..]),
        new("apply", "--timeout", ["-f", "{manifest}"], "soon"),
        new("dns", "--namespace", ["web"], "shop"), new("why", "--namespace", ["pod"], "shop"), new("top", "--namespace", [], "shop"),
        new("components", "--namespace", [], "shop"), new("ps", "--namespace", [], "shop"),
        new("cp", "--namespace", ["pod:/file", "{folder}"], "shop"),
        new("logs", "--namespace", ["pod"], "shop"), new("exec", "--namespace", ["pod", "--", "ls"], "shop"),
        new("attach", "--namespace", ["pod"], "shop"),
        new("logs", "--container", ["pod"], "main"), new("exec", "--container", ["pod", "--", "ls"], "main"),
        new("attach", "--container", ["pod"], "main"),
        new("cp", "--container", ["pod:/file", "{folder}"], "main"),
        new("logs", "--tail", ["pod"], "5"), new("logs", "--since", ["pod"], "5m"),
        new("drain", "--timeout", ["node"], "soon"), // refused: how long it waits is in NodeDrainTests
        new("rebalance", "--timeout", [], "soon"), new("rebalance", "--pods", [], "all"), new("rebalance", "--set", [], "all"),
        new("sim", "--nodes", Small, "4"), new("sim", "--pods", Small, "3"), new("sim", "--seeds", Small, "2"),
        new("sim", "--seed", ["--nodes", "3", "--pods", "2", "--seed", "4"], "5"),
        new("sim", "--any-rules", Small), new("sim", "--registers", Small), new("sim", "--json", Small),
        new("sim", "--deployments", Small), new("sim", "--no-faults", Small), new("sim", "--library", Small, "locks"),
        new("sim", "--rotten-disks", Small), new("sim", "--sleep", Small), new("sim", "--from", Small, "7"),
        new("sim", "--only", ["--nodes", "3", "--pods", "2", "--seed", "5"], "none"),
        new("doctor", "--data", ["--data", "{data}"], "{folder}"), new("doctor", "--json", ["--data", "{data}"]),
        new("doctor", "--key-file", ["--data", "{data}"], "{new}"),
        new("backup", "--to", ["--to", "{new}"], "{manifest}"), new("backup", "--json", ["--to", "{new}"]),
        new("backup", "--server", ["--to", "{new}"], "{second}"),
        new("backup", "--plain", ["--to", "{new}"]), new("backup", "--key-file", ["--to", "{new}"], "{manifest}"),
        new("backup", "--objects-only", ["--to", "{new}"]),
        new("restore", "--from", ["--from", "{backup}"], "{manifest}"), new("restore", "--server", ["--from", "{backup}"], "{second}"),
        new("restore", "--key-file", ["--from", "{backup}"], "{manifest}"),
        .. from verb in (string[][])[["backup"], ["restore", "--backup", "latest"]]
           from option in (string[][])[["--repository", ""], ["--password-file", "{new}"], ["--env-file", "{new}"]]
           select new Case(verb[0], option[0], verb[1..], option[1]),
        .. Volumes.Backups.BackupSettings.KeepKeys.Select(key => new Case("backup", $"--{key}", ["list"], "2")),
        new("backup", "--schedule", [], "daily"),
        new("restore", "--backup", [], "latest"), new("restore", "--volume", [], "data"),
        new("restore", "--node", ["--backup", "latest"], "a"),
        new("backup", "--exclude-volume", [], "a/b/c"), new("backup", "--backup", [], "latest"),
        new("backup", "--verify", ["list"]), new("backup", "--remove-damaged", ["list"]),
        new("restore", "--namespace", [], "shop"), new("restore", "--application", [], "shop"),
        new("restore", "--exclude-namespace", ["--volume", "data"], "shop"), new("restore", "--take-over", ["--volume", "data"], "yes"),
        new("hello", "--port", ["--port", "{taken}"], "70000"),
    ];

    /// <summary>Of verbs that start nodes of their own, or never write the same twice; the tests named run them.</summary>
    static readonly (string Verb, string Option, string Test)[] Elsewhere =
    [
        ("apply", "--wait", "ApplicationTests"), ("delete", "--volumes", "ApplicationTests"), ("convert", "--server", "ApplicationTests"),
        .. ((string[])["apply", "plan", "delete", "convert"]).Select(verb => (verb, "--unchecked-components", "ApplicationTests")),
        .. from verb in (string[])["image", "image list", "image push", "image remove", "image login"]
           from option in (string[])["--server", "--json"]
           select (verb, option, "ImageVerbTests"),
        ("image remove", "--force", "ImageVerbTests"), ("image login", "--print", "RegistryClientsTests"),
        ("keygen", "--to", "KubeconfigVerbTests.A_key_is_written_for_its_user_alone"),
        .. ((string[])["--key-file", "--cluster", "--server", "--user", "--group", "--for", "--context", "--merge", "--remove"])
            .Select(option => ("kubeconfig", option, "KubeconfigVerbTests")),
        .. ((string[])["--key-file", "--server", "--without"])
            .Select(option => ("key rotate", option, "SecureApiTests.A_key_is_rotated_while_the_cluster_runs")),
        ("boot install", "--print", "BootServiceTests"), // without it the machine would be changed
        .. from verb in (string[])["init", "join"]
           from option in (string[])["--name", "--bind", "--port", "--api", "--data", "--key-file", "--json"]
           select (verb, option, "InstallTests"),
        .. ((string[])["--timeout", "--force", "--delete-data", "--json"]).Select(option => ("leave", option, "InstallTests")),
        .. ((string[])["--namespace", "--wait", "--timeout", "--server", "--json"]).Select(each => ("rollback", each, "RollbackVerbTests")),
        .. from verb in (string[])["restart", "scale"]
           from option in (string[])["--namespace", "--wait", "--timeout", "--server", "--json"]
           select (verb, option, "EverydayVerbTests"),
        .. ((string[])["apply", "plan"]).Select(verb => (verb, "--pull", "ComposeDataTests")),
        ("leave", "--move-volumes", "InstallTests"), ("leave", "--keep-volumes", "InstallTests"),
        .. from verb in (string[])["volume", "volume list", "volume cp", "volume move"]
           from option in (string[])["--namespace", "--server", "--json"]
           select (verb, option, "VolumeTests"),
        .. from option in (string[])["--namespace", "--server", "--json", "--accept-loss"] select ("volume promote", option, "GuideTests"),
        ("volume cp", "--node", "VolumeTests"), ("drain", "--move-volumes", "VolumeTests"),
        ("init", "--floating-address", "FloatingAddressTests"), ("join", "--floating-address", "FloatingAddressTests"),
        ("drain", "--allow-degraded", "OnlyCopyTests"), ("backup", "--ignore-exclude-label", "ExcludeLabelTests"),
        ("drain", "--delete-emptydir-data", "NodeDrainTests"), ("leave", "--delete-emptydir-data", "ClusterDepartureTests"),
        ("leave", "--stop-first", "ClusterDepartureTests"), ("volume move", "--delete-emptydir-data", "VolumeTests"),
        ("drain", "--stop-first", "DrainTests"), ("join", "--witness", "WitnessTests"), ("rebalance", "--dry-run", "RebalanceTests"),
        ("logs", "--no-prefix", "EverydayTests"), ("join", "--guest", "GuestTests"),
        ("restore", "--dry-run", "RestoreVerbTests"), ("restore", "--existing-volumes", "BackupTests"),
        .. ((string[])["--state", "--objects-only", "--json"]).Select(option => ("restore", option, "HostAppBackupTests")),
        ("demo", "--port", "DemoTests.A_port_in_use_is_told_in_words"),
        ("demo", "--json", "DemoTests.The_demo_holds_every_step_and_leaves_nothing"),
        ("demo", "--ui", "DemoTests"), ("demo", "--no-open", "DemoTests"),
        .. ((string[])["--port", "--no-open", "--server", "--json"]).Select(option => ("ui", option, "UiTests")),
        ("ui-link", "--key-file", "UiLinkVerbTests"), ("ui-link", "--app-url", "UiLinkVerbTests"),
        ("chaos", "--nodes", "ChaosTests.Nothing_acknowledged_is_lost_and_everything_heals"),
        ("chaos", "--minutes", "ChaosTests.Nothing_acknowledged_is_lost_and_everything_heals"),
        ("chaos", "--seed", "ChaosTests.Nothing_acknowledged_is_lost_and_everything_heals"),
        ("chaos", "--json", "ChaosTests.Nothing_acknowledged_is_lost_and_everything_heals"),
    ];

    readonly DirectoryInfo folder = Directory.CreateTempSubdirectory("gossip-options-");
    readonly TcpListener taken = new(IPAddress.Loopback, 0);

    public void Dispose()
    {
        taken.Dispose();
        folder.Delete(recursive: true);
    }

    static IEnumerable<Case> All => Clients.SelectMany(verb => verb.Plain.Select(option => option == "--server"
        ? new Case(verb.Verb, option, verb.Arguments, "{second}")
        : new Case(verb.Verb, option, verb.Arguments))).Concat(Others);

    public static IEnumerable<TheoryDataRow<string>> Cases => All.Select(each => new TheoryDataRow<string>(each.ToString()));

    [Theory]
    [MemberData(nameof(Cases))]
    [SystemTest]
    public async Task An_option_arrives(string name)
    {
        var (verb, option, arguments, value) = All.Single(each => each.ToString() == name);
        var words = verb.Split(' ');
        var key = string.Join(' ', [verb, .. arguments]);
        if (!nodes.BaseRuns.TryGetValue(key, out var without))
        {
            without = await RunAsync([.. words, .. arguments]);
            Assert.Equal(without, await RunAsync([.. words, .. arguments])); // else the next line would hold whatever the option does
            nodes.BaseRuns[key] = without;
        }

        string[] given = [option, .. value];
        Assert.NotEqual(without, await RunAsync([.. words, .. given, .. Without(arguments, option)]));
        if (words.Length == 1) return;
        Assert.NotEqual(without, await RunAsync([words[0], .. given, .. words[1..], .. arguments])); // before the sub-command, too
    }

    [Fact]
    public void Every_option_has_a_case()
    {
        var covered = All.Select(each => each.ToString()).Concat(Elsewhere.Select(each => $"{each.Verb} {each.Option}"));
        var declared = Commands(CommandLine.Root()).Where(command => command.Name != "run").SelectMany(command => OptionsOf(command)
            .Select(option => $"{NameOf(command)} {option.Name}")).Order(StringComparer.Ordinal).ToList();
        Assert.Equal(declared, covered.Order(StringComparer.Ordinal));
    }

    /// <summary>What is given before a sub-command belongs to the command above, whose action does not run.</summary>
    [Fact]
    public void What_a_command_with_sub_commands_takes_they_take_too()
    {
        foreach (var command in Commands(CommandLine.Root()).Where(command => command.Subcommands.Count > 0))
            Assert.All(Own(command), option =>
                Assert.True(option.Recursive, $"{NameOf(command)} {option.Name} would go unread before a sub-command"));
    }

    static IEnumerable<Command> Commands(Command from) => from.Subcommands.SelectMany(command => Commands(command).Prepend(command));

    static IEnumerable<Option> OptionsOf(Command command) =>
        Own(command).Concat(command.Parents.OfType<Command>().Where(parent => parent is not RootCommand)
            .SelectMany(Own).Where(option => option.Recursive));

    /// <summary>The hidden ones are those that init and join pass on to <c>gossip run</c>.</summary>
    static IEnumerable<Option> Own(Command command) =>
        command.Options.Where(option => option is { Hidden: false, Name: not ("--help" or "--version") });

    static string NameOf(Command command) => command.Parents.OfType<Command>().FirstOrDefault() is { } parent and not RootCommand
        ? $"{NameOf(parent)} {command.Name}"
        : command.Name;

    /// <summary>Without the value that the base gives the same option, which takes one only.</summary>
    static string[] Without(string[] arguments, string option) =>
        Array.IndexOf(arguments, option) is >= 0 and var at ? [.. arguments[..at], .. arguments[(at + 2)..]] : arguments;

    /// <summary>The whole run as text: which node was asked what, what was written, and how it ended.</summary>
    async Task<string> RunAsync(params string[] args)
    {
        var (first, second) = (nodes.First, nodes.Second);
        first.Forget();
        second.Forget();
        taken.Start();
        var run = await VerbRun.RunAsync(first.Url, [.. args.Select(Fill)]);
        var text = $"first: {string.Join(' ', first.Asked)}\nsecond: {string.Join(' ', second.Asked)}\n{run}";
        // Each test has its own directory and port.
        return Speed().Replace(text, "").Replace(folder.FullName, "{folder}").Replace($"{taken.LocalEndpoint}", "{taken}");

        string Fill(string word) => word switch
        {
            "{manifest}" => Manifest("one"),
            "{other}" => Manifest("two"),
            "{folder}" => folder.FullName,
            "{data}" => DataFolder(),
            "{new}" => NewFile(),
            "{backup}" => Backup(),
            "{second}" => second.Url,
            "{taken}" => ((IPEndPoint)taken.LocalEndpoint).Port.ToString(System.Globalization.CultureInfo.InvariantCulture),
            _ => word,
        };
    }

    string Backup()
    {
        var path = Path.Combine(folder.FullName, "backup.json");
        File.WriteAllText(path, """{"items": [{"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}}]}""");
        return path;
    }

    string NewFile()
    {
        var path = Path.Combine(folder.FullName, "new.json");
        File.Delete(path);
        return path;
    }

    string DataFolder()
    {
        var path = Path.Combine(folder.FullName, "data");
        using var store = new FileStore(path, "n1");
        store.Open();
        return path;
    }

    [GeneratedRegex("(events a second|searched) .*|\"(events|nodeSeconds)Per(Core)?Second\":[0-9]+")]
    private static partial Regex Speed();

    string Manifest(string name)
    {
        var path = Path.Combine(folder.FullName, $"{name}.yaml");
        File.WriteAllText(path, $"apiVersion: v1\nkind: ConfigMap\nmetadata: {{ name: {name} }}\n");
        return path;
    }

    static Answer Tell(Asked asked) => asked.Path.Split('?')[0] switch
    {
        "/gossip/v1/members" => new("""
            {"members": [{"name": "n1", "state": "Alive", "address": "[::1]:7373", "incarnation": "1.0", "apiUrl": "", "self": true,
              "pods": 1, "freeMilliCpu": 1, "freeMemory": 1, "runtimes": ["process"]}]}
            """),
        "/apis" => new("""{"groups": []}"""),
        "/api/v1" => new("""
            {"resources": [{"name": "configmaps", "kind": "ConfigMap", "verbs": ["create"]},
              {"name": "nodes", "kind": "Node", "verbs": ["create"]}]}
            """),
        "/api/v1/configmaps" => new("""{"items": [{"metadata": {"name": "one", "creationTimestamp": "2026-12-01T02:49:28Z"}}]}"""),
        "/api/v1/namespaces/default/configmaps" when asked.Path.Contains("inventory", StringComparison.Ordinal) => new("""
            {"items": [{"metadata": {"namespace": "default", "name": "gossip.unit.web", "labels": {"gossip.dev/inventory": "unit"}},
              "data": {"objects": "Deployment/default/web", "record.service": "web.service"}}]}
            """),
        "/api/v1/namespaces/default/pods" or "/apis/apps/v1/namespaces/default/deployments" => new("""{"items": []}"""),
        "/gossip/v1/addresses" => new("""{"addresses": [], "pending": []}"""),
        "/gossip/v1/voters" => new("""{"voters": ["n1"], "version": 1}"""),
        "/gossip/v1/plan" => new("""
            {"faults": [], "warnings": [], "steps": [], "placement": {"workloads": [], "evictions": 0, "fits": true}}
            """),
        "/gossip/v1/moves" => new("""{"setting": "none", "colocated": [], "overloaded": []}"""),
        "/gossip/v1/moves/plan" => new("""{"moves": [], "obstacle": null}"""),
        var path when path.StartsWith("/gossip/v1/placements", StringComparison.Ordinal) => new("""{"pods": []}"""),
        "/gossip/v1/volumes" => new("""{"volumes": []}"""),
        "/gossip/v1/survival" => new("""{"workloads": [], "warnings": []}"""),
        "/gossip/v1/dashboard/nodes/node/drain" => new("""
            {"drain": {"id": "1", "state": "Drained", "isEvicting": false, "activity": "", "error": "", "details": [], "pods": [],
              "hostApps": [], "volumes": [], "replicas": [], "log": []}}
            """),
        "/gossip/v1/backup" => new("\0" + """{"items": 0, "schedules": 0, "states": 0, "leftOut": []}"""),
        "/gossip/v1/network/check" => new("""{"findings": []}"""),
        "/gossip/v1/network" => new("""{"ranges": [], "services": [], "problems": []}"""),
        var path when path.StartsWith("/gossip/v1/names/", StringComparison.Ordinal) =>
            new("""{"name": "web", "addresses": ["10.96.1.1"], "targets": [], "pointer": "", "alias": ""}"""),
        var path when path.StartsWith("/gossip/v1/why/", StringComparison.Ordinal) => new("""
            {"pod": "pod", "owner": "", "phase": "Running", "placed": true, "node": "n1", "headline": "", "answers": [], "remarks": [],
              "lines": ["here"]}
            """),
        var path when path.StartsWith("/api", StringComparison.Ordinal) && asked.Method == "GET" && Listed.Contains(path.Split('/')[^1])
            && !path.Contains("metrics", StringComparison.Ordinal) => new("""{"items": []}"""),
        var path when path.EndsWith("/log", StringComparison.Ordinal) => new(""),
        var path when path.EndsWith("/copy", StringComparison.Ordinal) => new(EmptyTar),
        var path when path.StartsWith("/apis/metrics.k8s.io/", StringComparison.Ordinal) => new("""
            {"items": [{"metadata": {"namespace": "default", "name": "pod"},
              "containers": [{"usage": {"cpu": "5000000n", "memory": "1Ki"}}]}]}
            """),
        _ => new("{}"),
    };

    static readonly string[] Listed =
        "pods deployments statefulsets daemonsets cronjobs jobs replicasets replicationcontrollers services ingresses".Split(' ');

    static readonly string EmptyTar = Encoding.ASCII.GetString(new byte[1024]);
}
