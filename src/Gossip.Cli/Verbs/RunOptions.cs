using System.CommandLine;
using System.CommandLine.Parsing;
using System.Net;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Formats;
using Gossip.Networking;
using Gossip.Node;
using Gossip.Node.Transport;
using Gossip.Runtimes.Oci;

namespace Gossip.Cli.Verbs;

/// <summary>The options of <c>gossip run</c>, and what they make of a node's <see cref="GossipOptions"/>.</summary>
sealed class RunOptions
{
    const int DefaultPort = 7373;

    /// <summary>Where <c>--docker auto</c> looks.</summary>
    public string DockerSocket { get; init; } = "/var/run/docker.sock";

    readonly Option<string?> name = new("--name")
    {
        Description = "The node's name, unique in the cluster; default: the name stored in --data, or the host name",
    };
    readonly Option<string> cluster = Text("--cluster", "The cluster label. Nodes with different labels ignore each other", "gossip");
    readonly Option<string> bind = Text("--bind", "The IP address to gossip on. Other machines cannot reach loopback", "127.0.0.1");
    readonly Option<int> port = PortOption.Create("The gossip port, UDP and TCP; 0 picks a free one", DefaultPort, least: 0);
    readonly Option<string?> advertise = new("--advertise")
    {
        Description = "The address that other nodes use, as ip or ip:port; default: the --bind address",
    };
    readonly Option<string[]> join = new("--join")
    {
        Description = "Any node of the cluster, as host, host:port or [ipv6]:port (default port 7373); repeatable",
    };
    readonly Option<bool> discover = new("--discover")
    {
        Description = "Find nodes with the same key on the local network. --bind then defaults to 0.0.0.0; see also --expect",
    };
    readonly Option<string> transport = Text("--transport",
        "How nodes talk, the same on all: sockets (UDP and TCP), or lidgren (UDP only)", "sockets");
    readonly Option<string> api = Text("--api", "The address of the Kubernetes API, as ip:port", "127.0.0.1:8080");
    readonly Option<string[]> apiName = new("--api-name")
    {
        Description = "A DNS name that clients use for the API, as name or name:port; repeatable",
    };
    readonly Option<bool> insecureApi = new("--insecure-api")
    {
        Description = "Serve plain HTTP without authentication, on loopback only. Every local program gets full access",
    };
    readonly Option<string?> tokenFile = new("--token-file")
    {
        Description = "A file (mode 0600) of static tokens, one a line: token,user,uid,\"group,group\"",
    };
    readonly Option<string> podSecurity = Text("--pod-security", "The Pod Security level of namespaces that set none", "privileged");
    readonly Option<string?> auditLog = new("--audit-log") { Description = "A file to log every API request to" };
    readonly Option<string?> ingress = new("--ingress") { Description = "Serve Ingresses over HTTP at this address, such as 0.0.0.0:80" };
    readonly Option<string?> ingressTls = new("--ingress-tls")
    {
        Description = "Serve Ingresses over HTTPS at this address, such as 0.0.0.0:443",
    };
    readonly Option<string?> acme = new("--acme")
    {
        Description = "Get Ingress certificates from this ACME directory URL. This accepts the authority's terms",
    };
    readonly Option<string?> data = new("--data") { Description = "The data directory; default: one in ~/.local/share/gossip-nodes" };
    readonly Option<int?> expect = new("--expect")
    {
        Description = "For nodes that all have the same --join or --discover: how many must meet before they create the first voter list",
    };
    readonly Option<bool> acceptLoss = new("--accept-loss")
    {
        Description = "Start with a damaged data directory even if no other node can repair it. Use it once; see 'gossip doctor'",
    };
    readonly Option<string?> key = new("--key")
    {
        Description = "The cluster key. It shows in the process list, so prefer --key-file or $GOSSIP_KEY",
    };
    readonly Option<string?> keyFile = new("--key-file") { Description = "A file (mode 0600) with the cluster key; see 'gossip keygen'" };
    readonly Option<string> profile = Text("--profile", "The timeouts to use: lan, or local for nodes on one machine", "lan");
    readonly Option<string?> partitionGrace = new("--partition-grace")
    {
        Description = "How long a restarted node that reaches no peer runs only its own pods, such as 3m or 0; default: by profile",
    };
    readonly Option<string[]> label = new("--label") { Description = "A node label, as key=value; repeatable" };
    readonly Option<string[]> taint = new("--taint") { Description = "A node taint, as key=value:NoSchedule; repeatable" };
    readonly Option<string?> cpu = new("--cpu") { Description = "CPU available to pods, such as 4 or 500m; default: all" };
    readonly Option<string?> memory = new("--memory") { Description = "Memory available to pods, such as 8Gi; default: all" };
    readonly Option<string[]> device = new("--device")
    {
        Description = "Devices available to pods, as KIND:MODEL:COUNT, such as gpu:T4:2; repeatable",
    };
    readonly Option<int?> pods = new("--pods") { Description = "The maximum number of pods; default: 110" };
    readonly Option<string?> bandwidth = new("--bandwidth")
    {
        Description = "Bits per second available to pods, such as 1G. Used for scheduling, not enforced; default: no limit",
    };
    readonly Option<string[]> offer = new("--offer") { Description = "A resource of your own for pods, such as licence=2; repeatable" };
    readonly Option<string[]> weight = new("--score-weight")
    {
        Description = "The weight of a scheduling score, as NAME=N with N from 0 (off) to 100; repeatable",
    };
    readonly Option<string> docker = Text("--docker",
        "The Docker Engine's address, or none. auto uses /var/run/docker.sock if it exists", "auto");
    readonly Option<string> podman = Text("--podman",
        "The address of Podman's Docker-compatible API, such as unix:///run/podman/podman.sock, or none", "none");
    readonly Option<string> oci = Text("--oci",
        "Run images on runc, without an engine: on, off, or auto (on if the node has no engine). Needs root", "auto");
    readonly Option<string> isolation = Text("--process-isolation",
        "How process pods are isolated: namespaces (needs root and runc), none, or auto (namespaces if root has runc, else none)", "auto");

