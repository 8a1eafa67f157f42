using System.Net;
using System.Net.Sockets;
using Gossip.Backups;
using Gossip.Cli.Display;
using Gossip.Cli.Setup;
using Gossip.Core.Network;
using Gossip.Core.Ports;
using Gossip.Formats;
using Gossip.Ingress;
using Gossip.Ingress.Acme;
using Gossip.Kubernetes.Api;
using Gossip.Kubernetes.Security;
using Gossip.Kubernetes.Security.Tokens;
using Gossip.Networking;
using Gossip.Node;
using Gossip.Node.Store;
using Gossip.Node.Transport;
using Gossip.Registry;
using Gossip.Runtimes.Processes;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Console;
using Microsoft.Extensions.Options;

namespace Gossip.Cli;

/// <summary>A node and its API in this process, until somebody stops them. No generic host: a node should be small.</summary>
static class NodeHost
{
    /// <summary>The exit code of a node whose data is damaged, and that knows nobody who has the rest: an operator decides.</summary>
    const int DamagedAndAlone = 3;

    /// <summary>Only a handover of queue items takes this long. The systemd unit allows 60 s.</summary>
    public static readonly TimeSpan ShutdownTimeout = TimeSpan.FromSeconds(50);

    /// <param name="Api">Where the API listens; on loopback when it has no users.</param>
    public sealed record Settings(IPEndPoint Api, GossipOptions Options)
    {
        /// <summary>Plain HTTP, and whoever reaches it may do everything.</summary>
        public bool HasNoUsers { get; init; }

        /// <summary>What clients call the API by, besides its addresses, as <c>name:port</c>.</summary>
        public IReadOnlyList<string> Names { get; init; } = [];

        /// <summary>Tokens of clients that come before there is anything else; null for none.</summary>
        public StaticTokens? Tokens { get; init; }

        /// <summary>Where it answers for Ingresses, without and with TLS; null for nowhere.</summary>
        public IPEndPoint? Ingress { get; init; }

        /// <inheritdoc cref="Ingress"/>
        public IPEndPoint? IngressTls { get; init; }

        /// <summary>The directory of the authority that it orders their certificates from; null for none.</summary>
        public Uri? Acme { get; init; }

        /// <summary>The container engines that its runtimes use.</summary>
        public IReadOnlyList<Uri> Engines { get; init; } = [];

        /// <summary>Whether it is to run images without an engine.</summary>
        public bool UsesOci { get; init; }

        /// <summary>How much pods may ask for in a namespace that does not say it.</summary>
        public SecurityLevel PodSecurity { get; init; }

        /// <summary>The file that notes who asked the API for what; null for none.</summary>
        public string? AuditLog { get; init; }

        /// <summary>Where the node's key is, and a new one is written; null when it is in no file.</summary>
        public string? KeyFile { get; init; }

        /// <summary>What <c>gossip kubeconfig</c> is given to find the same key; empty when it finds it by itself.</summary>
        public string KeyArguments { get; init; } = "";

        /// <summary>The options that it was started with, for messages. A key is replaced by the word KEY.</summary>
        public IReadOnlyList<string> Arguments { get; init; } = [];

        /// <summary>Where pods with a network of their own reach an API that is on loopback; null for nowhere.</summary>
        public IPAddress? ApiForPods { get; init; }

        /// <summary>Shown once the node has started.</summary>
        public IReadOnlyList<string> Warnings { get; init; } = [];

        /// <summary>The node ends with its standard input, and its pods with it: see <see cref="InputEnd"/>.</summary>
        public bool UntilInputEnds { get; init; }

        public Action<GossipNode>? OnStarted { get; init; }

        /// <summary>Runs when the key file has new keys, and the node uses them.</summary>
        public Func<Task> OnKeyChanged { get; init; } = () => Task.CompletedTask;
    }

