using System.Net;
using Gossip.Core.Membership;
using Gossip.Core.Primitives;
using Gossip.Node;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>One address of a seed, as this command reaches it without a node.</summary>
/// <param name="Source">This machine's address on the way to it.</param>
sealed record SeedCheck(NodeAddress Seed, IPAddress Source, Keyring Key, string Cluster, TransportKind Transport)
{
    public async Task<SeedProbe> ProbeAsync(CancellationToken cancel)
    {
        await using var transport = Open();
        transport.Start(new NoArrivals());
        return await SeedProbe.RunAsync(transport, Seed, cancel);
    }

    /// <summary>The seed's members and cluster id; null if they do not arrive.</summary>
    public async Task<MemberSync?> ListAsync(CancellationToken cancel)
    {
        await using var transport = Open();
        return (await SeedListRequest.RunAsync(transport, Seed, needsDatagram: false, cancel)).List;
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