    readonly Option<bool> untilInputEnds = new("--until-input-ends")
    {
        Description = "Stop the node and its pods when standard input closes. For programs that start nodes",
    };
    readonly Option<string> network = Text("--network",
        "How Services are implemented: kernel (needs root and nftables), loopback, none, or auto", "auto");

    readonly Option<string?> podRange = new("--pod-range")
    {
        Description = "The addresses of pods, set by a cluster's first node; default: 10.48.0.0/12, or another if a route overlaps it",
    };
    readonly Option<string?> serviceRange = new("--service-range")
    {
        Description = "The addresses of Services, set by a cluster's first node; default: 10.96.0.0/16",
    };

    readonly Option<bool> encrypt = new("--encrypt")
    {
        Description = "Encrypt pod traffic to other nodes that have this option, even within a private network",
    };

    readonly Option<string?> takeover = new("--takeover-command")
    {
        Description = "A program to run when this node takes a floating address, with the address and the interface as arguments",
    };

    readonly Option<bool> witness = new("--witness")
    {
        Description = "Only vote, so that either of two other machines may fail: no pods, API or copies of data",
        Arity = ArgumentArity.Zero,
    };

    readonly Option<bool> guest = GuestOption.Create();

    readonly RegistryOptions registries = new();

    public RunOptions()
    {
        transport.AcceptOnlyFromAmong("sockets", "lidgren");
        podSecurity.AcceptOnlyFromAmong("privileged", "baseline", "restricted");
        network.AcceptOnlyFromAmong("auto", "kernel", "loopback", "none");
        profile.AcceptOnlyFromAmong("lan", "local");
        oci.AcceptOnlyFromAmong("auto", "on", "off");
        isolation.AcceptOnlyFromAmong("auto", "none", "namespaces");
    }

    public IEnumerable<Option> All =>
    [
        name, cluster, bind, port, advertise, join, discover, transport, expect, api, apiName, insecureApi, tokenFile, podSecurity,
        auditLog, ingress, ingressTls, acme, data, acceptLoss, key, keyFile, profile, partitionGrace,
        label, taint, cpu, memory, device, pods, bandwidth, offer, weight,
        docker, podman, oci, isolation, network, podRange, serviceRange, encrypt, takeover, witness, guest,
        .. registries.All, untilInputEnds,
    ];

    /// <summary>Parses the arguments of a <c>gossip run</c> that is to be started later.</summary>
    /// <exception cref="CliFailure">It would reject them.</exception>
    public static (RunOptions Options, ParseResult Parsed) Parse(string[] arguments)
    {
        var (options, command) = (new RunOptions(), new Command("run"));
        foreach (var option in options.All) command.Options.Add(option);
        var parsed = command.Parse(arguments);
        return parsed.Errors is [var error, ..]
            ? throw new CliFailure($"invalid options for 'gossip run': {error.Message}", 2)
            : (options, parsed);
    }