    /// <summary>Announces itself on standard output (<see cref="RunAnnouncement"/>), logs to standard error.</summary>
    /// <returns>0 when it was stopped, 1 when it could not go on.</returns>
    public static async Task<int> RunAsync(Settings settings, CancellationToken stop)
    {
        // System.CommandLine waits at SIGTERM only for an action whose task it has. Without this, all up to the announcement may run
        // before it has it, and a signal right after the announcement would end the process without a stop, with 143.
        await Task.Yield();
        var options = settings.Options.IsWitness ? settings.Options : settings.Options.UseImages();
        options.RestrictsPods = settings.PodSecurity != SecurityLevel.Privileged;
        ProcessPodRuntime.ProtectNode();
        using var input = settings.UntilInputEnds ? new InputEnd(stop) : null;
        using var machine = new MachineShutdownWatch(input?.Token ?? stop);
        stop = machine.Token;
        using var logs = Logs();
        if (!await Predecessor.WaitAsync(options, settings.Api, logs, stop)) return 0;
        using var memory = new IdleMemory();
        GossipNode? node = null;
        var keys = new ApiSecurity(() => node?.Keyring ?? options.Keyring!)
        {
            StaticTokens = settings.Tokens,
            Change = settings.KeyFile is not { } file ? null : next => UseKeyAsync(next, file, settings, node),
        };
        var security = settings.HasNoUsers ? null : keys;
        await using var audit = settings.AuditLog is { } noted ? OpenAudit(noted) : null;
        var clock = new Gossip.Node.Loop.ClusterTime(() => node?.Current?.Loop);
        using var registry = new RegistryApi(() => node, clock);
        var siteStatus = new Ingress.Status.SitesApi(() => node, clock);
        var api = new KubernetesApi((request, cancel) => node?.AskAsync(request, cancel)
            ?? Task.FromResult<Reply>(new Refused(RefusedBecause.Unavailable, "the node is starting: try again in a moment")),
            clock, pods: () => node?.Pods,
            hosts: settings.Names,
            changes: (version, cancel) => node?.ChangesSinceAsync(version, cancel)
                ?? throw new InvalidOperationException("the node is starting"),
            security: security, audit: audit, podSecurity: settings.PodSecurity, keys: keys)
        {
            Modules = [registry, new Volumes.Api.VolumesApi(() => node), new BackupApi(() => node), siteStatus],
            Filter = options.IsWitness ? request => WitnessPaths.Reject(request, node?.Name ?? "this node") : null,
        };
        if (!options.IsWitness) UseApi(options, api, security, () => node);
        await using var server = await ListenAsync(api, settings.Api, settings.ApiForPods);
        options.ApiUrl = UrlOf(server, options);
        if (security is not null) GivePodsCredentials(options, security, server.PodUrl);
        await using var started = await StartAsync(settings, options, logs);
        node = started;
        api.Relay.ServePeers();
        await using var follower = new ApiFollower(api, server, started);
        await using var sites = settings is { Ingress: null, IngressTls: null } ? null : await AnswerAsync(settings, started);
        await using var floating = new FloatingListeners(api, server.Url, settings, started);
        ResidentCode.Lock();
        Announce(settings, started);
        settings.OnStarted?.Invoke(started);
        _ = ServiceManager.TellAsync(started, stop);
        try
        {
            await started.Completion.WaitAsync(stop);
        }
        catch (OperationCanceledException) when (stop.IsCancellationRequested)
        {
            await StopAsync(started, options, machine, mayReturn: input is not { HasEnded: true });
            if (input is { HasEnded: true } && options.DataFolder is { } data) await ProcessPodRuntime.EndAllAsync(data);
            return 0;
        }
        catch (Exception fault) when (fault is IOException or StoreFault)
        {
            throw new CliFailure($"node {started.Name} stopped after an error: {fault.Message}");
        }
        return 1;
    }

    static Task UseKeyAsync(Keyring next, string file, Settings settings, GossipNode? node)
    {
        ClusterKey.Write(file, next);
        Setup.RetiredKeys.Record(file, settings.Options.Keyring!, next);
        settings.Options.Keyring = next;
        node?.Use(next);
        return settings.OnKeyChanged();
    }

