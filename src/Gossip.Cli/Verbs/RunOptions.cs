using System.CommandLine;
using System.Net;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Kubernetes.Bounds;
using Gossip.Kubernetes.Ingresses;
using Gossip.Networking;
using Gossip.Node;
using Gossip.Node.Transport;
using Gossip.Runtimes.Docker;
using Gossip.Runtimes.Processes;

namespace Gossip.Cli.Verbs;

/// <summary>The options of <c>gossip run</c>, and what they make of a node's <see cref="GossipOptions"/>.</summary>
sealed class RunOptions
{
    const int DefaultPort = 7373;
    const string DockerSocket = "/var/run/docker.sock";

    readonly Option<string?> name = new("--name") { Description = "The node's name, its own in the cluster; default: the machine's" };
    readonly Option<string> cluster = Text("--cluster", "The cluster's label", "gossip");
    readonly Option<string> bind = Text("--bind", "The IP address to gossip on", "127.0.0.1");
    readonly Option<int> port = PortOption.Create("The port to gossip on, UDP and TCP; 0 for any", DefaultPort, least: 0);
    readonly Option<string?> advertise = new("--advertise")
    {
        Description = "What others are told, ip or ip:port; default: the address bound",
    };
    readonly Option<string[]> join = new("--join") { Description = "host:port or [ipv6]:port of any node of the cluster; may be repeated" };
    readonly Option<string> api = Text("--api", "Where kubectl finds it, as ip:port", "127.0.0.1:8080");
    readonly Option<string[]> apiName = new("--api-name")
    {
        Description = "What clients call the API by besides its addresses, as a name or name:port; may be repeated",
    };
    readonly Option<bool> insecureApi = new("--insecure-api")
    {
        Description = "Plain HTTP without users: every program of this machine may do everything. On loopback only",
    };
    readonly Option<string?> tokenFile = new("--token-file")
    {
        Description = "Tokens of clients, a line each of token,user,uid,\"group,group\"; only you may be able to open it",
    };
    readonly Option<string> podSecurity = Text("--pod-security",
        "How much pods may ask for where their namespace does not say it: privileged, baseline or restricted", "privileged");
    readonly Option<string?> auditLog = new("--audit-log") { Description = "A file that notes who asked the API for what" };
    readonly Option<string?> ingress = new("--ingress")
    {
        Description = "Where this node answers for Ingresses, as 0.0.0.0:80; default: nowhere",
    };
    readonly Option<string?> ingressTls = new("--ingress-tls")
    {
        Description = "The same with TLS, as 0.0.0.0:443, with the certificates that Ingresses name",
    };
    readonly Option<string?> acme = new("--acme")
    {
        Description = "The directory URL of an ACME authority, whose terms you accept: Ingresses that ask get its certificates",
    };
    readonly Option<string?> data = new("--data") { Description = "Where it remembers; default: a temporary folder, removed at the end" };
    readonly Option<bool> acceptLoss = new("--accept-loss")
    {
        Description = "Start on a damaged --data although no other node is known that has the rest; see 'gossip doctor'",
    };
    readonly Option<string?> key = new("--key")
    {
        Description = "The cluster's key. Others see it in the list of processes: use --key-file, or $GOSSIP_KEY",
    };
    readonly Option<string?> keyFile = new("--key-file")
    {
        Description = "A file that holds the cluster's key, from 'gossip keygen --to'; only you may be able to open it",
    };
    readonly Option<string> profile = Text("--profile", "lan, or local for nodes that share a machine", "lan");
    readonly Option<string?> partitionGrace = new("--partition-grace")
    {
        Description = "How long a restarted node that reaches nobody it knew keeps to its own pods, as 3m or 0; default: by profile",
    };
    readonly Option<string[]> label = new("--label") { Description = "key=value; may be repeated" };
    readonly Option<string[]> taint = new("--taint") { Description = "key=value:NoSchedule; may be repeated" };
    readonly Option<string?> cpu = new("--cpu") { Description = "Cores that pods may take, as 4 or 500m; default: all" };
    readonly Option<string?> memory = new("--memory") { Description = "Memory that pods may take, as 8Gi; default: all" };
    readonly Option<string[]> device = new("--device")
    {
        Description = "KIND:MODEL:COUNT, as gpu:T4:2, that pods may have whole or in shares; may be repeated",
    };
    readonly Option<int?> pods = new("--pods") { Description = "How many pods it may run; default: 110" };
    readonly Option<string?> bandwidth = new("--bandwidth")
    {
        Description = "Bits a second that pods may take, as 1G; counted, not shaped; default: no limit",
    };
    readonly Option<string[]> weight = new("--score-weight")
    {
        Description = "NAME=N, 0 to 100: what a score counts when this node bids, as least-allocated=0 (off); may be repeated",
    };
    readonly Option<string> docker = Text("--docker",
        "Where a Docker Engine answers, or none; auto: /var/run/docker.sock if it is there", "auto");
    readonly Option<string> podman = Text("--podman",
        "Where Podman's Docker-compatible API answers, as unix:///run/podman/podman.sock, or none", "none");
    readonly Option<string> isolation = Text("--process-isolation",
        "How process pods are kept apart: namespaces (as root on Linux), none, or auto for what the machine can", "auto");