    /// <param name="known">The key, if it is not to be looked for.</param>
    /// <exception cref="CliFailure">An option cannot be read; the message names it.</exception>
    public NodeHost.Settings Read(ParseResult parsed, ClusterKey? known = null)
    {
        // Twice the time that an old process has to stop.
        var options = new GossipOptions { TemporaryData = true, DataFolderTimeout = TimeSpan.FromMinutes(1) };
        if (parsed.GetValue(name) is { } given) options.Name = given;
        options.Cluster = parsed.GetValue(cluster)!;
        options.ExpectedHosts = parsed.GetValue(expect) ?? 0;
        if (options.ExpectedHosts < 0) throw new CliFailure($"--expect {options.ExpectedHosts}: must not be negative", 2);
        options.AcceptLoss = parsed.GetValue(acceptLoss);
        var address = ReadGossip(parsed, options);
        options.DataFolder = parsed.GetValue(data);
        var found = known ?? ClusterKey.Find(parsed.GetValue(key), parsed.GetValue(keyFile), address, options.Cluster);
        options.Keyring = found.Keyring;
        var audit = parsed.GetValue(auditLog);
        // An installed node's whole directory, because a mask on the key file would not survive its rotation.
        var keyPath = found.File == Setup.NodePaths.Current.KeyFile ? Setup.NodePaths.Current.Config : found.File;
        foreach (var file in (string?[])[keyPath, parsed.GetValue(tokenFile), audit, audit is null ? null : $"{audit}.1"])
            if (file is not null) options.HiddenFromPods.Add(Path.GetFullPath(file));
        options.Timings = parsed.GetValue(profile) == "local" ? NodeTimings.Local : NodeTimings.Lan;
        if (parsed.GetValue(partitionGrace) is { } grace)
            options.Timings = options.Timings with { PartitionGrace = RunTexts.Duration("--partition-grace", grace) };
        ReadScheduling(parsed, options);
        registries.Read(parsed, options);
        options.IsWitness = parsed.GetValue(witness);
        options.Guest = parsed.GetValue(guest);
        if (options.Guest) GuestOption.Check(options);
        var engines = options.IsWitness ? [] : ReadRuntimes(parsed, options);
        var isEngineDetected = parsed.GetValue(docker) == "auto" && parsed.GetValue(podman) == "none";
        var ociUse = OciOption.Apply(parsed.GetValue(oci)!, options, hasEngine: engines.Length > 0, isEngineDetected);
        var usesOci = ociUse != OciUse.Off;
        var hasContainers = engines.Length > 0 || (usesOci && OciRuntime.MayRun);
        var at = ApiAddress(parsed.GetValue(api)!, parsed.GetValue(insecureApi));
        var sites = Listen("--ingress", parsed.GetValue(ingress));
        var securedSites = Listen("--ingress-tls", parsed.GetValue(ingressTls));
        if (sites is not null || securedSites is not null)
            Kubernetes.Ingresses.IngressNodes.Label(options.Labels, securedSites is not null, parsed.GetValue(acme) is not null);
        if (options.IsWitness) CheckWitness(parsed, at, options);
        var forPods = options.IsWitness ? null : ApiForPods(parsed, at, address, hasContainers);
        return new NodeHost.Settings(at, options)
        {
            ApiForPods = forPods,
            Engines = engines,
            UsesOci = usesOci,
            Warnings = [.. Warnings(parsed, at, address, options, isApiHidden: hasContainers && forPods is null, ociUse)],
            Ingress = sites,
            IngressTls = securedSites,
            Acme = parsed.GetValue(acme) is { } directory ? Authority(directory, sites) : null,
            UntilInputEnds = parsed.GetValue(untilInputEnds),
            KeyFile = found.File,
            Tokens = parsed.GetValue(tokenFile) is { } tokens ? RunTexts.Tokens(tokens) : null,
            PodSecurity = SecurityStandards.Read(parsed.GetValue(podSecurity)!)!.Value,
            AuditLog = audit,
            HasNoUsers = parsed.GetValue(insecureApi),
            Names = [.. (parsed.GetValue(apiName) ?? []).Select(name => RunTexts.ApiName(name, at.Port))],
            Arguments = [.. parsed.Tokens.SkipWhile(token => token.Type == TokenType.Command)
                .Select(token => token.Value == parsed.GetValue(key) ? "KEY" : token.Value)],
            KeyArguments = parsed.GetValue(keyFile) is { } named ? $" --key-file {Display.ShellWord.Quote(Path.GetFullPath(named))}"
                : found.File is not null && options.Cluster != "gossip" ? $" --cluster {options.Cluster}" : "",
        };
    }

