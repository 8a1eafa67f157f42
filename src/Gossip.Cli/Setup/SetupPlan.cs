using System.Net;
using Gossip.Cli.Display;
using Gossip.Cli.Doctor;
using Gossip.Cli.Verbs;
using Gossip.Node;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>What <c>gossip init</c> or <c>gossip join</c> will install. Planning checks all that it can, and changes nothing.</summary>
/// <param name="Before">What is installed now, or was kept by <c>gossip leave</c>.</param>
/// <param name="Seed">Null unless the node is to join through a new seed.</param>
sealed record SetupPlan(InstalledNode Node, KeyInput Key, InstalledNode? Before, SeedCheck? Seed)
{
    /// <summary>The data directory belongs to one name in one cluster.</summary>
    static readonly string[] Fixed = ["--name", "--data", "--cluster"];

    public bool IsNew => Before is null or { HasLeft: true };

    /// <summary>The seed is known to have no record of a node of this name.</summary>
    public bool HasNewName { get; private init; }

    /// <summary>All seeds that accept the key, also those that the node had before.</summary>
    public IReadOnlyList<SeedCheck> Seeds { get; private init; } = [];

    /// <summary>The node has missed a key rotation.</summary>
    public bool ReplacesKey { get; private init; }

    /// <param name="given">The user's options. With <c>--join</c> the node joins a cluster; without, it founds one.</param>
    public static async Task<SetupPlan> MakeAsync(RunFlags given, NodePaths paths, CancellationToken cancel)
    {
        var before = InstalledNode.Load(paths);
        var joins = given.Has("--join");
        CheckState(before, given, joins);
        var kept = before is null ? RunFlags.None : before.HasLeft ? before.Flags.Only(Fixed) : FlagsToKeep(before, given);
        var flags = kept.With(given.Without("--key-file")).WithDefault("--data", () => paths.DefaultData);
        // An installed node never falls back to plain pods. One that 0.1.0 installed keeps its flags, and with them its pods.
        if (flags["--process-isolation"] is null ? before is null or { HasLeft: true } : given["--process-isolation"] == "auto")
            flags = flags.With("--process-isolation", "namespaces");
        // Discovery alone never creates a voter list, and init is the explicit request for one.
        if (!joins && flags.Has("--discover")) flags = flags.With("--expect", "1");
        Validate(flags.Words); // before a prompt, and before any wait

        var found = await KeyInput.FindAsync(given["--key-file"], paths, cancel);
        var isEmpty = CheckData(flags["--data"]!, isKnown: before is not null, hasKey: found is not null || joins);
        var key = found ?? (joins ? await KeyInput.ReadInputAsync(cancel) : new KeyInput(Keyring.Generate(), "this command"));
        if (!joins || before is null) key.CheckAgainst(paths);

        var hasNewSeeds = joins && !given.Values["--join"].SequenceEqual(kept.Values.GetValueOrDefault("--join") ?? []);
        var search = joins ? await FindSeedsAsync(flags, key, before, paths, hasNewSeeds, cancel) : null;
        var replacesKey = search is { Accepted: [_, ..] } && before is not null
            && await MissedRotation.IsNeededAsync(search, flags, before, paths, cancel);
        var seed = hasNewSeeds ? search!.Accepted[0] : null;
        flags = flags.WithDefault("--bind", () => (seed?.Source ?? PickAddress()).ToString());
        flags = flags.With("--name", await PickNameAsync(flags, before is { HasLeft: false } ? null : seed, cancel));
        var service = before is { HasLeft: false } ? before.Service : NodeService.Detect();
        var node = new InstalledNode(flags, service, before?.OwnsData ?? isEmpty)
        {
            SudoUser = AdminKubeconfig.SudoUser ?? before?.SudoUser,
            KubeconfigFile = AdminKubeconfig.NamedFile,
            FloatingAddress = before is { HasLeft: false } ? before.FloatingAddress : null,
        };
        var plan = new SetupPlan(node.AtCurrentAddress(LocalAddress.All()), search?.Key ?? key, before, seed)
        {
            Seeds = search?.Accepted ?? [],
            ReplacesKey = replacesKey,
        };
        if (plan.IsNew) CheckPorts(plan.Node);
        if (seed is not null && !IPAddress.IsLoopback(seed.Source) && IPAddress.IsLoopback(plan.Node.Bind.Address))
            throw new CliFailure($"--bind {flags["--bind"]} is loopback, which the seed cannot reach. Use --bind {seed.Source}", 2);
        // With Lidgren, the seed's response came through the only port that there is.
        if (seed is not { Transport: TransportKind.Sockets } || !plan.IsNew) return plan;
        var members = await new ReturnCheck(seed).RunAsync(plan.Node, cancel);
        return plan with { HasNewName = members.Length > 0 && !Array.Exists(members, member => member.Card.Name == plan.Node.Name) };
    }

