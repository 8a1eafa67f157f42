using System.Net;
using System.Net.Sockets;
using Gossip.Core.Primitives;
using Gossip.Node;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>A seed that accepts the key, found before anything is installed.</summary>
/// <param name="Source">This machine's address on the way to it.</param>
sealed record SeedCheck(NodeAddress Seed, IPAddress Source, Keyring Key, string Cluster, TransportKind Transport)
{
    /// <summary>The first of the seeds that accepts the key.</summary>
    /// <param name="keySource">Where the key came from, for the error.</param>
    /// <exception cref="CliFailure">None does; it says why for each.</exception>
    public static async Task<SeedCheck> FindAsync(
        IEnumerable<string> seeds, Keyring key, string keySource, string cluster, TransportKind kind, CancellationToken cancel)
    {
        var problems = new List<string>();
        foreach (var text in seeds)
        {
            var seed = await Node.Seed.FindAsync(text, cancel);
            if (seed.Addresses.IsEmpty) problems.Add($"cannot resolve seed {text}: {seed.Problem}. Check the name, or use an IP address");
            foreach (var address in seed.Addresses.OrderBy(one => one.ToIPAddress().AddressFamily != AddressFamily.InterNetwork))
            {
                if (AddressPicker.Toward(new IPEndPoint(address.ToIPAddress(), address.Port)) is not { } source)
                {
                    problems.Add($"cannot reach seed {address}: this machine has no route to it");
                    continue;
                }
                var check = new SeedCheck(address, source, key, cluster, kind);
                await using var transport = check.Open();
                transport.Start(new NoArrivals());
                var probe = await SeedProbe.RunAsync(transport, address, cancel);
                if (probe.Status == SeedStatus.Accepted) return check;
                problems.Add(probe.Status switch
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
                });
                if (probe.Status == SeedStatus.ConnectionRefused && !address.IsV4)
                    problems.Add("A node listens on one address, by default IPv4. For IPv6, give every node an IPv6 address with --bind.");
                if (address.Port != GossipOptions.DefaultPort)
                    problems.Add($"A seed's port is its gossip port, by default {GossipOptions.DefaultPort}, and not its API port.");
            }
        }
        throw new CliFailure(problems[0], 1, problems.Skip(1));
    }

    /// <summary>The address of the live member that has this name, or null.</summary>
    public async Task<NodeAddress?> FindHolderAsync(string name, CancellationToken cancel)
    {
        await using var transport = Open();
        var check = new NameCheck(new NoArrivals(), transport, name);
        transport.Start(check);
        return await check.FindHolderAsync([Seed], cancel);
    }

    NetworkTransport Open()
    {
        var options = new GossipOptions();
        if (Transport == TransportKind.Lidgren) options.UseLidgren();
        return options.CreateTransport(new IPEndPoint(Source, 0), null, Cluster, Key);
    }
}