    void CheckWitness(ParseResult parsed, IPEndPoint at, GossipOptions options)
    {
        if (options.Seeds.Count == 0 && !options.Discover)
            throw Wrong("--witness", "cannot create a cluster. Run 'gossip init' elsewhere, then 'gossip join SEED --witness' here");
        if (!IPAddress.IsLoopback(at.Address)) throw Wrong("--api", $"{at}: a witness reports its status on loopback only. Remove --api");
        if (Array.Find<Option>([ingress, ingressTls, takeover], option => parsed.GetResult(option) is not null) is { } serving)
            throw Wrong(serving.Name, "cannot be used with --witness: a witness serves no clients");
        if (options.DataFolder is { } directory && Setup.DataDirectory.Claims(directory) is [var claim, ..])
            throw Wrong("--witness", $"would strand the volume of claim {claim} in {directory}. Move it first, or use another --data");
    }

    /// <returns>The address to bind.</returns>
    IPAddress ReadGossip(ParseResult parsed, GossipOptions options)
    {
        options.Discover = parsed.GetValue(discover);
        if (parsed.GetValue(transport) == "lidgren") options.UseLidgren();
        if (!AddressReader.TryReadIp(parsed.GetValue(bind)!, out var address, out var problem)) throw Wrong("--bind", problem);
        if (options.Discover && parsed.GetResult(bind) is not { Implicit: false }) address = IPAddress.Any;
        options.BindAddress = address.ToString();
        options.Port = parsed.GetValue(port);
        options.Advertise = parsed.GetValue(advertise);
        if (options.Advertise is { } told && !AddressReader.TryReadAdvertised(told, out _, out problem))
            throw Wrong("--advertise", problem);
        foreach (var seed in parsed.GetValue(join) ?? [])
            options.Seeds.Add(AddressReader.TryReadSeed(seed, out _, out problem) ? seed : throw Wrong("--join", problem));
        return address;
    }