    /// <summary>Those of the installed node, with a new address wherever they name the old one.</summary>
    static RunFlags FlagsToKeep(InstalledNode before, RunFlags given)
    {
        if (given["--bind"] is { } bind)
            return IPAddress.TryParse(bind, out var chosen) && !MachineFacts.HasAddress(before.Bind.Address)
                && !IsAny(before.Bind.Address) && !IsAny(chosen)
                ? before.Flags.Moved(before.Bind.Address, chosen)
                : before.Flags;
        var node = before.AtCurrentAddress(LocalAddress.All());
        if (IsAny(node.Bind.Address) || MachineFacts.HasAddress(node.Bind.Address)) return node.Flags;
        throw new CliFailure($"this machine no longer has the node's address {node.Bind.Address}. Restore it, or run this again with "
            + $"--bind {(AddressPicker.Candidates() is [var best, ..] ? best.Address : "ADDRESS")}");

        static bool IsAny(IPAddress address) => address.Equals(IPAddress.Any) || address.Equals(IPAddress.IPv6Any);
    }

    /// <summary>Checks options as <c>gossip run</c> would.</summary>
    /// <exception cref="CliFailure">The node would not start with them.</exception>
    public static NodeHost.Settings Validate(string[] words)
    {
        var (options, parsed) = RunOptions.Parse(words);
        var settings = options.Read(parsed, new ClusterKey(Keyring.Generate(), null));
        var verdict = new GossipOptionsCheck().Validate(null, settings.Options);
        return verdict.Failed ? throw new CliFailure("invalid options:", 2, verdict.Failures) : settings;
    }

    static void CheckState(InstalledNode? before, RunFlags given, bool joins)
    {
        if (given["--port"] == "0" || given["--api"]?.EndsWith(":0", StringComparison.Ordinal) == true)
            throw new CliFailure("an installed node needs fixed ports: give --port and --api a port other than 0", 2);
        if (before is null or { HasLeft: true } && Environment.IsPrivilegedProcess && BootService.Installed is { } service)
            throw new CliFailure($"{service} already starts a node. Stop that service and remove the file first. "
                + "To keep its data, pass its --name, --data and --key-file to this command");
        if (before is null) return;
        if (given.Has("--witness") && before is { HasLeft: false, IsWitness: false })
            throw new CliFailure($"node {before.Name} may have pods and data, so it cannot become a witness. Run 'gossip leave' first", 2);
        if (!joins && before is { HasLeft: true, WasLast: false })
            throw new CliFailure($"{before.Data} holds data from the cluster that this machine left. "
                + "Return to it with 'gossip join SEED', or delete the data, including any volumes, with 'gossip leave --delete-data'");
        if (!joins && !before.HasLeft && before.Flags.Values.GetValueOrDefault("--join") is { } seeds)
            // With the same seeds, none of them has to be up.
            throw new CliFailure("this machine is already in a cluster. To start its node or change options, "
                + $"run 'gossip join {string.Join(' ', seeds.Select(ShellWord.Quote))}'. "
                + "To create a new cluster, run 'gossip leave' first");
        foreach (var option in Fixed)
            if (given[option] is { } value && (option == "--cluster" ? before.Cluster : before.Flags[option]) is var old && value != old)
                throw new CliFailure($"the node on this machine has {option} {old}, which cannot change. "
                    + $"To start over, run 'gossip leave{(before.HasLeft ? " --delete-data" : "")}' first"
                    + (before.HasLeft ? ". That also deletes its volumes: copy any that you need" : ""), 2);
    }

