using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Node;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>Which of the seeds accept a key, found before anything is changed.</summary>
/// <param name="Accepted">In the order of the seeds, IPv4 first.</param>
/// <param name="Problems">Why the others do not, with hints.</param>
/// <param name="IsKeyRejected">A seed runs, and has another key.</param>
sealed record SeedSearch(KeyInput Key, SeedCheck[] Accepted, string[] Problems, bool IsKeyRejected)
{
    public static async Task<SeedSearch> RunAsync(RunFlags flags, KeyInput key, CancellationToken cancel)
    {
        List<string> problems = [];
        List<SeedCheck> checks = [];
        foreach (var text in flags.Values["--join"])
        {
            var seed = await Seed.FindAsync(text, cancel);
            if (seed.Addresses.IsEmpty) problems.Add($"cannot resolve seed {text}: {seed.Problem}. Check the name, or use an IP address");
            foreach (var address in seed.Addresses.OrderBy(one => one.ToIPAddress().AddressFamily != AddressFamily.InterNetwork))
                if (AddressPicker.Toward(new IPEndPoint(address.ToIPAddress(), address.Port)) is { } source)
                    checks.Add(new SeedCheck(address, source, key.Keyring, flags["--cluster"] ?? "gossip", flags.Transport));
                else problems.Add($"cannot reach seed {address}: this machine has no route to it");
        }
        var probes = await Task.WhenAll(checks.Select(async check => (Check: check, Probe: await check.ProbeAsync(cancel))));
        var byAcceptance = probes.ToLookup(one => one.Probe.Status == SeedStatus.Accepted);
        return new SeedSearch(
            key, [.. byAcceptance[true].Select(one => one.Check)],
            [.. byAcceptance[false].SelectMany(one => Explain(one.Probe, one.Check.Seed, flags.Transport, key.Source)), .. problems],
            probes.Any(one => one.Probe.Status == SeedStatus.WrongKey));
    }

    /// <summary>The error for when no seed accepts the key.</summary>
    /// <param name="before">What is installed, or was kept by <c>gossip leave</c>.</param>
    public CliFailure Failure(InstalledNode? before, NodePaths paths) => new(Problems[0], 1, [.. Problems[1..], .. Advice(before, paths)]);

    string[] Advice(InstalledNode? before, NodePaths paths) => (before, IsKeyRejected) switch
    {
        (null, true) => [],
        (null, false) =>
        [
            "To replace a lost server whose other nodes are behind NAT, run 'gossip init --key-file FILE' here with the cluster's key. "
                + "Then run the 'gossip join' that it prints on one of those nodes.",
        ],
        (_, false) =>
            [$"If the seed is to replace a lost server, first copy {paths.KeyFile} to it, and run 'gossip init --key-file FILE' there."],
        (_, true) =>
        [
            "If the cluster's key was rotated, pass the new one on standard input or with --key-file. The node keeps its volumes.",
            .. OtherClusterAdvice(before, paths),
        ],
    };

    /// <summary>For a seed whose cluster is not the node's.</summary>
    public static string[] OtherClusterAdvice(InstalledNode node, NodePaths paths) =>
    [
        "If the seed is to replace a lost server, run 'gossip leave --delete-data' there, "
            + $"and then 'gossip init --key-file FILE' with a copy of this machine's {paths.KeyFile}.",
        $"This machine has the data of node {node.Name}. To keep it in its cluster, give a node of that cluster as the seed.",
        "To join another cluster, run 'gossip leave --delete-data' first. That also deletes its volumes: copy any that you need.",
    ];

    static IEnumerable<string> Explain(SeedProbe probe, NodeAddress address, TransportKind kind, string keySource)
    {
        yield return probe.Status switch
        {
            SeedStatus.ConnectionRefused => $"cannot reach seed {address}: connection refused. Is a node running there?",
            SeedStatus.OtherTransport =>
                $"seed {address} uses the transport {kind.Other().Name()}. Run this again with --transport {kind.Other().Name()}",
            SeedStatus.Unreachable when kind == TransportKind.Lidgren =>
                $"seed {address} does not respond. Check the address, open port {address.Port} for UDP, "
                + $"and check the key from {keySource} and the --cluster label",
            SeedStatus.Unreachable =>
                $"cannot reach seed {address}: {probe.Error}. Check the address, and open port {address.Port} for TCP and UDP",
            _ => $"seed {address} rejected the key from {keySource}. Use the key and the --cluster label of that cluster",
        };
        if (probe.Status == SeedStatus.ConnectionRefused && !address.IsV4)
            yield return "A node listens on one address, by default IPv4. For IPv6, give every node an IPv6 address with --bind.";
        if (address.Port != GossipOptions.DefaultPort)
            yield return $"A seed's port is its gossip port, by default {GossipOptions.DefaultPort}, and not its API port.";
    }
}