    readonly Option<bool> untilInputEnds = new("--until-input-ends")
    {
        Description = "End when standard input does, and end all pods: for a program that starts nodes, and may be killed",
    };
    readonly Option<string> network = Text("--network",
        "How services are reached: kernel (root, Linux, nftables), loopback (by this machine's processes), none, or auto", "auto");

    readonly Option<bool> encrypt = new("--encrypt")
    {
        Description = "Encrypt what pods say to those of other machines that do so too (WireGuard)",
    };

    public RunOptions()
    {
        podSecurity.AcceptOnlyFromAmong("privileged", "baseline", "restricted");
        network.AcceptOnlyFromAmong("auto", "kernel", "loopback", "none");
        profile.AcceptOnlyFromAmong("lan", "local");
        isolation.AcceptOnlyFromAmong("auto", "none", "namespaces");
    }

    public IEnumerable<Option> All =>
    [
        name, cluster, bind, port, advertise, join, api, apiName, insecureApi, tokenFile, podSecurity, auditLog,
        ingress, ingressTls, acme, data, acceptLoss, key, keyFile, profile, partitionGrace,
        label, taint, cpu, memory, device, pods, bandwidth, weight,
        docker, podman, isolation, network, encrypt, untilInputEnds,
    ];

    /// <exception cref="CliFailure">An option cannot be read; the message names it.</exception>
    public NodeHost.Settings Read(ParseResult parsed)
    {
        var options = new GossipOptions();
        if (parsed.GetValue(name) is { } given) options.Name = given;
        options.Cluster = parsed.GetValue(cluster)!;
        options.AcceptLoss = parsed.GetValue(acceptLoss);
        if (!AddressReader.TryReadIp(parsed.GetValue(bind)!, out var address, out var problem)) throw Wrong("--bind", problem);
        options.BindAddress = address.ToString();
        options.Port = parsed.GetValue(port);
        options.Advertise = parsed.GetValue(advertise);
        if (options.Advertise is { } told && !AddressReader.TryReadAdvertised(told, out _, out problem))
            throw Wrong("--advertise", problem);
        foreach (var seed in parsed.GetValue(join) ?? [])
            options.Seeds.Add(AddressReader.TryReadSeed(seed, out _, out problem) ? seed : throw Wrong("--join", problem));
        options.DataFolder = parsed.GetValue(data);
        var found = ClusterKey.Find(parsed.GetValue(key), parsed.GetValue(keyFile), address, options.Cluster);
        options.Keyring = found.Keyring;
        if (found.File is { } file) options.HiddenFromPods.Add(file);
        options.Timings = parsed.GetValue(profile) == "local" ? NodeTimings.Local : NodeTimings.Lan;
        if (parsed.GetValue(partitionGrace) is { } grace)
            options.Timings = options.Timings with { PartitionGrace = RunTexts.Duration("--partition-grace", grace) };
        ReadScheduling(parsed, options);
        ReadRuntimes(parsed, options);
        var at = ApiAddress(parsed.GetValue(api)!, parsed.GetValue(insecureApi));
        var sites = Listen("--ingress", parsed.GetValue(ingress));
        var securedSites = Listen("--ingress-tls", parsed.GetValue(ingressTls));
        if (sites is not null || securedSites is not null) options.Labels.TryAdd(SiteTable.NodeLabel, "true");
        return new NodeHost.Settings(at, options)
        {
            Ingress = sites,
            IngressTls = securedSites,
            Acme = parsed.GetValue(acme) is { } directory ? Authority(directory, sites) : null,
            UntilInputEnds = parsed.GetValue(untilInputEnds),
            KeyFile = found.File,
            Tokens = parsed.GetValue(tokenFile) is { } tokens ? RunTexts.Tokens(tokens) : null,
            PodSecurity = PodSecurity.Read(parsed.GetValue(podSecurity)!)!.Value,
            AuditLog = parsed.GetValue(auditLog),
            HasNoUsers = parsed.GetValue(insecureApi),
            Names = [.. (parsed.GetValue(apiName) ?? []).Select(name => RunTexts.ApiName(name, at.Port))],
            KeyArguments = parsed.GetValue(keyFile) is { } named ? $" --key-file {named}"
                : found.File is not null && options.Cluster != "gossip" ? $" --cluster {options.Cluster}" : "",
        };
    }