    /// <returns>Whether the directory is empty or missing.</returns>
    static bool CheckData(string data, bool isKnown, bool hasKey)
    {
        if (File.Exists(data)) throw new CliFailure($"--data {data} is a file, not a directory", 2);
        if (!DataDirectory.Entries(data).Any()) return true;
        if (!isKnown && !DataDirectory.HasStore(data))
            throw new CliFailure($"{data} is not empty, and is not a Gossip data directory. Give --data an empty or new directory", 2);
        if (!hasKey) throw new CliFailure($"{data} holds the data of a node. Pass its key with --key-file, or use another --data", 2);
        return false;
    }

    static async Task<SeedSearch> FindSeedsAsync(
        RunFlags flags, KeyInput key, InstalledNode? before, NodePaths paths, bool hasNewSeeds, CancellationToken cancel)
    {
        var search = await SeedSearch.RunAsync(flags, key, cancel);
        var mayHaveOldKey = before is not null && key.Source == paths.KeyFile;
        if (mayHaveOldKey && await MissedRotation.ReadKeyAsync(search, flags.Transport, cancel) is { } newKey)
            search = await SeedSearch.RunAsync(flags, newKey, cancel);
        if (search.Accepted.Length > 0) return search;
        var hasOtherKey = KeyInput.Installed(paths) is { } installed && !search.Key.IsRelatedTo(installed);
        if (hasNewSeeds || search.IsKeyRejected || hasOtherKey) throw search.Failure(before, paths);
        // A member that starts again needs no seed: it remembers its peers.
        Output.Note($"warning: {search.Problems[0]}");
        return search;
    }

    static IPAddress PickAddress()
    {
        if (AddressPicker.Candidates() is not [var best, ..] all)
            throw new CliFailure("this machine has no network address. For a cluster on this machine only, add --bind 127.0.0.1");
        if (all.Skip(1).Where(other => other.Address.AddressFamily == best.Address.AddressFamily).ToList() is { Count: > 0 } others)
            Output.Note($"using address {best}. To use {string.Join(" or ", others)} instead, run this again with --bind ADDRESS");
        return best.Address;
    }

    /// <summary>Machines made from one image share a host name, so a default name that is taken gets the address appended.</summary>
    static async Task<string> PickNameAsync(RunFlags flags, SeedCheck? seed, CancellationToken cancel)
    {
        var stored = DataFolder.NodeName(new GossipOptions { DataFolder = flags["--data"] });
        var name = flags["--name"] ?? stored ?? MachineFacts.Name();
        if (seed is null || await seed.FindHolderAsync(name, cancel) is not { } holder) return name;
        if (name == stored)
            throw new CliFailure($"{flags["--data"]} holds the data of node {name}, which is running at {holder}. "
                + "Stop that node, or give --data an empty directory");
        if (flags.Has("--name")) throw new CliFailure($"the node at {holder} is already named {name}. Choose another --name");
        var suffix = MachineFacts.ToLabel(seed.Source.ToString().Replace('.', '-'));
        var other = $"{name[..Math.Min(name.Length, Core.Wire.Limits.Label - suffix.Length - 1)]}-{suffix}";
        Output.Note($"the node at {holder} is already named {name}, so this one is named {other}");
        return other;
    }

    static void CheckPorts(InstalledNode node)
    {
        if (PortCheck.Run(Validate(node.AllFlags.Words)) is [{ Status: Severity.Error } port, ..])
            throw new CliFailure($"{port.Detail}. {port.Fix.TrimEnd('.')}");
    }
}