    /// <summary>Backups and autoscalers read through the node's own API.</summary>
    static void UseApi(GossipOptions options, KubernetesApi api, ApiSecurity? security, Func<GossipNode?> node)
    {
        var export = new Backups.ObjectExport(api, security);
        options.Volumes = new BackupSources(export.ListAsync, export.SaveAsync, node).CreateVolumeService;
        options.MetricsApi = api.Adapters.ReadAsync;
    }

    static async Task StopAsync(GossipNode node, GossipOptions options, MachineShutdownWatch machine, bool mayReturn)
    {
        if (options.DataFolder is { } own && File.Exists(NodePaths.LeaveMarker(own))) options.LeaveOnStop = true;

        // Leaving would delete the files of pods that no other node can take, so the last node suspends them instead.
        var isLast = node.Current is { LastingFolder: not null, Loop.LiveMembers: <= 1 };
        options.SuspendsOnStop = mayReturn && options.DataFolder is null && isLast;

        // A node that leaves stops its pods anyway.
        if (options.SuspendsOnStop || !options.LeavesOnStop && await machine.IsShuttingDownAsync())
        {
            await MachineShutdownWatch.ShutDownAsync(node);
            return;
        }
        using var timeout = new CancellationTokenSource(ShutdownTimeout);
        await node.StopAsync(timeout.Token);
    }

    static void Announce(Settings settings, GossipNode started)
    {
        var options = settings.Options;
        Output.Line(new RunAnnouncement(started.Name, started.Address.ToString(), options.ApiUrl).ToString());
        Output.Line(options.IsWitness ? "this node is a witness: use kubectl with another node"
            : settings.HasNoUsers ? $"kubectl: kubectl -s {options.ApiUrl} get nodes"
            : $"kubectl: gossip kubeconfig --merge --server {options.ApiUrl}{settings.KeyArguments}");
        foreach (var warning in settings.Warnings) Output.Note($"warning: {warning}");
    }

    static void GivePodsCredentials(GossipOptions options, ApiSecurity security, Uri? podUrl)
    {
        var needsKernel = podUrl?.Host == AddressPlan.Resolver.ToString();
        options.Credentials = new PodCredentials(security, podUrl is null || needsKernel ? new Uri(options.ApiUrl) : podUrl);
        if (!needsKernel || options.Network is not { } create) return;
        // That address exists only with the kernel's network, and whether the machine can have one shows when the node starts.
        options.Network = facts =>
        {
            var network = create(facts);
            if (network is MachineNetwork) options.Credentials = new PodCredentials(security, podUrl!);
            return network;
        };
    }

    static AuditLog OpenAudit(string path)
    {
        try
        {
            return new AuditLog(path);
        }
        catch (Exception unwritable) when (unwritable is IOException or UnauthorizedAccessException)
        {
            throw new CliFailure($"--audit-log {path}: {unwritable.Message}", 2);
        }
    }

    static ILoggerFactory Logs() => LoggerFactory.Create(builder => builder
        .AddConsole(console => console.FormatterName = LogLine.Name)
        .AddFilter<ConsoleLoggerProvider>(null, LogLevel.Information)
        .Services.AddSingleton<ConsoleFormatter, LogLine>()
        .Configure<ConsoleLoggerOptions>(console => console.LogToStandardErrorThreshold = LogLevel.Trace));

    static async Task<ApiServer> ListenAsync(KubernetesApi api, IPEndPoint at, IPAddress? forPods)
    {
        try
        {
            return await ApiServer.StartAsync(api, at, forPods: forPods);
        }
        catch (Exception failed) when (failed is IOException or SocketException && forPods is not null)
        {
            var server = await ListenAsync(api, at, forPods: null);
            Output.Note($"warning: containers cannot reach the API: {failed.Message} Choose another port with --api");
            return server;
        }
        catch (Exception failed) when (failed is IOException or SocketException)
        {
            throw new CliFailure($"cannot listen on {at} for the API: {failed.Message.TrimEnd('.')}. Choose another with --api IP:PORT");
        }
    }

