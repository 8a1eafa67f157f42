using Gossip.Node.Transport;
using Gossip.Transports.Lidgren;

namespace Gossip;

/// <summary>Selects the Lidgren transport.</summary>
public static class LidgrenExtensions
{
    /// <summary>
    /// Sends all traffic between nodes over one UDP port, in place of UDP and TCP. Every node of the cluster must use it.
    /// It has no effect in a test cluster.
    /// </summary>
    public static GossipOptions UseLidgren(this GossipOptions options)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Transport = TransportKind.Lidgren;
        options.CreateTransport = (bind, advertise, cluster, keyring) => new LidgrenTransport(bind, advertise, cluster, keyring);
        return options;
    }
}