    /// <summary>
    /// A container's loopback is its own. The kernel's network has an address that only this machine and its pods reach. Without it, the
    /// node's address serves, unless the user put the API on loopback on purpose.
    /// </summary>
    IPAddress? ApiForPods(ParseResult parsed, IPEndPoint at, IPAddress address, bool hasContainers)
    {
        if (!IPAddress.IsLoopback(at.Address) || parsed.GetValue(insecureApi)) return null;
        if (OperatingSystem.IsLinux() && Environment.IsPrivilegedProcess && parsed.GetValue(network) is "auto" or "kernel")
            return IPAddress.Parse(AddressPlan.Resolver.ToString());
        if (!hasContainers || parsed.GetResult(api) is { Implicit: false }) return null;
        if (address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any)) address = MachineFacts.Address(address.AddressFamily);
        return IPAddress.IsLoopback(address) ? null : address;
    }

    IEnumerable<string> Warnings(
        ParseResult parsed, IPEndPoint at, IPAddress address, GossipOptions options, bool isApiHidden, OciUse ociUse)
    {
        if (ociUse == OciUse.Kept) yield return OciOption.KeptWarning;
        if (TakeoverProblem(options.TakeoverCommand) is { } problem) yield return problem;
        if (isApiHidden && IPAddress.IsLoopback(at.Address) && !parsed.GetValue(insecureApi))
            yield return "containers cannot reach the API on loopback. If they need it, give --api an address of this machine";
        if (!IPAddress.IsLoopback(address) || options.Advertise is not null) yield break;
        foreach (var text in options.Seeds)
            if (AddressReader.TryReadSeed(text, out var seed, out _) && IPAddress.TryParse(seed.Host, out var ip)
                && !MachineFacts.HasAddress(ip))
                yield return $"this node listens on loopback, so it cannot join {text}. Start it with --bind "
                    + (Setup.AddressPicker.Toward(new IPEndPoint(ip, seed.Port))?.ToString() ?? "ADDRESS");
    }

    /// <returns>The addresses of the container engines.</returns>
    Uri[] ReadRuntimes(ParseResult parsed, GossipOptions options)
    {
        var engine = parsed.GetValue(docker) is "auto"
            ? (File.Exists(DockerSocket) ? new Uri($"unix://{DockerSocket}") : null)
            : RunTexts.Engine("--docker", parsed.GetValue(docker)!);
        if (engine is not null) options.Runtimes.Add(DockerRuntime.At(engine));
        var socket = RunTexts.Engine("--podman", parsed.GetValue(podman)!);
        if (socket is not null) options.Runtimes.Add(DockerRuntime.AtPodman(socket));
        (options.PodRange, options.ServiceRange) = (parsed.GetValue(podRange), parsed.GetValue(serviceRange));
        if (options.PodRange is { } forPods && ClusterRanges.PodsError(forPods) is { } badPods) throw Wrong("--pod-range", badPods);
        if (options.ServiceRange is { } forServices && ClusterRanges.ServicesError(forServices) is { } badServices)
            throw Wrong("--service-range", badServices);
        if (parsed.GetValue(takeover) is { } program) options.TakeoverCommand = FullPath("--takeover-command", program);
        var encrypted = parsed.GetValue(encrypt);
        options.Network = parsed.GetValue(network) switch
        {
            "none" or "loopback" when encrypted => throw new CliFailure("--encrypt needs --network kernel"),
            "none" => null,
            "kernel" or "auto" when encrypted => facts => MachineNetwork.OnThisMachine(encrypted: true)(facts)
                ?? throw new CliFailure("--encrypt is not available here: the warning above says why"),
            "kernel" => facts => MachineNetwork.OnThisMachine()(facts)
                ?? throw new CliFailure("--network kernel is not available here: the warning above says why"),
            "loopback" => LoopbackNetwork.OnThisMachine(),
            _ => facts => Environment.IsPrivilegedProcess ? MachineNetwork.OnThisMachine()(facts) : LoopbackNetwork.OnThisMachine()(facts),
        };
        options.Runtimes.Add(ProcessRuntime.OnThisMachine(Enum.Parse<ProcessIsolation>(parsed.GetValue(isolation)!, ignoreCase: true)));
        return [.. new[] { engine, socket }.OfType<Uri>()];
    }

    void ReadScheduling(ParseResult parsed, GossipOptions options)
    {
        foreach (var text in parsed.GetValue(label) ?? [])
        {
            var (labelKey, value) = RunTexts.Label(text);
            if (!options.Labels.TryAdd(labelKey, value)) throw new CliFailure($"--label '{labelKey}' is given twice", 2);
        }
        foreach (var text in parsed.GetValue(taint) ?? []) options.Taints.Add(RunTexts.Taint(text));
        var weighed = new HashSet<string>(StringComparer.Ordinal);
        foreach (var text in parsed.GetValue(weight) ?? [])
        {
            var (score, weighs) = RunTexts.Weight(text);
            if (!weighed.Add(score)) throw new CliFailure($"--score-weight '{score}' is given twice", 2);
            options.Scheduling.Weight(score, weighs);
        }
        options.Resources = RunTexts.Resources(
            options.Resources, parsed.GetValue(cpu), parsed.GetValue(memory), parsed.GetValue(pods), parsed.GetValue(bandwidth)) with
        {
            Devices = (parsed.GetValue(device) ?? []).Aggregate(Devices.None, (all, text) => all.With(RunTexts.Devices(text))),
        };
        foreach (var (resource, amount) in (parsed.GetValue(offer) ?? []).Select(RunTexts.Offer)) options.Offer(resource, amount);
    }

    static IPEndPoint ApiAddress(string text, bool hasNoUsers)
    {
        if (!AddressReader.TryReadListen(text, out var at, out var problem)) throw Wrong("--api", problem);
        if (hasNoUsers && !IPAddress.IsLoopback(at.Address))
            throw new CliFailure($"--api {text}: --insecure-api has no authentication, so it listens on loopback only. "
                + $"Use 127.0.0.1:{at.Port}, or remove --insecure-api", 2);
        return at;
    }

    static IPEndPoint? Listen(string option, string? text)
    {
        if (text is null) return null;
        return AddressReader.TryReadListen(text, out var at, out var problem) ? at : throw Wrong(option, problem);
    }

    /// <summary>Null if the node could run it. A node starts all the same, because a missing script must not cost its pods.</summary>
    public static string? TakeoverProblem(string? path) =>
        path is null || File.Exists(path) && (OperatingSystem.IsWindows() || File.GetUnixFileMode(path).HasFlag(UnixFileMode.UserExecute))
            ? null
            : $"--takeover-command '{path}' is not an executable file. Put a command with arguments into a script";

    static string FullPath(string option, string path) => path.Length > 0 ? Path.GetFullPath(path) : throw Wrong(option, "needs a path");

    static CliFailure Wrong(string option, string problem) => new($"{option} {problem}", 2);

    static Option<string> Text(string name, string description, string otherwise) =>
        new(name) { Description = description, DefaultValueFactory = _ => otherwise };

    static Uri Authority(string directory, IPEndPoint? sites) =>
        sites is null ? throw new CliFailure("--acme needs --ingress 0.0.0.0:80: the authority sends its HTTP-01 challenge there", 2)
        : Uri.TryCreate(directory, UriKind.Absolute, out var url) && url.Scheme == Uri.UriSchemeHttps ? url
        : throw new CliFailure($"--acme '{directory}' is not an https URL", 2);
}