    static async Task<IngressServer> AnswerAsync(Settings settings, GossipNode node)
    {
        try
        {
            var orders = settings.Acme is null ? null : new CertificateOrders(
                settings.Acme, node.AskAsync, (secret, why) => Output.Note($"no certificate for {secret}: {why}"), node.ClusterTime);
            return await IngressServer.StartAsync(
                settings.Ingress, settings.IngressTls, node.EndpointChangesSinceAsync, orders,
                traffic: node.Current?.Traffic, expiry: new(warning => Output.Note($"warning: {warning}"), node.ClusterTime));
        }
        catch (Exception failed) when (failed is IOException or SocketException)
        {
            throw new CliFailure($"cannot serve Ingresses: {failed.Message.TrimEnd('.')}. Change --ingress or --ingress-tls");
        }
    }

    /// <summary>As others reach it: of a server on all addresses, the one that the node tells its peers.</summary>
    static string UrlOf(ApiServer server, GossipOptions options)
    {
        if (!IPAddress.TryParse(server.Url.Host.Trim('[', ']'), out var at) || !at.Equals(IPAddress.Any) && !at.Equals(IPAddress.IPv6Any))
            return server.Url.GetLeftPart(UriPartial.Authority);
        var told = options.Advertise is { } text && AddressReader.TryReadAdvertised(text, out var point, out _) ? point.Address
            : options.BindAddress is { } bound && AddressReader.TryReadIp(bound, out var one, out _) && !one.Equals(IPAddress.Any)
                && !one.Equals(IPAddress.IPv6Any) ? one
            : MachineFacts.Address(at.AddressFamily);
        return $"{server.Url.Scheme}://{new IPEndPoint(told, server.Url.Port)}";
    }

    static async Task<GossipNode> StartAsync(Settings settings, GossipOptions options, ILoggerFactory logs)
    {
        var node = new GossipNode(Options.Create(options), logs);
        try
        {
            await node.StartAsync(CancellationToken.None);
            return node;
        }
        catch (OptionsValidationException wrong)
        {
            throw new CliFailure("the node cannot start:", 2, wrong.Failures);
        }
        catch (StoreFault unusable)
        {
            throw new CliFailure(unusable.Message);
        }
        catch (GossipStartException refused) when (refused.Option == nameof(GossipOptions.AcceptLoss))
        {
            throw new CliFailure($"the node cannot start: {refused.Message}", DamagedAndAlone, Remedies(settings));
        }
        catch (GossipStartException refused)
        {
            throw new CliFailure(WordsOf(refused));
        }
    }

    /// <summary>Whole commands, because the user of an installed node has never typed its options.</summary>
    static string[] Remedies(Settings settings)
    {
        var options = string.Join(' ', settings.Arguments.Select(ShellWord.Quote));
        var key = settings.KeyFile is { } file ? $" --key-file {ShellWord.Quote(file)}" : "";
        var data = settings.Options.DataFolder is { } folder ? ShellWord.Quote(folder) : "DIRECTORY";
        return
        [
            $"To see what is damaged: gossip doctor --data {data}{key}",
            $"To recover the missing data from another node: gossip run --join HOST:PORT {options}",
            $"To continue with the data that is left: gossip run --accept-loss {options}",
        ];
    }

    /// <summary>What is wrong, and which option of the command line mends it.</summary>
    public static string WordsOf(GossipStartException refused) => $"the node cannot start: {refused.Message} "
        + refused.Option switch
        {
            nameof(GossipOptions.Name) => "(--name)",
            nameof(GossipOptions.Seeds) => "(--join)",
            nameof(GossipOptions.PodRange) => "(--pod-range)",
            nameof(GossipOptions.ServiceRange) => "(--service-range)",
            nameof(GossipOptions.Discover) => "(--discover, --join)",
            nameof(LidgrenExtensions.UseLidgren) => "(--transport)",
            _ => "(--bind, --port; port 0 picks a free one)",
        };
}
