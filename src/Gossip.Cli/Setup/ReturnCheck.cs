using System.Net;
using System.Net.Sockets;
using Gossip.Core.Membership;
using Gossip.Core.Upgrades;
using Gossip.Node.Transport;

namespace Gossip.Cli.Setup;

/// <summary>
/// Checks that the seed can reach the node that is about to be installed, by datagram and by stream. It listens where that node will.
/// </summary>
sealed class ReturnCheck(SeedCheck seed)
{
    /// <returns>The seed's member list.</returns>
    /// <exception cref="CliFailure">The node could not join; it says why.</exception>
    public async Task<MemberRecord[]> RunAsync(InstalledNode node, CancellationToken cancel)
    {
        await using var transport = Open(node);
        var request = await SeedListRequest.RunAsync(transport, seed.Seed, needsDatagram: true, cancel);
        if (FindProblem(request, transport, node.Bind.Port) is { } problem) throw new CliFailure($"{problem}. Nothing was installed.");
        return request.List!.Value.Members.ToArray();
    }

    SocketTransport Open(InstalledNode node)
    {
        IPEndPoint? advertised = null;
        if (node.Flags["--advertise"] is { } text) AddressReader.TryReadAdvertised(text, out advertised, out _);
        var isAny = node.Bind.Address.Equals(IPAddress.Any) || node.Bind.Address.Equals(IPAddress.IPv6Any);
        try
        {
            return new SocketTransport(node.Bind, advertised ?? (isAny ? new IPEndPoint(seed.Source, 0) : null), seed.Cluster, seed.Key);
        }
        catch (SocketException error)
        {
            throw new CliFailure($"cannot listen on {node.Bind}: {error.Message}. Choose another --bind or --port");
        }
    }

    string? FindProblem(SeedListRequest request, SocketTransport transport, int port)
    {
        if (!request.HasDatagram)
            return $"seed {seed.Seed} accepts the key over TCP, but does not respond over UDP. "
                + $"Open UDP port {seed.Seed.Port} in the seed's firewall, and let its responses reach port {port} of this machine";
        if (request.List is not { } list)
            return $"seed {seed.Seed} cannot open a TCP connection to this machine at {transport.Address}. "
                + $"Open TCP port {port} here, and check --bind and --advertise. "
                + $"A seed must also run Gossip {JoinCheck.OldestPeer} or later";
        return RejectedPeers.WhyRejected(list.Members.Span);
    }
}