    void ReadRuntimes(ParseResult parsed, GossipOptions options)
    {
        var engine = parsed.GetValue(docker) is "auto"
            ? (File.Exists(DockerSocket) ? new Uri($"unix://{DockerSocket}") : null)
            : RunTexts.Engine("--docker", parsed.GetValue(docker)!);
        if (engine is not null) options.Runtimes.Add(DockerRuntime.At(engine));
        if (RunTexts.Engine("--podman", parsed.GetValue(podman)!) is { } socket) options.Runtimes.Add(DockerRuntime.AtPodman(socket));
        var encrypted = parsed.GetValue(encrypt);
        options.Network = parsed.GetValue(network) switch
        {
            "none" or "loopback" when encrypted => throw new CliFailure("--encrypt needs --network kernel"),
            "none" => null,
            "kernel" or "auto" when encrypted => facts => MachineNetwork.OnThisMachine(encrypted: true)(facts)
                ?? throw new CliFailure("--encrypt: this machine cannot; the line above says what is missing"),
            "kernel" => facts => MachineNetwork.OnThisMachine()(facts)
                ?? throw new CliFailure("--network kernel: this machine cannot; the line above says what is missing"),
            "loopback" => LoopbackNetwork.OnThisMachine(),
            _ => facts => Environment.IsPrivilegedProcess ? MachineNetwork.OnThisMachine()(facts) : LoopbackNetwork.OnThisMachine()(facts),
        };
        options.Runtimes.Add(ProcessRuntime.OnThisMachine(Enum.Parse<ProcessIsolation>(parsed.GetValue(isolation)!, ignoreCase: true)));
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
    }

    static IPEndPoint ApiAddress(string text, bool hasNoUsers)
    {
        if (!AddressReader.TryReadListen(text, out var at, out var problem)) throw Wrong("--api", problem);
        if (hasNoUsers && !IPAddress.IsLoopback(at.Address))
            throw new CliFailure($"--api {text}: with --insecure-api everybody who reaches it may do everything, so it listens on loopback "
                + $"only; try 127.0.0.1:{at.Port}, or leave --insecure-api out", 2);
        return at;
    }

    static IPEndPoint? Listen(string option, string? text)
    {
        if (text is null) return null;
        return AddressReader.TryReadListen(text, out var at, out var problem) ? at : throw Wrong(option, problem);
    }

    static CliFailure Wrong(string option, string problem) => new($"{option} {problem}", 2);

    static Option<string> Text(string name, string description, string otherwise) =>
        new(name) { Description = description, DefaultValueFactory = _ => otherwise };

    static Uri Authority(string directory, IPEndPoint? sites) =>
        sites is null ? throw new CliFailure("--acme needs --ingress 0.0.0.0:80: the authority asks there whether a host is yours", 2)
        : Uri.TryCreate(directory, UriKind.Absolute, out var url) && url.Scheme == Uri.UriSchemeHttps ? url
        : throw new CliFailure($"--acme '{directory}' is no https URL", 2);
}
